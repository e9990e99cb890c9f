/**
 * How a router repeats the messages for a key that isn't at its host yet.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { CALLS_MAX, KeyedRouter } from "../../src/keyed/router.ts";
import { Route } from "../../src/keyed/routes.ts";
import { Placement } from "../../src/protocol/keyed/placement.ts";
import { VirtualClock } from "../../src/sim/clock.ts";
import { keysUpTo } from "./room.ts";

const ok = { ok: true }, refusal = { ok: false, code: "noproc" };

/** A router with events for `room/1`. `posted` has the attempts, which the test settles, unless the host answers at once. */
function rig(answersAtOnce = false) {
  const clock = new VirtualClock(), route = new Route("room");
  const posted: any[] = [];
  const messaging: any = {
    deadline: (ms: number) => clock.nowMs() + ms,
    request(_: unknown, request: any) {
      posted.push(request);
      if (answersAtOnce) request.settle(ok);
      return () => {};
    },
  };
  const router = new KeyedRouter(messaging, clock, () => {});
  const takers = (...nodes: string[]) =>
    void (route.takers = new Placement(nodes));
  const send = (event: string) => router.send(route, "room/1", event, event);
  const refuseAll = () => {
    for (const request of posted.splice(0)) request.settle(refusal);
  };
  /** The time until the next attempt. */
  const pause = () => {
    const sinceMs = clock.nowMs();
    clock.runUntil(() => posted.length > 0, 1_000);
    return clock.nowMs() - sinceMs;
  };
  takers("a");
  return { posted, takers, send, refuseAll, pause };
}

Deno.test("an answered message doesn't tie the next one to its host", () => {
  const { posted, takers, send } = rig();
  send("1");
  posted[0].settle(ok);
  takers("b");
  send("2");
  assert.deepEqual(posted.map(({ node }) => node), ["a", "b"]);
});

Deno.test("of many refused events only the first is repeated, until it is taken", () => {
  const { posted, send, refuseAll, pause } = rig(), events = keysUpTo(20);
  const contents = () => posted.map(({ content }) => content);
  events.forEach(send);
  refuseAll();
  pause();
  assert.deepEqual(contents(), ["0"]);
  posted[0].settle(ok);
  assert.deepEqual(contents(), events);
});

Deno.test("a late answer from before a refusal doesn't shorten the pauses", () => {
  const { posted, send, refuseAll, pause } = rig();
  for (const event of "12") send(event);
  const taken = posted.shift();
  for (let left = 8; left > 0; left--) refuseAll(), pause();
  taken.settle(ok);
  refuseAll();
  assert.equal(pause(), 160);
});

Deno.test("a full queue reaches a host that answers each message at once", () => {
  const { posted, takers, send, pause } = rig(true);
  const events = keysUpTo(CALLS_MAX);
  takers();
  events.forEach(send);
  takers("a");
  pause();
  assert.deepEqual(posted.map(({ content }) => content), events);
});
