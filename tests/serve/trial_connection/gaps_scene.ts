/**
 * A scene for rule 0: a loop that begins near the end of a log skips no entry, only `serve` confirms an event, and
 * subscriptions past the limit get the places that others leave.
 *
 * @module
 */
import type { World } from "./world.ts";

export async function gaps(world: World): Promise<void> {
  const { sim, pick, between, pass, check, faults, balancer } = world;
  const node = await world.startHost("durable");
  const server = world.listen(node, {}, true), page = world.open("ann");
  let said = 0;
  async function say(count: number): Promise<void> {
    for (; count > 0; count--) {
      await sim.settle(
        node.actor("board", "talk-0").ask({
          type: "say",
          text: "a",
          n: ++said,
        }),
      );
    }
  }
  await say(pick(0, 0, 5));
  const last = between(1, 3),
    from = Math.max(0, said - last),
    got: unknown[] = [];
  const log = page.client.actor("board", "talk-0").log("chat", { last });
  (async () => {
    for await (const { n } of log.follow()) got.push(n);
  })().catch(({ code }) => got.push(code));
  await pass(3_000);

  async function failView(): Promise<void> {
    faults.set("chat", "throws");
    await say(between(4, 8));
    await pass(1_000);
    faults.clear();
  }
  async function loseServer(): Promise<void> {
    balancer.refusal = {
      status: 200,
      headers: { "content-type": "application/json" },
      body: '{"error":"offline"}',
    };
    server.exit();
    page.call("send", "row-0");
    await say(between(4, 8));
    await pass(1_000);
    world.listen(node, {}, true, { subscriptions: 5 });
  }
  for (const fault of pick([failView, loseServer], [loseServer, failView])) {
    await fault();
    await pass(8_000);
  }
  const due = Array.from({ length: said - from }, (_, at) => from + at + 1);
  check(got.join() === due.join(), 0, `a loop got ${got} of ${due}`);
  await world.checkCalls(node);

  const rows = [..."abcdefgh"].map((name) => page.watch(`${name}-0`));
  await pass(1_000);
  for (const { unsubscribe } of rows.splice(0, 4)) {
    unsubscribe();
    await pass(between(1, 10));
  }
  await world.within(
    0,
    "the remaining rows have their views",
    5_000,
    () => rows.every(({ isCurrent }) => isCurrent()),
  );
}
