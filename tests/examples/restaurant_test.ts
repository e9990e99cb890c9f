/**
 * The restaurant of docs/examples, on one computer and on three hosts without routes.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
// Fetches what the example imports, since its hosts have no network.
import "../../mod.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import {
  type Host,
  loneHost,
  type RunningProcess,
  segment,
} from "../support/netns.ts";
import { isFullRun } from "../support/sim_scenario.ts";

const ignore = needs("ip");
const example = fileURLToPath(
  new URL("../../docs/examples/restaurant/", import.meta.url),
);

/** Runs the example's programs in a temporary folder. */
async function disk() {
  const cwd = await Deno.makeTempDir();
  const env = { SECRET: crypto.randomUUID() };
  return {
    run: (host: Host, file: string, ...args: string[]) =>
      host.spawn([Deno.execPath(), "run", "-A", example + file, ...args], {
        cwd,
        env,
        input: true,
      }),
    [Symbol.asyncDispose]: () => Deno.remove(cwd, { recursive: true }),
  };
}

async function billOf(till: RunningProcess, table: number) {
  await till.writeLine(`bill ${table}`);
  const line = await till.waitFor(/^(Bill|Failed)/);
  return line.replace(/^Bill.*?: /, "").split(", ");
}

Deno.test({
  name: "restaurant: on one computer, a bill outlives the program",
  ignore,
}, async () => {
  await using folder = await disk();
  await using host = await loneHost();
  await host.ip("route", "del", "224.0.0.0/4");
  const first = folder.run(host, "main.ts");
  await first.writeLine("order 4 green tea");
  await first.waitFor(/^Printed green tea for table 4$/);
  await first.stop();
  const second = folder.run(host, "main.ts");
  assert.deepEqual(await billOf(second, 4), ["green tea"]);
  await second.writeLine("pay 4");
  await eventually(async () =>
    assert.deepEqual(await billOf(second, 4), ["empty"])
  );
});

Deno.test({
  name:
    "restaurant: each acknowledged order is billed once, after kills and an unplugged kitchen",
  ignore,
}, async () => {
  await using folder = await disk();
  await using lan = await segment(3);
  for (const host of lan.hosts) await host.ip("route", "del", "224.0.0.0/4");
  const roles = ["till1", "till2", "kitchen"];
  const start = (box: number) =>
    folder.run(lan.host(box), "box.ts", roles[box]!);
  const boxes = [0, 1, 2].map(start);
  const printer = folder.run(lan.host(2), "box.ts", "printer");
  const acknowledged: string[] = [];

  async function order() {
    for (let n = 0; n < 20; n++) {
      const item = `dish${acknowledged.length}`;
      const till = boxes[n % 2]!;
      await till.writeLine(`order 4 ${item}`);
      await till.waitFor((line) => line === `Ordered ${item} for table 4`);
      acknowledged.push(item);
    }
  }
  async function reboot(box: number) {
    boxes[box]!.kill("SIGKILL");
    await boxes[box]!.status;
    boxes[box] = start(box);
  }
  const allAreBilled = () =>
    eventually(async () => {
      const billed = await billOf(boxes[0]!, 4);
      assert.deepEqual(billed.sort(), acknowledged.toSorted());
    });

  await order();
  await allAreBilled();
  for (const box of [0, 2]) {
    await order();
    await reboot(box);
  }
  await order();
  await allAreBilled();
  await lan.host(2).interfaceDown();
  await order();
  await reboot(1);
  await sleep(isFullRun ? 60_000 : 5_000);
  await lan.host(2).ip("link", "set", "eth0", "up");
  await order();
  await allAreBilled();
  await printer.waitFor(new RegExp(`^Printed ${acknowledged.at(-1)} `));
});
