/**
 * What the commits of an actor say about its logs.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { ByKey } from "rookery";
import { type Append, fromSteps } from "rookery/durable";
import { fromPromise, setup } from "xstate";
import type { LoggedCommit } from "../../src/durable/format/logs.ts";
import { intercepted } from "../support/store_link.ts";
import { Rig, row } from "./activation_rig.ts";
import { Replicas } from "./replicas.ts";

const machine = setup({
  actors: { think: fromPromise(() => new Promise(() => {})) },
}).createMachine({
  initial: "idle",
  on: { say: ".thinking", stop: ".idle", ping: { actions: () => {} } },
  states: { idle: {}, thinking: { invoke: { src: "think" } } },
});

type Actors = { chat: ByKey<typeof machine, unknown, { answer: string }> };

/** `commits` gets the changes of logs in each append, or undefined for none. */
async function open(replicas: Replicas<Actors>) {
  const commits: LoggedCommit["logs"][] = [];
  const node = await replicas.start(
    intercepted(replicas.store, (call, method, [batch]) => {
      for (const { commit } of method === "append" ? batch as Append[] : []) {
        commits.push((commit as LoggedCommit).logs);
      }
      return call();
    }),
  );
  node.host("chat", machine, { logs: { answer: { pipedBy: "think" } } });
  const chat = node.actor("chat", "1");
  const ask = (...types: string[]) =>
    replicas.sim.settle(Promise.all(types.map((type) => chat.ask({ type }))));
  return { commits, chat, ask };
}

Deno.test("only the steps that begin and end a run make the store write to its log", async () => {
  await using replicas = new Replicas<Actors>();
  const { commits, ask } = await open(replicas);
  for (const type of ["ping", "say", "ping", "stop", "ping"]) await ask(type);
  assert.deepEqual(commits.map(Boolean), [false, true, false, true, false]);
});

Deno.test("a run that begins and ends in one commit stays cancelled after further steps", async () => {
  await using replicas = new Replicas<Actors>();
  const { commits, chat, ask } = await open(replicas);
  await ask("say", "stop");
  assert.equal(commits.length, 1);
  await ask("ping");
  const loop = chat.log("answer").follow({ untilEnd: true });
  await assert.rejects(replicas.sim.settle(loop.next()), { code: "cancelled" });
});

Deno.test("a store without logs isn't asked to create a journal for steps", () => {
  const order = setup({ actors: { ship: fromSteps(() => Promise.resolve()) } })
    .createMachine({
      invoke: { src: "ship" },
      on: { ping: { actions: () => {} } },
    });
  const rig = new Rig({}, "a.1", order).ask("ping").give(row(undefined));
  assert.equal((rig.append.commit as LoggedCommit).logs, undefined);
});
