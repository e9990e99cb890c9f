import assert from "node:assert/strict";
import {
  Departures,
  entriesMax,
} from "../../../../src/protocol/overlay/streams/departures.ts";

const runOf = (to: number) => ({
  identity: "a",
  stream: { to, hasGap: false },
});

/** The session 1 has said goodbye. */
function departed(): Departures {
  const departures = new Departures({ nowMs: () => 0, graceMs: () => 20_000 });
  departures.left(runOf(1));
  return departures;
}

Deno.test("a run that never listened passes its gap on to the next", () => {
  const departures = departed();
  departures.count("t");
  departures.left(runOf(2));
  assert(departures.subscribed(runOf(3), "t"));
});

Deno.test("a session that subscribes again has not departed", () => {
  const departures = departed();
  departures.count("t");
  assert(!departures.subscribed(runOf(1), "t"));
});

Deno.test("a subscription that a run makes twice has missed nothing of the earlier run", () => {
  const departures = departed();
  departures.subscribed(runOf(2), "t");
  departures.count("t");
  assert(!departures.subscribed(runOf(2), "t"));
});

Deno.test("with too many types, all count as missed", () => {
  const departures = departed();
  for (let n = 0; n <= entriesMax; n++) departures.count(`${n}`);
  assert(departures.subscribed(runOf(2), "t"));
});
