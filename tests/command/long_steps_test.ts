import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { BusyAnswer } from "../../src/protocol/busy.ts";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { RunningProcess } from "../support/netns_process.ts";
import { needsLinux } from "../support/system.ts";

const program = fileURLToPath(new URL("./long_steps_node.ts", import.meta.url));

Deno.test(
  "long steps and a pause show as waiting, raise no problem for an actor, and let a script end",
  { ignore: needsLinux() },
  async () => {
    await using node = new RunningProcess([
      Deno.execPath(),
      "run",
      "--allow-all",
      "--no-check",
      program,
      `${freePort()}`,
    ]);
    await eventually(() =>
      assert.match(
        Deno.readTextFileSync(`/proc/${node.pid}/status`),
        /State:\s+T/,
      )
    );
    await pause(2_500);
    node.kill("SIGCONT");
    const { rows, nodes, problems }: BusyAnswer & { problems: unknown } = JSON
      .parse(await node.waitFor((line) => line.startsWith("{")));
    for (const actor of ["solver", "video/1/convert"]) {
      assert(
        rows.some((it) => it.actors === actor && it.longestMs > 2_000),
        actor,
      );
    }
    assert(nodes[0]!.includesWaiting);
    assert.doesNotMatch(JSON.stringify(problems), /solver|video|cart/);
    assert.equal((await node.status).code, 0);
  },
);
