/**
 * Runs `program.ts` while its nodes measure their actors, as they do for `rookery top`. It leaves out the viewer's requests
 * and the timer that looks for stalls, whose cost doesn't grow with the number of operations.
 *
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import { cpuMs, originalMs } from "../../../src/ports/clock.ts";
import { replaceStopwatch } from "../../support/stopwatch.ts";
import { loads, nodes } from "./loads.ts";

const load = loads[process.argv[2]!]!, { start } = load;
const time = { nowMs: originalMs, cpuMs, later: () => () => {} };

load.start = async (place) => {
  const operation = await start(place);
  const stopwatches = nodes.map((node) => replaceStopwatch(node, time));
  const read = () =>
    stopwatches.map((it) => it.read({ viewer: "meter", isLast: false }));
  read();
  process.on("exit", () => assert(read().some(({ share }) => share > 0)));
  return operation;
};

await import("./program.ts");
