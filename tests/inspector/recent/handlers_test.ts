import assert from "node:assert/strict";
import { fromHandlers } from "rookery";
import { MemoryStore } from "rookery/durable";
import { ran, root } from "../../cli/client_world.ts";
import { Cluster, kinds } from "./cluster.ts";
import { sampleOf } from "../../support/sim_scenario.ts";

const options = {
  keyed: { store: false },
  saved: { store: { everyMs: 1_000 } },
  durable: {},
} as const;

function fail(): never {
  throw new Error("no paper");
}

async function startSeat(cluster: Cluster, kind: typeof kinds[number]) {
  const { sim } = cluster, store = new MemoryStore();
  const node = await cluster.start({ recent_events: true, durable: { store } });
  const sleep = () =>
    new Promise<void>((end) => sim.clock.setTimeout(end, 1_000));
  const seat = fromHandlers({
    context: { views: 0 },
    handlers: {
      view: ({ context }) => ++context.views,
      hold: ({ refuse }) => refuse("taken"),
      group: ({ refuse }) => refuse({ free: 3 }),
      print: fail,
    },
    work: {
      pay: ({ step, refuse }) =>
        step("charge", sleep).then(() => refuse("declined")),
      mail: () => sleep().then(fail),
      ship: ({ step }) => step("post", fail),
    },
  });
  if (kind === "named") node.spawn("seat", seat);
  else node.host("seat", seat, options[kind] as object);
  const actor = kind === "named" ? node.actor("seat") : node.actor("seat", "1");
  const askEach = async (...types: string[]) => {
    for (const type of types) {
      await sim.settle(Promise.allSettled([actor.ask({ type })]));
    }
    await sim.advanceAsync(2_000);
  };
  return { node, actor, askEach, store };
}

/** The rows of `rookery recent`, from the event's type on. */
async function recent(cluster: Cluster, ...args: string[]): Promise<string[]> {
  const { out } = await ran(["recent", ...args, ...root], cluster.send);
  return out.join("\n").split("\n").slice(0, -1)
    .map((line) => line.split(/ {2,}/).slice(3, 5).join(": "));
}

for (const kind of sampleOf("recent handlers", kinds, 2)) {
  Deno.test(`recent names the running handler and a refusal, and shows a throw as failed (${kind})`, async () => {
    await using cluster = new Cluster();
    const { askEach } = await startSeat(cluster, kind);
    await askEach("view", "hold", "group", "print", "pay", "mail");
    assert.deepEqual(await recent(cluster, "seat"), [
      "view: handled in idle",
      "hold: refused in idle (taken)",
      'group: refused in idle ({"reason":{"free":3}})',
      "print: failed in idle (no paper)",
      "pay: idle → busy.pay",
      "pay done: busy.pay → idle",
      "pay: refused (declined)",
      "mail: idle → busy.mail",
      "mail done: busy.mail → idle",
      "mail: failed (no paper)",
    ]);
    assert.deepEqual(await recent(cluster, "taken"), [
      "hold: refused in idle (taken)",
    ]);
    assert.deepEqual(await recent(cluster, "--troubles"), [
      "print: failed in idle (no paper)",
      "mail: failed (no paper)",
    ]);
  });

  Deno.test(`recent shows a step that throws as failed (${kind})`, async () => {
    await using cluster = new Cluster();
    const { actor } = await startSeat(cluster, kind);
    actor.send({ type: "ship" });
    await cluster.sim.advanceAsync(3_600_000);
    const troubles = await recent(cluster, "--troubles");
    assert.match(troubles.join("\n"), /^ship.*: failed .*no paper/m);
  });
}

Deno.test("a durable history has one entry after each handler that refuses or throws", async () => {
  await using cluster = new Cluster();
  const { node, actor, askEach, store } = await startSeat(cluster, "durable");
  await askEach("view", "hold", "print", "pay", "mail");
  await cluster.sim.settle(node.actor("seat", "1").enqueue({ type: "hold" }));
  await askEach();
  actor.send({ type: "print" });
  await askEach("view");
  const steps = await store.history("seat/1", { limit: 100 });
  const entries = steps.toReversed().map(({ event }) =>
    Object.values(JSON.parse(event)).join(" ")
  );
  const hold = ["hold", "rookery.refused hold hold was refused: taken"];
  const print = ["print", "rookery.refused print no paper"];
  assert.deepEqual(entries, [
    ...["xstate.init", "view", ...hold, ...print],
    ...["pay", "xstate.promise.resolve"],
    "rookery.refused pay pay was refused: declined",
    ...["mail", "xstate.promise.resolve", "rookery.refused mail no paper"],
    ...[...hold, ...print, "view"],
  ]);
});
