/**
 * The cost of a supervisor's child among thousands, compared with that among a few.
 *
 * @module
 */
import process from "node:process";
import { fromTransition } from "xstate";
import {
  startChild,
  startTree,
  stopChild,
  supervisor,
} from "../../src/otp/mod.ts";
import { VirtualClock } from "../../src/sim/clock.ts";
import { median, type Row } from "./table.ts";

const logic = fromTransition((state: number, event: { type: string }) => {
  if (event.type === "boom") throw new Error("boom");
  return state;
}, 0);

const intensity = { restarts: 1, withinMs: 1_000 };

function startMany(count: number) {
  const clock = new VirtualClock();
  const { root, stop } = startTree(
    supervisor({ id: "many", strategy: "one_for_one" }),
    { clock },
  );
  const start = (id: string) => startChild(root, { id, logic, intensity });
  for (let at = 0; at < count; at++) start(`child${at}`);
  const crash = (id: string) => root.system.get(id).send({ type: "boom" });
  return { root, clock, start, crash, stop };
}

/** CPU time for starting children, crashing them until they wait, restarting and stopping them, in ms. */
function costIn({ root, clock, start, crash }: ReturnType<typeof startMany>) {
  const ids = Array.from({ length: 200 }, (_, at) => `late${at}`);
  const { user } = process.cpuUsage();
  ids.forEach(start);
  for (const id of [...ids, ...ids]) crash(id);
  clock.advance(1_000);
  for (const id of ids) stopChild(root, id);
  return (process.cpuUsage().user - user) / 1_000;
}

export function run(): Promise<readonly Row[]> {
  const few = startMany(10), many = startMany(8_000);
  const ratios = Array.from(
    { length: 7 },
    () => [costIn(few), costIn(many)] as const,
  ).map(([small, large]) => large / small);
  few.stop();
  many.stop();
  const name = "a supervised child, 8000 to 10";
  return Promise.resolve([{ name, value: median(ratios), unit: "" }]);
}
