/**
 * The machine of the trial. Each event has a unique number, and each step that counts appends to a log.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { postpone, reply } from "rookery";
import { now, refTo } from "rookery/durable";
import {
  assign,
  createMachine,
  enqueueActions,
  forwardTo,
  fromPromise,
  raise,
  sendParent,
  sendTo,
  spawnChild,
  stopChild,
} from "xstate";

export interface Shape {
  readonly isWild: boolean;
  readonly isNamed: boolean;
  readonly work: () => Promise<void>;
  readonly padding?: string;
  readonly nowMs: () => number;
}

export const types = [
  "add",
  "late",
  "note",
  "fwd",
  "fwdlate",
  "arm",
  "relay",
  "park",
  "boom",
  "job",
  "quiet",
  "cboom",
  "both",
  "picky",
];

export function ledger(
  { isWild, isNamed, work, nowMs, padding = "" }: Shape,
): any {
  const log = (tag: string) =>
    assign(({ context, event }: any) => ({
      log: [...context.log, `${tag}${event.n}`],
    })) as any;
  const own = reply((({ event }: any) => `r${event.n}`) as any) as any;
  const keep = assign(({ event }: any) => ({
    caller: event.reply,
    n: event.n,
  })) as any;
  const answerKept = [
    reply((({ context }: any) => `r${context.n}`) as any, {
      to: ({ context }: any) => context.caller,
    }),
    assign({ caller: undefined }),
  ] as any;
  const fail = assign(() => {
    throw new Error("boom");
  }) as any;
  const did = sendParent(({ event }: any) => ({
    type: "did",
    n: event.n,
  })) as any;
  const time = () => isNamed ? nowMs() : now();
  const timer = (type: string) =>
    raise(({ event }: any) => ({ type, n: event.n }), {
      delay: () => 1000 - Math.floor(time()) % 1000,
    }) as any;
  const clerk = createMachine({
    context: { caller: undefined, n: 0 },
    initial: "idle",
    states: {
      shut: {
        on: {
          fwd: postpone,
          fwdlate: postpone,
          cboom: postpone,
          both: postpone,
          reopen: "idle",
        },
      },
      idle: {
        on: {
          shut: {
            target: "shut",
            actions: raise(
              { type: "reopen" },
              { delay: ({ event }: any) => event.ms },
            ),
          },
          both: {
            target: "resting",
            actions: [
              sendParent(({ event, self }: any) => ({
                type: self.id === "clerk" ? "did" : "did2",
                n: event.n,
              })),
              own,
            ],
          },
          fwd: { target: "resting", actions: [did, own] },
          fwdlate: { target: "working", actions: [did, keep] },
          cboom: { actions: fail },
        },
      },
      resting: {
        after: { 100: "idle" },
        on: {
          fwd: postpone,
          fwdlate: postpone,
          cboom: postpone,
          both: postpone,
        },
      },
      working: {
        invoke: {
          src: "work",
          onDone: { target: "idle", actions: answerKept },
        },
        on: isWild ? { "*": postpone } : {
          fwd: postpone,
          fwdlate: postpone,
          cboom: postpone,
          both: postpone,
        },
      },
    },
  } as any, { actors: { work: fromPromise(work) } });
  // A child for one request, which postpones it while it warms up.
  const worker = createMachine({
    initial: "warming",
    states: {
      warming: { after: { 250: "ready" }, on: { job: postpone } },
      ready: {
        on: {
          job: {
            target: "used",
            actions: [
              own,
              sendParent(({ event }: any) => ({ type: "jobDone", n: event.n })),
            ],
          },
        },
      },
      used: {},
    },
  } as any);
  const held = Object.fromEntries(
    ["add", "late", "quiet", "boom", "tick", "tock", "got", "shut"].map((
      type,
    ) => [type, postpone]),
  );
  return createMachine({
    id: "ledger",
    context: { padding, log: [], caller: undefined, n: 0, parked: [] },
    entry: spawnChild("clerk", { id: "clerk" }),
    invoke: { id: "second", src: "clerk" },
    initial: "idle",
    on: {
      note: { actions: [log("e"), own] },
      fwd: { actions: [log("p"), forwardTo("clerk")] },
      fwdlate: { actions: [log("p"), forwardTo("clerk")] },
      cboom: { actions: forwardTo("clerk") },
      did: { actions: log("e") },
      did2: { actions: log("s") },
      both: { actions: [log("p"), forwardTo("second"), forwardTo("clerk")] },
      reset: {
        actions: [stopChild("clerk"), spawnChild("clerk", { id: "clerk" })],
      },
      shutChild: {
        actions: sendTo(
          "clerk",
          ({ event }: any) => ({ type: "shut", ms: event.ms }),
        ),
      },
      job: {
        actions: [
          log("p"),
          spawnChild("worker", { id: ({ event }: any) => `w${event.n}` }),
          forwardTo(({ event }: any) => `w${event.n}`),
        ],
      },
      jobDone: {
        actions: [log("e"), stopChild(({ event }: any) => `w${event.n}`)],
      },
      // These timers are due within a millisecond of a whole second, and each pair at the very same time.
      arm: { actions: [log("e"), own, timer("tick"), timer("tock")] },
      relay: {
        actions: [
          log("e"),
          own,
          sendTo(
            ({ event }: any) => refTo("ledger", event.to),
            ({ event }: any) => ({ type: "got", n: event.n }),
          ),
        ],
      },
      park: {
        actions: [
          log("e"),
          assign(({ context, event }: any) => ({
            parked: [...context.parked, { n: event.n, reply: event.reply }],
          })),
          raise({ type: "flush" }, { delay: () => 1000 - time() % 1000 }),
        ],
      },
      flush: {
        actions: enqueueActions(({ context, enqueue }: any) => {
          for (const one of context.parked) {
            enqueue(reply((() => `r${one.n}`) as any, { to: () => one.reply }));
          }
          enqueue.assign({ parked: [] });
        }),
      },
    },
    states: {
      idle: {
        on: {
          picky: { actions: [log("e"), own] },
          add: { target: "busy", actions: [log("e"), own] },
          quiet: { target: "cooling", actions: log("e") },
          late: { target: "busy", actions: [log("e"), keep] },
          tick: { target: "cooling", actions: log("t") },
          tock: { actions: log("u") },
          got: { target: "cooling", actions: log("g") },
          boom: { actions: fail },
          shut: {
            target: "shut",
            actions: raise(
              { type: "reopen" },
              { delay: ({ event }: any) => event.ms },
            ),
          },
        },
      },
      busy: {
        invoke: {
          src: "work",
          onDone: { target: "idle", actions: answerKept },
        },
        on: held,
      },
      shut: { on: { ...held, reopen: "idle" } },
      cooling: { after: { 50: "idle" }, on: held },
    },
  } as any, { actors: { work: fromPromise(work), clerk, worker } });
}
