/**
 * The bridge on real sockets, on Deno and Node.
 *
 * @module
 */
import assert from "node:assert/strict";
import { needs, whereIs } from "../support/needs.ts";
import { type RunningProcess, segment } from "../support/netns.ts";
import { someOf } from "../support/sim_scenario.ts";
import { bundle } from "./bundle.ts";

const program = "tests/runtimes/bridge/member";

async function ask(member: RunningProcess, command: string) {
  await member.writeLine(command);
  await member.waitFor((line) => line === `done ${command}`);
}

function loopbackPackets({ pid }: RunningProcess): number {
  const devices = Deno.readTextFileSync(`/proc/${pid}/net/dev`);
  return Number(devices.match(/lo:\s*\d+\s+(\d+)/)![1]);
}

async function play(command: readonly string[]): Promise<void> {
  await using lan = await segment(2);
  const start = (host: number, kind: string, name: string) =>
    lan.host(host).spawn([...command, kind, name], { input: true });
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
  assert(packets < 100, `${packets} packets on loopback`);

  // This picture would take over a minute.
  await lan.host(1).limit(0.1);
  await ask(shop, "publish picture 900000");
  await ask(till, "publish sale");
  await ask(till, "flush");
  await shop.waitFor(/got sale/);
  assert(!archive.lines.includes("got picture 900000"));
  await lan.host(1).limit(undefined);
  await archive.waitFor(/got picture 900000/);

  // A frozen client can't find the next node before that publishes.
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
    ["gap price", "got price 2"],
  );
}

Deno.test({
  name:
    "a client on real sockets gets gathered segments, flushes alone, and learns of a restart",
  ignore: needs("ip", "tc", "node26"),
}, async (test) => {
  await using built = await bundle([`${program}.ts`]);
  for (const runtime of someOf("bridge", ["deno", "node26"])) {
    const run = runtime === "deno"
      ? [Deno.execPath(), "run", "-A", "--no-config", "--no-lock"]
      : [whereIs(runtime)!];
    await test.step(
      runtime,
      () => play([...run, `${built.folder}/${program}.js`]),
    );
  }
});
