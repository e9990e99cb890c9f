/**
 * Sends random events to all four kinds of actor on another node, whose clock is wrong, and compares searches with a model.
 *
 * 1. Each event of an actor or its child has one row, with both states and its outcome. No guard runs for that.
 * 2. An overlay's event is published and received, and one for an absent actor is dropped.
 * 3. The rows of a step that was undone stay, and say so.
 * 4. A payload is text from before the step, in which a long string hides no id, and bytes are hidden.
 * 5. Ticks displace only ticks.
 * 6. Nothing is kept while the feature is off, and switching it on reaches the actors that run already.
 * 7. A search matches whole words, and orders the rows of all nodes by the clock of the node that asks.
 *
 * @module
 */
import assert from "node:assert/strict";
import { defineOverlay } from "rookery";
import { MemoryStore } from "rookery/durable";
import { assign, createMachine, forwardTo, setup } from "xstate";
import { scenario } from "../../support/sim_scenario.ts";
import { Cluster } from "./cluster.ts";

const kinds = ["named", "memory", "saved", "durable"] as const;
const types = [
  "flip",
  "guarded",
  "unknown",
  "pass",
  "fail",
  "end",
  "publish",
  "drop",
] as const;
const bus = defineOverlay("bus");

scenario(
  "recent events follow their rules for all kinds of actor",
  async (seed) => {
    await using cluster = new Cluster(seed);
    const { sim } = cluster, { random, clock } = sim.host("10.0.0.2");
    const pick = <Item>(items: readonly Item[]): Item =>
      items[Math.floor(random.next() * items.length)]!;
    clock.aheadMs = pick([-3_600_000, 3_600_000]);
    const overlays = { bus: { symmetric_key: "test" } };
    const a = await cluster.start({ overlays });
    const b = await cluster.start({
      overlays,
      durable: { store: new MemoryStore() },
    });
    const guarded: string[] = [];
    const machine = setup({
      actors: {
        child: createMachine({ initial: "idle", states: { idle: {} } }),
      },
      guards: { isAllowed: ({ event }) => (guarded.push(event.id), false) },
    }).createMachine({
      invoke: { id: "child", src: "child" },
      initial: "off",
      states: {
        off: { on: { flip: "on" } },
        on: { on: { flip: "off" } },
        ended: { type: "final" },
      },
      on: {
        guarded: { guard: "isAllowed", target: ".on" },
        pass: { actions: forwardTo("child") },
        fail: {
          actions: assign(() => {
            throw new Error("broken");
          }),
        },
        end: ".ended",
      },
    });
    b.host("memory", machine, { store: false });
    b.host("saved", machine, { store: { everyMs: 1_000 } });
    b.host("durable", machine);
    bus.via(b).on("publish", () => {});
    await sim.advanceAsync(6_000);

    let actorCount = 0;
    const create = (kind: typeof kinds[number]) => {
      const key = `k${++actorCount}`, isNamed = kind === "named";
      if (isNamed) b.spawn(key, machine);
      const handle = isNamed ? a.actor(key) : a.actor(kind, key);
      return {
        kind,
        handle,
        name: isNamed ? key : `${kind}/${key}`,
        state: "off",
      };
    };
    const actors = kinds.map(create);
    for (const { handle } of actors) handle.send({ type: "pass" });
    await sim.advanceAsync(2_000);
    await cluster.switch(true);

    const expected = new Map<string, string[]>();
    const plan = [...types, ...types].flatMap((type) =>
      kinds.map((_, at) => ({ type, at, order: random.next() }))
    )
      .sort((x, y) => x.order - y.order);
    for (const { type, at } of plan) {
      const actor = actors[at]!, { kind, name, state } = actor;
      const id = `p-${expected.size}`,
        event = { type, note: "x".repeat(300), id };
      const withBytes = { ...event, key: new TextEncoder().encode("sesame") };
      // If a sent event fails, its sender may add a drop, whose order is only as good as the round trip.
      const isAsked = type === "fail" || type !== "drop" && pick([true, false]);
      if (type === "publish") bus.via(a).publish(event);
      else if (isAsked) {
        await sim.settle(Promise.allSettled([actor.handle.ask(withBytes)]));
      } else if (type !== "drop") actor.handle.send(withBytes);
      else if (kind === "named") a.actor("absent").send(withBytes);
      else a.actor("absent", "1").send(withBytes);
      await sim.advanceAsync(type === "drop" ? 11_000 : 200);

      const undoes = kind === "saved" || kind === "durable";
      if (type === "flip") actor.state = state === "on" ? "off" : "on";
      const row = `b ${name} ${type} ${state} ${actor.state}`;
      expected.set(
        id,
        {
          flip: [`${row} handled`],
          guarded: [`${row} ignored false: isAllowed`],
          unknown: [`${row} ignored`],
          pass: [`${row} handled`, `b ${name}/child pass idle idle ignored`],
          fail: [`${row} failed broken${undoes ? " uncommitted" : ""}`],
          end: [`b ${name} end ${state} ended handled`],
          publish: [
            "a overlay bus publish published",
            "b overlay bus publish received",
          ],
          drop: [`a absent${kind === "named" ? "" : "/1"} drop dropped noproc`],
        }[type],
      );
      if (type === "end" || type === "fail" && !undoes) {
        actors[at] = create(
          kind,
        );
      }
    }

    const found = async (text: string) =>
      (await cluster.search(text)).events.map((it) => {
        assert.match(
          it.payload,
          /^\{"note":"x{80}…","id":"p-\d+"(,"key":(…|Uint8Array\(6 bytes\)))?\}$/,
        );
        const { node, actor, type, before, after, outcome, reason } = it;
        return [
          node[0],
          actor,
          type,
          before,
          after,
          outcome,
          reason,
          it.isUncommitted && "uncommitted",
        ].filter(Boolean).join(" ");
      });
    for (const [id, rows] of expected) {
      assert.deepEqual(
        await found(id),
        rows,
        id,
      );
    }
    const all = [...expected.values()].flat();
    assert.deepEqual(await found(""), all);
    assert.equal(guarded.length, 2 * kinds.length);

    const ticker = b.spawn("ticker", createMachine({}));
    for (let n = 0; n < 5_100; n++) ticker.send({ type: "tick" });
    await sim.advanceAsync(100);
    assert.deepEqual(await found("p-"), all);
    const { events, nodes: [, reach] } = await cluster.search("tick");
    assert(reach && "sinceMs" in reach && reach.ticksSinceMs > reach.sinceMs);
    assert.deepEqual([events.length, reach.unlisted], [200, 4_810]);

    await cluster.switch(false);
    await cluster.switch(true);
    assert.deepEqual(await found(""), []);
  },
);
