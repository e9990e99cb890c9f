/**
 * Machines that pass events along their routes, with and without work, and others that must keep running.
 *
 * @module
 */
import type { Node } from "rookery";
import { fromDurable, fromSteps, refTo } from "rookery/durable";
import {
  type AnyActorLogic,
  type AnyEventObject,
  type AnyStateMachine,
  assign,
  createMachine,
  enqueueActions,
  fromCallback,
  fromPromise,
  sendTo,
} from "xstate";
import { range } from "../sites.ts";
import type { Extra } from "./plan.ts";

/** The period of the steady traffic and of timers, and the longest backoff of work. */
export const roundMs = 10_000, backoffMsMax = 10_000;

export interface Surroundings {
  /** What the work calls. */
  service(): Promise<void>;
  /** What timers and schedules send along. */
  pad(): string;
  beat(name: Extra): void;
  /** An event has reached the actor in memory. */
  arrived(id: string): void;
  /** A callback starts. Returns what it calls at its end. */
  feed(): () => void;
}

const sink = (around: Surroundings): AnyStateMachine =>
  createMachine({
    context: { ids: [] as string[] },
    on: {
      hop: {
        actions: assign({
          ids: ({ context, event }) => [...context.ids, event.id],
        }),
      },
      pulse: { actions: ({ event }) => around.beat(event.name) },
    },
  });

function relay(
  around: Surroundings,
  more: object = {},
): AnyStateMachine {
  const pulse = (name: Extra): AnyEventObject => ({
    type: "pulse",
    name,
    pad: around.pad(),
  });
  const pulses = refTo("sink0", "pulse");
  return createMachine({
    ...more,
    on: {
      hop: {
        actions: enqueueActions(({ enqueue, context, event }) => {
          const { id, pad, route: [[type, key, copies = 1], ...route] } =
            event as AnyEventObject;
          const to = type === "child"
            ? type
            : type === "parent"
            ? context.parent
            : refTo(type, key);
          for (const _ of range(copies)) {
            enqueue.sendTo(
              to,
              { type: "hop", id, pad, route } as AnyEventObject,
            );
          }
        }),
      },
      occurrence: { actions: sendTo(pulses, () => pulse("schedule")) },
    },
    initial: "plain",
    states: {
      plain: { on: { tick: "ticking" } },
      ticking: {
        after: {
          [roundMs]: {
            target: "ticking",
            reenter: true,
            actions: sendTo(pulses, () => pulse("timer")),
          },
        },
      },
    },
  });
}

function job(work: AnyActorLogic): AnyStateMachine {
  return createMachine(
    {
      context: { id: "", to: ["", ""] },
      initial: "new",
      states: {
        new: {
          on: {
            hop: {
              target: "busy",
              actions: assign(({ event }) => ({
                id: event.id,
                to: event.route[0],
              })),
            },
          },
        },
        busy: {
          invoke: {
            src: "work",
            onDone: {
              target: "done",
              actions: sendTo(
                ({ context: { to } }) => refTo(to[0]!, to[1]!),
                ({ context: { id } }) => ({ type: "hop", id }),
              ),
            },
          },
        },
        done: { type: "final" },
      },
    },
    { actors: { work } },
  );
}

export function hostSite(
  node: Node,
  site: number,
  around: Surroundings,
): void {
  const invoke = {
    id: "child",
    src: "child",
    input: ({ self }: { self: unknown }) => ({ parent: self }),
  };
  const actors = { child: fromDurable(`child${site}`) };
  node.host(`relay${site}`, relay(around));
  node.host(`sink${site}`, sink(around));
  node.host(
    `child${site}`,
    relay(around, {
      context: ({ input }: { input: unknown }) => input,
    }),
  );
  node.host(
    `parent${site}`,
    relay(around, { invoke }).provide({ actors }),
  );
  node.host(`saved${site}`, relay(around), {
    store: { everyMs: 500 },
  });
  if (site > 0) return;

  const work = {
    attempts: Infinity,
    pauseMs: 2_000,
    pauseMsMax: backoffMsMax,
    concurrency: 4,
    rate: { count: 2, perMs: 1_000 },
  };
  const steps = fromSteps(async ({ step }) => {
    await step("reserve", () => 1);
    await step("charge", around.service);
  });
  node.host("job0", job(fromPromise(around.service)), {
    work: { work },
  });
  node.host("steps0", job(steps), {
    work: { work: { ...work, requeue: false } },
  });
  node.host(
    "memory0",
    createMachine({
      on: { hop: { actions: ({ event }) => around.arrived(event.id) } },
    }),
    { store: false },
  );
  node.host(
    "feed",
    createMachine({ invoke: { src: fromCallback(around.feed) } }),
  );
  const again = {
    target: "on",
    reenter: true,
    actions: () => around.beat("singleton"),
  };
  node.host(
    "leader",
    createMachine({
      initial: "on",
      states: { on: { after: { [roundMs]: again } } },
    }),
    { store: false, singleton: "main" },
  );
}
