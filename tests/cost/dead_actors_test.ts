/** Actors with contexts, events and errors of 1 MB end again and again. Once the budgets are full, the heap stays the same. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { assign, createMachine, fromPromise } from "xstate";
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { inspectSystem } from "rookery/inspector";
import { type AnyRef, startTree, supervisor } from "rookery/otp";
import { type Simulation, simulation } from "rookery/sim";
import { liveMb } from "../support/heap.ts";
import { inFullRun, isFullRun, someOf } from "../support/sim_scenario.ts";

const megabyte = (): string => Buffer.alloc(1e6, "x").toString();

function fail(thrown: unknown): never {
  throw thrown;
}

const faults = {
  plain: { actions: () => fail(new Error("no price")) },
  guard: { guard: () => fail(new Error("no price")) },
  several: { actions: () => fail(new AggregateError([new Error("no row")])) },
  wrapped: { actions: () => fail({ error: new Error("no row") }) },
  dom: { actions: () => fail(new DOMException("late", "TimeoutError")) },
  field: {
    actions: () => fail(Object.assign(new Error("502"), { body: megabyte() })),
  },
  message: { actions: () => fail(new Error(`Invalid: ${megabyte()}`)) },
  text: { actions: () => fail(megabyte()) },
  work: ".working",
};

const upload = createMachine({
  context: { file: "" },
  initial: "open",
  on: {
    ...faults,
    load: { actions: assign({ file: ({ event }) => event.file }) },
    finish: ".done",
  },
  states: {
    open: {},
    working: {
      invoke: {
        src: fromPromise(() => Promise.reject(new Error(megabyte()))),
      },
    },
    done: { type: "final" },
  },
});

const endings = [...Object.keys(faults), "finish"];

/** Each ending happens so often while the heap is watched. */
const rounds = 2;

/** `live` runs an actor until an event of this type. */
async function assertNoGrowth(
  sim: Simulation,
  live: (type: string, id: string) => Promise<void>,
): Promise<void> {
  let count = 0;
  const heapAfter = async (rounds: number): Promise<number> => {
    for (let round = 0; round < rounds; round++) {
      for (const type of endings) await live(type, `upload-${++count}`);
    }
    await sim.advanceAsync(70_000);
    return await liveMb();
  };
  const beforeMb = await heapAfter(rounds);
  const grownMb = await heapAfter(rounds) - beforeMb;
  assert(grownMb < 0.75 * rounds, `the heap has grown by ${grownMb} MB`);
}

/** Reads the inspector's frames, as an open page does. */
async function watch(root: AnyRef, sim: Simulation): Promise<AsyncDisposable> {
  const inspector = inspectSystem(root, { clock: sim.clock, token: false });
  const request = new Request("http://localhost/inspector/stream");
  const response = await sim.settle(inspector(request));
  assert.equal(response.status, 200);
  const reading = response.body!.pipeTo(new WritableStream());
  return {
    [Symbol.asyncDispose]() {
      inspector.close();
      return sim.settle(reading);
    },
  };
}

const hostings = {
  "keys in memory": { store: false, idleMs: 10_000 },
  "saved actors": { store: { everyMs: 100 }, idleMs: 10_000 },
  "durable actors": {},
} as const;

for (const inspector of [false, true]) {
  const suffix = inspector ? "with the inspector" : "without the inspector";
  const testOf = (kind: string) =>
    inFullRun(`${kind} free their memory, ${suffix}`, inspector || isFullRun);
  const start = async (stack: AsyncDisposableStack) => {
    const sim = simulation({ seed: 1 }),
      durable = { store: new MemoryStore(), state_bytes_max: 8e6 };
    const settings = { topologies: {}, warnings: false, inspector, durable };
    const node = await sim.settle(startNode(settings, sim.host("10.0.0.1")));
    stack.defer(() => sim.settle(node.stop()));
    if (inspector) stack.use(await watch(node.root, sim));
    return { sim, node };
  };

  Deno.test(testOf("spawned actors"), async () => {
    await using stack = new AsyncDisposableStack();
    const { sim, node } = await start(stack);
    const live = async (type: string, id: string): Promise<void> => {
      const actor = node.spawn(id, upload, {
        input: megabyte(),
        restart: "temporary",
      });
      actor.send({ type: "load", file: megabyte() });
      actor.send({ type, file: megabyte() });
      await sim.advanceAsync(200);
      actor.stop();
    };
    for (let n = 0; n < 35; n++) await live("finish", `early-${n}`);
    await assertNoGrowth(sim, live);
  });

  for (
    const [kind, options] of someOf("dead actors", Object.entries(hostings))
  ) {
    Deno.test(testOf(kind), async () => {
      await using stack = new AsyncDisposableStack();
      const { sim, node } = await start(stack);
      node.host("upload", upload, options);
      await assertNoGrowth(sim, async (type, key) => {
        const actor = node.actor("upload", key);
        await sim.settle(actor.ask({ type: "load", file: megabyte() }));
        await sim.settle(
          Promise.allSettled([actor.ask({ type, file: megabyte() })]),
        );
        await sim.advanceAsync(200);
        // The store is in the same heap.
        if (kind !== "keys in memory") await sim.settle(actor.delete());
      });
    });
  }

  Deno.test(testOf("actors of rookery/otp"), async () => {
    const sim = simulation({ seed: 1 });
    const children = [{ id: "upload", logic: upload }];
    const { root, stop } = startTree(
      supervisor({ id: "app", strategy: "one_for_one", children }),
      { clock: sim.clock },
    );
    await using stack = new AsyncDisposableStack();
    stack.defer(stop);
    if (inspector) stack.use(await watch(root, sim));
    await assertNoGrowth(sim, async (type) => {
      const actor = root.system.get("upload");
      actor.send({ type: "load", file: megabyte() });
      actor.send({ type, file: megabyte() });
      await sim.advanceAsync(3_000);
    });
  });
}
