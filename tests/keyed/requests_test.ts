// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { VirtualClock } from "../../src/sim/clock.ts";
import { KeyedRouter } from "../../src/keyed/router.ts";
import { Route } from "../../src/keyed/routes.ts";
import { Placement } from "../../src/protocol/keyed/placement.ts";
import { Kind } from "../../src/protocol/messaging/keyed_address.ts";
import { Subject } from "../../src/protocol/messaging/outcome.ts";

/** A router whose requests for `room/1` the test answers. `log` has what it does. */
function rig() {
  const clock = new VirtualClock(), route = new Route("room");
  const log: string[] = [], posted: any[] = [];
  const messaging: any = {
    deadline: (ms: number) => clock.nowMs() + ms,
    request({ node }: any, request: any) {
      request.node = node;
      posted.push(request);
      log.push(`${request.content} to ${node}`);
      return () => log.push(`${request.content} given up`);
    },
  };
  const router = new KeyedRouter(messaging, clock, () => {});
  const takers = (...nodes: string[]) =>
    void (route.takers = new Placement(nodes));
  const ask = (content: string, then = (_request: any) => {}) =>
    router.request(route, "room/1", Kind.ASK, {
      subject: Subject.EVENT,
      content,
      deadlineMs: clock.nowMs() + 1_000,
      isWork: true,
      settle(outcome) {
        log.push(`${content} ${outcome.ok ? "ok" : outcome.code}`);
        then(this);
      },
    });
  const refuse = () => posted.shift().settle({ ok: false, code: "noproc" });
  takers("a");
  return { clock, router, route, log, posted, takers, ask, refuse };
}

Deno.test("a router works as long as a request is unanswered", () => {
  const { router, posted, ask } = rig();
  ask("1");
  assert.equal(router.isWorking, true);
  posted[0].settle({ ok: true });
  assert.equal(router.isWorking, false);
});

Deno.test("a cancelled request is given up at its host, and the next one needn't wait for it", () => {
  const { log, takers, ask } = rig(), cancel = ask("1");
  takers("b");
  ask("2");
  cancel();
  assert.deepEqual(log, ["1 to a", "1 given up", "2 to b"]);
});

Deno.test("a request that is cancelled during its pause leaves no timer, and delays no later one", () => {
  const { clock, log, ask, refuse } = rig(), cancel = ask("1");
  refuse();
  cancel();
  assert.equal(clock.timersWaiting, 0);
  ask("2");
  assert.deepEqual(log, ["1 to a", "2 to a"]);
});

Deno.test("a request that is cancelled as another one fails gets no outcome", () => {
  const { clock, log, takers, ask } = rig();
  takers();
  ask("1", () => cancel());
  const cancel = ask("2");
  clock.advance(2_000);
  assert.deepEqual(log, ["1 noproc"]);
});

Deno.test("a request that fails for lack of hosts doesn't blame the last one", () => {
  const { clock, takers, ask, refuse } = rig(), nodes: unknown[] = [];
  ask("1", ({ node }) => nodes.push(node));
  takers();
  refuse();
  clock.advance(2_000);
  assert.deepEqual(nodes, [undefined]);
});

Deno.test("the events of an actor that is about to move stay with it, and others pass them", () => {
  const { router, route, log, ask } = rig();
  const author = { isPacked: true, sending: undefined };
  router.send(route, "room/1", "1", "1", { author });
  ask("2");
  assert.deepEqual(log, ["2 to a"]);
  assert.deepEqual(router.reclaim(author).map(({ content }) => content), ["1"]);
});
