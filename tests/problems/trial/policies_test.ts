import {
  type AnyActorLogic,
  assign,
  createMachine,
  fromPromise,
  setup,
} from "xstate";
import { fromSteps, type WorkPolicy } from "rookery/durable";
import { A, durable, fail, ignore, type Scene } from "../scene.ts";
import { healthy, incidents } from "./drill.ts";

type Call = () => Promise<void>;

const shapes: Record<string, (call: Call) => AnyActorLogic> = {
  promise: (call) => fromPromise(call),
  step: (call) =>
    fromSteps(async ({ step }) => {
      await step("reserve", ignore);
      await step("book", call);
    }),
};

/** An order comes every ten seconds. Its other work succeeds, and it handles a failed payment. */
async function shop(
  s: Scene,
  charge: AnyActorLogic,
  policy: WorkPolicy,
): Promise<void> {
  const node = await s.start(A, durable());
  const check = fromPromise(() => Promise.resolve());
  const order = setup({ actors: { check, charge } }).createMachine({
    initial: "checking",
    states: {
      checking: { invoke: { src: "check", onDone: "paying" } },
      paying: { invoke: { src: "charge", onDone: "over", onError: "over" } },
      over: {},
    },
  });
  node.host("order", order, { work: { charge: policy } });
  s.often((round) => node.actor("order", `${round}`).create());
}

for (const [shape, workOf] of Object.entries(shapes)) {
  incidents({
    [`each ${shape} uses up its few attempts`]: {
      says: [/: work order/, /charge/, /401/],
      withinS: 90,
      pages: "work_failing",
      build: (s) => shop(s, workOf(() => s.call("401")), { attempts: 3 }),
    },
    [`each ${shape} times out, behind a growing queue`]: {
      says: [/: work order/, /charge/, /100000 ms/],
      withinS: 240,
      pages: "work_failing",
      build: (s) =>
        shop(s, workOf(() => s.pause(s.isBroken ? 1e7 : 0)), {
          attempts: 5,
          timeoutMs: 100_000,
          concurrency: 1,
        }),
    },
  });
  healthy({
    async [`every other ${shape} uses up its attempts`](s, watch) {
      s.often((round) => s.isBroken = round % 2 === 0);
      await shop(s, workOf(() => s.call("declined")), { attempts: 3 });
      await watch(420);
    },
    async [`each ${shape} fails, and retryIf expects that`](s, watch) {
      s.isBroken = true;
      await shop(s, workOf(() => s.call("declined")), {
        attempts: 3,
        retryIf: () => false,
      });
      await watch(420);
    },
  });
}

for (const minutes of [1, 5]) {
  incidents({
    [`the event of a schedule throws every ${minutes} min`]: {
      says: [/: work desk/, /schedule_fails/, /bug/],
      withinS: minutes * 120 + 30,
      pages: "work_failing",
      async build(s) {
        const actions = assign(() => s.isBroken ? fail("bug") : {});
        const desk = await s.desk(
          "durable",
          createMachine({ on: { tick: { actions } } }),
        );
        const when = { cron: `*/${minutes} * * * *`, zone: "UTC" };
        await s.sim.settle(desk.schedule("sync", when, { type: "tick" }));
      },
    },
  });
}
