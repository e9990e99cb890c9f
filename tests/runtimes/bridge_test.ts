/**
 * The bridge on real sockets, on Deno and Node, with nodes or clients of 0.11.0 beside today's.
 *
 * @module
 */
import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { root } from "../bench/released.ts";
import { checkOutRelease, needsRelease } from "../compat/checkout.ts";
import { needs, whereIs } from "../support/needs.ts";
import { type RunningProcess, segment } from "../support/netns.ts";
import { someOf } from "../support/sim_scenario.ts";
import { bundle } from "./bundle.ts";

const commit = "88846910", program = "tests/runtimes/bridge/member";

const variants = ["deno", "node22"].flatMap((runtime) =>
  ["nothing", "node", "client"].map((old) => ({ runtime, old }))
);

async function ask(member: RunningProcess, command: string) {
  await member.writeLine(command);
  await member.waitFor((line) => line === `done ${command}`);
}

function loopbackPackets({ pid }: RunningProcess): number {
  const devices = Deno.readTextFileSync(`/proc/${pid}/net/dev`);
  return Number(devices.match(/lo:\s*\d+\s+(\d+)/)![1]);
}

/** With an old node, only the delivery itself is checked. */
async function play(commandOf: (kind: string) => string[], old: string) {
  await using lan = await segment(2);
  const start = (host: number, kind: string, name: string) =>
    lan.host(host).spawn([...commandOf(kind), kind, name], { input: true });
  const shop = start(0, "node", "shop"), office = start(1, "node", "office");
  const till = start(0, "client", "till");
  const archive = start(1, "client", "archive");
  await ask(archive, "listen picture");
  await ask(till, "listen price");
  await ask(shop, "listen sale");
  for (const type of ["picture", "price"]) await ask(shop, `await ${type}`);

  // The link spaces out the 115 packets of this picture.
  await lan.host(1).limit(2);
  const before = loopbackPackets(office);
  await ask(shop, "publish picture 100000");
  await archive.waitFor(/got picture 100000/);
  const packets = loopbackPackets(office) - before;
  assert(old === "node" || packets < 100, `${packets} packets on loopback`);

  // This picture would take over a minute.
  await lan.host(1).limit(old === "node" ? 10 : 0.1);
  await ask(shop, "publish picture 900000");
  await ask(till, "publish sale");
  await ask(till, "flush");
  await shop.waitFor(/got sale/);
  assert(old === "node" || !archive.lines.includes("got picture 900000"));
  await lan.host(1).limit(undefined);
  await archive.waitFor(/got picture 900000/);

  // An old client reports no gap for its first second. A frozen one can't find the next node before that publishes.
  await sleep(1_000);
  till.kill("SIGSTOP");
  shop.kill("SIGKILL");
  await shop.status;
  const next = start(0, "node", "shop");
  await ask(next, "publish price 1");
  till.kill("SIGCONT");
  await ask(next, "await price");
  await ask(next, "publish price 2");
  await till.waitFor(/got price 2/);
  assert.deepEqual(
    till.lines.filter((line) => !line.startsWith("done")),
    old === "node" ? ["got price 2"] : ["gap price", "got price 2"],
  );
}

Deno.test({
  name:
    "a client on real sockets gets gathered segments, flushes alone, and learns of a restart",
  ignore: needs("ip", "tc", "node22") || needsRelease(commit),
}, async (test) => {
  const copy = `dist/released-${crypto.randomUUID()}`;
  await using made = new AsyncDisposableStack();
  checkOutRelease(root + copy, commit);
  made.defer(() => Deno.remove(root + copy, { recursive: true }));
  await cp(`${root}${program}.ts`, `${root}${copy}/${program}.ts`);
  await using today = await bundle([`${program}.ts`]);
  await using earlier = await bundle([`${copy}/${program}.ts`]);
  for (const { runtime, old } of someOf("bridge", variants)) {
    const run = runtime === "deno"
      ? [Deno.execPath(), "run", "-A", "--no-config", "--no-lock"]
      : [whereIs(runtime)!];
    const commandOf = (kind: string) => {
      const folder = kind === old ? `${earlier.folder}/${copy}` : today.folder;
      return [...run, `${folder}/${program}.js`];
    };
    await test.step(`${runtime}, of 0.11.0: ${old}`, () =>
      play(commandOf, old));
  }
});
