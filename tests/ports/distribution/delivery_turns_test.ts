import assert from "node:assert/strict";
import {
  DeliveryTurns,
  turnMsMax,
} from "../../../src/ports/distribution/delivery_turns.ts";
import { VirtualClock } from "../../../src/sim/clock.ts";

/** Turns whose clock also advances by the time that messages take. */
function turnsWith() {
  const timers = new VirtualClock({ startMs: 0 });
  const handled: string[] = [];
  let spentMs = 0;
  const turns = new DeliveryTurns({
    nowMs: () => timers.nowMs() + spentMs,
    wallMs: () => 0,
    setTimeout: (fire) => timers.setTimeout(fire, 1),
    clearTimeout: (timer) => timers.clearTimeout(timer),
  });
  const connection = (name: string) => {
    const waiting: number[] = [];
    const step = () => {
      const ms = waiting.shift();
      if (ms === undefined) return false;
      handled.push(name);
      spentMs += ms;
      return true;
    };
    const resume = () => void turns.run(step, resume);
    turns.join();
    return {
      receive: (...ms: number[]) => (waiting.push(...ms), resume()),
      close: () => turns.leave(resume),
    };
  };
  return { timers, handled, connection };
}

Deno.test("turns: short messages set no timer until they add up, and never wait for it", () => {
  const { timers, handled, connection } = turnsWith();
  const a = connection("a");
  a.receive(1, 1);
  assert.equal(timers.timersWaiting, 0);
  for (let turn = 0; turn < 10; turn++) {
    a.receive(turnMsMax / 4);
    assert.equal(handled.length, turn + 3);
    timers.advance(1);
  }
});

Deno.test("turns: connections that are behind continue one after the other, also when one of them ends", () => {
  const { timers, handled, connection } = turnsWith();
  const all = ["a", "b", "c"].map(connection);
  for (const each of all) each.receive(turnMsMax, turnMsMax, turnMsMax);
  assert.equal(handled.join(""), "a");
  timers.advance(3);
  assert.equal(handled.join(""), "aabc");
  all[1]!.close();
  timers.advance(10);
  assert.equal(handled.join(""), "aabcacc");
});

Deno.test("turns: the last connection leaves no timer behind", () => {
  const { timers, connection } = turnsWith();
  const a = connection("a");
  a.receive(turnMsMax, 1);
  a.close();
  assert.equal(timers.timersWaiting, 0);
  // As when an event ends its own connection.
  a.receive(turnMsMax);
  assert.equal(timers.timersWaiting, 0);
});
