/**
 * A new listener gets no earlier events, so a request can overtake its subscription. The guide has two remedies.
 *
 * @module
 */
import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { defineOverlay, publishTo, type Reply, reply } from "../../mod.ts";
import { Cloud, ipOf, symmetric_key } from "./cloud.ts";

const town = defineOverlay("town"), multicast = { seeds: undefined };

const rounds = [...Array(20).keys()];

const printer = createMachine({
  types: { events: {} as { type: "print"; n: number; reply: Reply<number> } },
  on: {
    print: {
      actions: [
        publishTo(town, ({ event }) => ({ type: "job.done", n: event.n })),
        reply(({ event }) => event.n),
      ],
    },
  },
});

/** Listens and asks at once, in each round, while 30 % of the datagrams are lost. */
async function listenAndAsk(overlay: object, lasting?: string) {
  const cloud = new Cloud(), { sim } = cloud;
  const distribution = { cookie: symmetric_key, connect: [`web@${ipOf(0)}`] };
  const start = (host: number) =>
    cloud.start(host, overlay, {}, { topologies: {}, distribution });
  cloud.list(0);
  (await start(0)).spawn("printer", printer);
  const node = await start(1), events: unknown[] = [], replies: unknown[] = [];
  if (lasting) town.via(node).on(lasting, () => {});
  await cloud.wait(3_000);
  sim.network.setConditions({ lossRate: 0.3 });
  for (const n of rounds) {
    const listener = town.via(node).on("job.done", ({ n }) => events.push(n));
    replies.push(
      await sim.settle(node.actor("printer").ask({ type: "print", n })),
    );
    await cloud.wait(2_000);
    listener.unsubscribe();
    await cloud.wait(200);
  }
  return { events, replies };
}

Deno.test("under packet loss, requests overtake new subscriptions, but each reply arrives", async () => {
  const { events, replies } = await listenAndAsk(multicast);
  assert(events.length < rounds.length);
  assert.deepEqual(replies, rounds);
});

Deno.test("under packet loss, a lasting listener lets further ones take effect at once", async () => {
  assert.deepEqual((await listenAndAsk(multicast, "job.*")).events, rounds);
  assert.deepEqual((await listenAndAsk({}, "job.done")).events, rounds);
});

Deno.test("a busy listener that takes over gets no earlier event, and nobody gets a gap", async () => {
  const cloud = new Cloud(), { udp, block } = cloud.blockable(2);
  const source = town.via(await cloud.start(0, multicast));
  const first = town.via(await cloud.start(1, multicast));
  const second = town.via(await cloud.start(2, multicast, { udp }));
  const got: unknown[] = [], onMissed = () => got.push("gap");
  const listener = first.on("job", ({ n }) => got.push(n), { onMissed });
  second.on("alarm", () => {}, { onMissed });
  await cloud.wait(3_000);
  source.publish({ type: "job", n: 1 });
  await cloud.wait(20);
  listener.unsubscribe();
  second.on("job", ({ n }) => got.push(n), { onMissed });
  source.publish({ type: "job", n: "overtakes the subscription" });
  block(200);
  await cloud.wait(300);
  source.publish({ type: "job", n: 2 });
  await cloud.wait(100);
  assert.deepEqual([got, cloud.warnings], [[1, 2], []]);
});
