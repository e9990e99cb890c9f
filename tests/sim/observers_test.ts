/**
 * Subscribers and listeners, on nodes and in pages, while actors with one name come and go, keys move and the network splits:
 *
 * - Nothing arrives twice, out of order, from before the observer began, or after its end.
 * - A listener gets `onMissed` for each gap.
 * - An observer that was told of no end gets what the remaining actor does.
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createMachine, emit } from "xstate";
import { observedCluster, type Server } from "../support/observed_cluster.ts";
import { scenario } from "../support/sim_scenario.ts";

/** One incarnation of an actor, and the number of its steps. */
interface Step {
  readonly copy: number;
  readonly n: number;
}

/** The rooms of a run, and the last step of each. */
function rooms() {
  const latest: number[] = [];
  const machine = createMachine({
    types: {} as { context: Step },
    context: () => ({ copy: latest.push(0) - 1, n: 0 }),
    initial: "open",
    states: { open: { on: { close: "closed" } }, closed: { type: "final" } },
    on: {
      say: {
        actions: [
          assign({ n: ({ context }) => latest[context.copy] = context.n + 1 }),
          emit(({ context }) => ({ type: "said", ...context })),
        ],
      },
      crash: {
        actions: () => {
          throw new Error("crash");
        },
      },
    },
  });
  return { latest, machine };
}

class Observer {
  last: Step | undefined;
  hasEnded = false;
  /** Whether it was told of a gap or an error since the last step. */
  isWarned = false;
  readonly #seen = new Map<number, number>();
  readonly subscription: { unsubscribe(): void };

  constructor(
    readonly kind: string,
    readonly actor: any,
    readonly server: Server | undefined,
    readonly before: readonly number[],
    readonly faults: string[],
  ) {
    const warn = () => {
      this.#check(!this.hasEnded, "was warned after its end");
      this.isWarned = true;
    };
    const end = () => {
      this.#check(!this.hasEnded, "ended twice");
      this.hasEnded = true;
    };
    // In a page, an observer outlives its errors.
    const error = server ? end : warn;
    this.subscription = kind === "listener"
      ? actor.on("said", (step: Step) => this.#heard(step), {
        onMissed: warn,
        onError: server && end,
        onComplete: end,
      })
      : actor.subscribe({
        next: ({ context, status }: any) => this.#saw(context, status),
        error,
        complete: end,
      });
  }

  #heard(step: Step): void {
    const { copy, n } = step, { last } = this;
    this.#check(n > (this.before[copy] ?? 0), "got an old event", step);
    this.#check(n > (this.#seen.get(copy) ?? 0), "got an event again", step);
    const isNext = !last || (last.copy === copy && last.n + 1 === n);
    this.#check(isNext || this.isWarned, "wasn't told of a gap", step);
    this.#take(step);
  }

  #saw(step: Step, status: string): void {
    const { copy, n } = step, { last } = this;
    // A page begins with what its other subscribers have.
    const from = this.server ? this.before[copy] : 0;
    this.#check(n >= (from ?? 0), "got an old snapshot", step);
    this.#check(n >= (this.#seen.get(copy) ?? 0), "went back", step);
    // After an error, the same snapshot tells a page that it is current again.
    const isSame = last?.copy === copy && last.n === n && status === "active";
    this.#check(!isSame || this.isWarned, "got a snapshot again", step);
    this.#take(step);
  }

  #take({ copy, n }: Step): void {
    this.#check(!this.hasEnded, "got something after its end");
    this.#seen.set(copy, n);
    this.last = { copy, n };
    this.isWarned = false;
  }

  #check(holds: boolean, fault: string, step?: Step): void {
    if (holds) return;
    this.faults.push(`${this} ${fault}: ${JSON.stringify([this.last, step])}`);
  }

  toString(): string {
    return `A ${this.kind} ${this.server ? "on a node" : "in a page"}`;
  }
}

const exposed = {
  events: ["say"],
  authorize: () => true,
  view: {
    snapshot: ({ context }: any) => ({ context }),
    emitted: { said: ({ copy, n }: Step) => ({ copy, n }) },
  },
};

scenario(
  "observers keep their contract through splits, heals, duplicates and restarts",
  async (seed) => {
    const { latest, machine } = rooms();
    await using world = await observedCluster(seed, 3, {
      room: { ...exposed, spawned: true },
    });
    const { servers, below, pick, pass } = world;
    const pages = [world.page(), world.page()];
    const faults: string[] = [];
    let observers: Observer[] = [];
    const spawned = new Map<Server, any>();
    const observe = (kind: string, server?: Server) =>
      observers.push(
        new Observer(
          kind,
          server?.node.actor("room") ?? pick(pages).client.actor("room"),
          server,
          [...latest],
          faults,
        ),
      );
    const spawn = (server: Server) => {
      spawned.get(server)?.stop();
      const restart = pick(["transient", "permanent"] as const);
      spawned.set(server, server.node.spawn("room", machine, { restart }));
    };
    const some = () => spawned.get(pick([...spawned.keys()]));
    const kinds = ["listener", "subscriber"];
    const steps: (readonly [weight: number, () => unknown])[] = [
      [30, () => some()?.send({ type: "say" })],
      [
        5,
        () =>
          void pick(pages).client.actor("room").ask({ type: "say" }).catch(
            () => {},
          ),
      ],
      [6, () => observe(pick(kinds), pick(servers))],
      [6, () => observe(pick(kinds))],
      [
        1,
        () =>
          observers.splice(below(observers.length), 1)[0]?.subscription
            .unsubscribe(),
      ],
      [3, () => spawn(pick(servers))],
      [4, () => {
        const server = pick([...spawned.keys()]);
        spawned.get(server)?.stop();
        spawned.delete(server);
      }],
      [2, () => some()?.send({ type: "crash" })],
      [1, () => some()?.send({ type: "close" })],
      [2, () => world.split()],
      [3, () => world.sim.network.heal()],
      [3, () => pick(pages).cut()],
      [1, async () => {
        const at = below(servers.length);
        spawned.delete(servers[at]!);
        await world.restart(at, below(2) === 0);
      }],
    ];
    const weighted = steps.flatMap(([weight, step]) =>
      Array(weight).fill(step)
    );
    spawn(servers[0]!);
    for (let round = 0; round < 200; round++) {
      await pick(weighted)();
      await pass(pick([0, 0, 1, 2, 50, 300, 2_000]));
      assert.deepEqual(faults, []);
    }

    // A connection may still be about to time out.
    await world.heal().then(() => pass(5_000)).then(world.heal);
    for (const server of servers) {
      spawned.get(server)?.stop();
      server.events.length = 0;
    }
    await pass(100);
    spawn(servers[0]!);
    spawn(servers[1]!);
    await pass(100);
    for (const { events } of servers) {
      assert.deepEqual(
        events.flatMap((e) =>
          e.type === "name_ambiguous" ? [[e.name, e.nodes]] : []
        ),
        [["room", ["n@10.0.0.1", "n@10.0.0.2"]]],
      );
    }
    for (const kind of kinds) observe(kind, servers[2]), observe(kind);
    await pass(below(8_000));
    spawned.get(servers[0]!).stop();
    await pass(20_000);
    const { context } = await world.sim.settle<any>(
      spawned.get(servers[1]!).ask({ type: "say" }),
    );
    await pass(100);
    assert(observers.slice(-4).every(({ hasEnded }) => !hasEnded));
    observers = observers.filter(({ hasEnded }) => !hasEnded);
    for (const each of observers) {
      assert.deepEqual(each.last, context, `${each} has ended without a word`);
    }

    spawned.get(servers[1]!).stop();
    await pass(5_500);
    for (const { server, actor } of observers) {
      if (!server) assert.equal(actor.error?.code, "unavailable");
    }
    assert.deepEqual(faults, []);
  },
  { count: 8 },
);

scenario(
  "observers of a key keep their contract through moves, splits, heals and deaths",
  async (seed) => {
    const { latest, machine } = rooms();
    await using world = await observedCluster(
      seed,
      3,
      { room: exposed },
      { prepare: (node) => node.host("room", machine, { store: false }) },
    );
    const { servers, below, pick, pass } = world;
    const pages = [world.page(), world.page()], faults: string[] = [];
    const observers: Observer[] = [];
    const room = ({ node }: Server) => node.actor("room", "1");
    const observe = (server?: Server) =>
      observers.push(
        new Observer(
          pick(["listener", "subscriber"]),
          server ? room(server) : pick(pages).client.actor("room", "1"),
          server,
          [...latest],
          faults,
        ),
      );
    const steps: (readonly [weight: number, () => unknown])[] = [
      [30, () => room(pick(servers)).send({ type: "say" })],
      [5, () => observe(pick(servers))],
      [5, () => observe()],
      [1, () => room(pick(servers)).send({ type: "crash" })],
      [1, () => world.split()],
      [4, () => world.sim.network.heal()],
      [2, () => pick(pages).cut()],
      [3, () => world.restart(below(servers.length), below(4) === 0)],
    ];
    const weighted = steps.flatMap(([weight, step]) =>
      Array(weight).fill(step)
    );
    for (let round = 0; round < 150; round++) {
      await pick(weighted)();
      await pass(pick([0, 0, 1, 2, 50, 300, 2_000]));
      assert.deepEqual(faults, []);
    }
    await world.heal();
    await pass(30_000);
    const { context } = await world.sim.settle<any>(
      room(servers[0]!).ask({ type: "say" }),
    );
    await pass(100);
    assert.deepEqual(faults, []);
    for (const each of observers) {
      // Only the stop of its own node ends an observer.
      assert.equal(
        each.hasEnded,
        !!each.server && !servers.includes(each.server),
      );
      if (!each.hasEnded) {
        assert.deepEqual(each.last, context, `${each} is stuck`);
      }
    }
  },
  { count: 4 },
);
