import { postpone, reply, startNode } from "rookery";
import { assign, createActor, createMachine, fromPromise } from "xstate";
import process from "node:process";
const save = fromPromise(async () => {});
const machineWith = (answer: unknown, on: object) => createMachine({ context: { sum: 0 }, initial: "idle", states: {
      idle: { on: { deposit: { target: "saving", actions: assign(({ context, event }: any) => ({ sum: context.sum + 1, caller: event.reply })) } } },
      saving: { invoke: { src: save, onDone: { target: "idle", actions: answer } }, on } } } as any);
const node: any = await startNode({ topologies: {}, warnings:false });
const ans = reply(({ context }: any) => context.sum, { to: ({ context }: any) => context.caller });
const account = machineWith(ans, { deposit: postpone }), plain = machineWith(ans, {});
node.spawn("named", account); node.host("keyed", account, { store: false });
node.spawn("pn", plain); node.host("pk", plain, { store: false });
const ask = (a) => () => a.ask({ type: "deposit" }, { timeoutMs: 120_000 });
const serial = (f) => { let last: any = Promise.resolve(0); return () => last = last.then(f) };
const actor = createActor(machineWith(({ context }: any) => context.caller(context.sum), {})).start();
const S = { floor: serial(() => new Promise((reply) => actor.send({ type: "deposit", reply }))),
 named: ask(node.actor("named")), keyed: ask(node.actor("keyed","1")), plainNamed: serial(ask(node.actor("pn"))), plainKeyed: serial(ask(node.actor("pk","1"))) };
const R = {};
for (let r = 0; r < 22; r++) { let f; for (const [k, dep] of Object.entries(S)) {
const b = process.cpuUsage();
for (let s = 0; s < 3000; s += 10) await Promise.all(Array.from({ length: 10 }, dep));
const u = process.cpuUsage(b), us = (u.user+u.system)/3000; f ??= us; await new Promise(r=>setTimeout(r)); if (r>4) (R[k] ??= []).push(k=="floor"?us:us/f); } }
for (const [k, v] of Object.entries(R)) console.log(k, v.sort((a,b)=>a-b)[v.length>>1].toFixed(2));
await node.stop();
