// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import { assign, createMachine } from "xstate";
import { scenario } from "../../support/sim_scenario.ts";
import { saved, SavingNodes } from "./nodes.ts";

const board = createMachine({
  context: { notes: [] as string[], count: 0, present: [] },
  on: {
    note: {
      actions: assign({
        notes: ({ context, event }) => [...context.notes, event.text],
      }),
    },
    count: { actions: assign({ count: ({ context }) => context.count + 1 }) },
    "rookery.presence": {
      actions: assign({ present: ({ event }) => event.present }),
    },
  },
});

/** Two hosts, and pages whose server runs on the one that doesn't have their key. */
async function served(seed = 1, batches = true, options = {}) {
  const all = new SavingNodes(seed), { clock } = all.sim.host("10.0.0.99");
  const [holder, server] = [
    await all.saving(board, options),
    await all.saving(board, options),
  ];
  const key = await all.keyOn(holder), clients: { close(): void }[] = [];
  const api = serve(server, {
    room: {
      events: ["note", "count"],
      authorize: () => true,
      view: ({ context }: any) => context,
      presence: ({ caller }: any) => caller,
    },
  } as never, {
    clock,
    batches,
    identify: (request: Request) => request.headers.get("user"),
  });
  /** `pass` gets each request on its way. */
  function open(user: string, pass = (request: Request) => api(request)) {
    const client: any = connect("http://localhost/api", {
      clock,
      headers: () => ({ user }),
      fetch: (url, init) => pass(new Request(url, init)),
    });
    clients.push(client);
    const actor = client.actor("room", key);
    return { user, actor, leave: () => client.close() };
  }
  function enter(user: string) {
    const page = open(user);
    page.actor.subscribe({});
    return page;
  }
  /** Without `isSilent`, the other node learns of it at once. */
  function kill(isSilent: boolean): void {
    const host = all.sim.network.host("10.0.0.1");
    all.cut.add(holder);
    if (isSilent) host.setInterface("down");
    host.kill();
    clock.setTimeout(() => all.sim.host("10.0.0.1").clock.sleep(), 0);
  }
  return {
    ...{ all, holder, server, key, api, open, enter, kill },
    async [Symbol.asyncDispose]() {
      for (const client of clients) client.close();
      all.sim.host("10.0.0.1").clock.wake();
      await all[Symbol.asyncDispose]();
    },
  };
}

scenario(
  "15 s after a death, pages show the saved state and who is present, and no event counts twice",
  async (seed) => {
    await using world = await served(seed, seed % 2 === 0);
    const { all, server, key } = world, dice = all.sim.random.fork("pages");
    const [gone, ...pages] = ["cay", "ann", "bob"].map(world.enter);
    const now = () => all.sim.clock.nowMs();
    const confirmedAt = new Map<string, number>();
    let sent = 0;
    async function play(ms: number): Promise<void> {
      for (const endMs = now() + ms; now() < endMs;) {
        const { user, actor } = pages[Math.floor(dice.next() * 2)]!;
        const text = `${user} ${++sent}`;
        // A call may fail while its key has no host.
        actor.send({ type: "note", text })
          .then(() => confirmedAt.set(text, now()), () => {});
        await all.pass(dice.next() * 150);
      }
    }
    await play(3_000 + dice.next() * 1_000);
    const diedAt = now();
    world.kill(dice.next() < 0.5);
    gone!.leave();
    await play(13_500);
    await all.pass(diedAt + 15_000 - now());
    const state = await all.contextOf(server, key), { notes } = state;
    assert.deepEqual(state.present.toSorted(), ["ann", "bob"]);
    for (const { user, actor } of pages) {
      assert.deepEqual(actor.getSnapshot().present, state.present);
      assert.deepEqual(actor.getSnapshot().notes, notes);
      const own = notes.filter((text: string) => text.startsWith(user))
        .map((text: string) => Number(text.slice(4)));
      assert.ok(own.every((n: number, at: number) => n > (own[at - 1] ?? 0)));
    }
    const lost = [...confirmedAt].filter(([text]) => !notes.includes(text));
    assert.deepEqual(
      lost.filter(([, at]) => Math.abs(diedAt - at) > 1_050),
      [],
    );
    assert.ok(confirmedAt.values().some((at) => at > diedAt + 12_000));
  },
  { count: 24 },
);

Deno.test("15 s after a power failure, nobody is present if all have left", async () => {
  await using world = await served();
  const { all, server, key } = world, page = world.enter("ann");
  await all.pass(2_000);
  assert.deepEqual((await all.storedOf(key)).present, ["ann"]);
  world.kill(true);
  page.leave();
  await all.pass(15_000);
  assert.deepEqual((await all.contextOf(server, key)).present, []);
});

Deno.test("a key that throws when its users leave reports that once, and runs on", async () => {
  await using world = await served();
  const { all, holder, server, key } = world, page = world.enter("ann");
  const { on } = board.config as any;
  const fragile = {
    guard: ({ event }: any) => !event.present[0],
    actions: () => assert.fail("as ordered"),
  };
  const machine = createMachine({
    ...board.config,
    on: { ...on, "rookery.presence": [fragile, on["rookery.presence"]] },
  } as any);
  holder.host("room", machine, { ...saved, replace: true });
  await all.pass(2_000);
  page.leave();
  await all.pass(30_000);
  assert.equal(all.seen("actor_crashed").length, 1);
  const { context } = await all.ask(server, key, { type: "count" });
  assert.deepEqual([context.count, context.present], [1, ["ann"]]);
});

Deno.test("after a stop of all hosts, the save learns who has left, without a call", async () => {
  await using world = await served();
  const { all, holder, server, key } = world, page = world.enter("ann");
  await all.pass(2_000);
  page.leave();
  await all.settle(Promise.all([holder.stop(), server.stop()]));
  assert.deepEqual((await all.storedOf(key)).present, ["ann"]);
  await all.saving(board);
  await all.pass(10_000);
  assert.deepEqual((await all.storedOf(key)).present, []);
});

Deno.test("a save doesn't grow with the number of events that a page has sent", async () => {
  await using world = await served();
  const { all, key } = world, { actor } = world.enter("ann");
  async function sizeAfter(events: number): Promise<number> {
    for (let left = events; left > 0; left -= 10) {
      const ten = Array.from(
        { length: 10 },
        () => actor.send({ type: "count" }),
      );
      await all.settle(Promise.all(ten));
      await all.pass(200);
    }
    await all.pass(1_100);
    return (await all.store.load(`room/${key}`)).state.length;
  }
  const early = await sizeAfter(50), late = await sizeAfter(500);
  assert.equal((await all.storedOf(key)).count, 550);
  assert.ok(late < early + 100, `${early}, then ${late}`);
});

/** Lets new pages send one event each, and returns the size of the save. */
async function sizeAfterVisits(world: any, pages: number): Promise<number> {
  const { all, key, open } = world;
  const visit = () => open("visitor").actor.send({ type: "count" });
  await all.settle(Promise.all(Array.from({ length: pages }, visit)));
  await all.pass(1_100);
  return (await all.store.load(`room/${key}`)).state.length;
}

function setClocksAhead({ all }: any, minutes: number): void {
  for (const host of ["10.0.0.1", "10.0.0.2"]) {
    all.sim.host(host).clock.aheadMs += minutes * 60_000;
  }
}

for (const [what, idleMs] of [["runs on", Infinity], ["goes idle", 300]]) {
  Deno.test(`the save of a key that ${what} doesn't grow with the number of its visitors`, async () => {
    await using world = await served(1, false, { idleMs });
    const sizes: number[] = [];
    for (let round = 0; round < 4; round++) {
      sizes.push(await sizeAfterVisits(world, 70));
      setClocksAhead(world, 6);
    }
    assert.equal((await world.all.storedOf(world.key)).count, 280);
    assert.ok(sizes[3]! < sizes[0]! + 200, `${sizes}`);
  });
}

Deno.test("a repeated event of a page counts once, also if the key has forgotten the page", async () => {
  for (
    const [minutes, visitors, outcome] of [
      [4, 70, "confirmed"],
      [6, 60, "confirmed"],
      [6, 70, "uncertain"],
    ] as const
  ) {
    await using world = await served(1, false);
    const { all, key, api } = world, held = Promise.withResolvers<void>();
    let requests = 0;
    const { actor } = world.open("ann", async (request) => {
      if (++requests === 3) await held.promise;
      const response = await api(request);
      if (requests === 2) throw new TypeError("The answer is lost");
      return response;
    });
    // The silence counts from the latest event.
    await all.settle(actor.send({ type: "count" }));
    await all.pass(1_100);
    setClocksAhead(world, 60);
    const sent = actor.send({ type: "note", text: "once" }).then(
      () => "confirmed",
      (error: any) => error.isUncertain ? "uncertain" : error,
    );
    await all.pass(1_100);
    setClocksAhead(world, minutes);
    await sizeAfterVisits(world, visitors);
    held.resolve();
    assert.equal(await all.settle(sent), outcome);
    assert.deepEqual((await all.storedOf(key)).notes, ["once"]);
  }
});
