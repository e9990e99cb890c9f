/**
 * The machine of the trial. It uses `postpone` in each of its forms, and logs the number of each event that has its step.
 *
 * @module
 */
import { postpone, reply } from "rookery";
import {
  type AnyStateMachine,
  assign,
  createMachine,
  fromPromise,
  raise,
} from "xstate";

export type DeskEvent = {
  readonly type: string;
  /** Unique in a run. */
  readonly n: number;
  /** Of `take` and `give`. */
  readonly file?: string;
  readonly padding?: string;
};

export interface DeskOptions {
  /** The work of the states `saving` and `connecting`. */
  readonly work: () => Promise<void>;
  /** Whether `saving` postpones `"*"`. Otherwise it names its events. */
  readonly isWild: boolean;
  /** Whether the context has about 100 kB. */
  readonly isLarge: boolean;
  /** Called in the step of each event. */
  readonly onStep?: (n: number) => void;
  /** Called when the timer fires that the event `n` has set by entering `saving`. */
  readonly onTick?: (n: number) => void;
}

/** The events that `saving` and `connecting` postpone by name. */
export const heldWhileBusy: readonly string[] = [
  "deposit",
  "quiet",
  "mark",
  "lock",
  "query",
  "boom",
  "refuse",
  "forget",
  "finish",
];

/** The events that `locked` and `online` postpone. */
export const heldWhileLocked: readonly string[] = [
  "deposit",
  "mark",
  "boom",
  "refuse",
];

export function desk(options: DeskOptions): AnyStateMachine {
  const { work, isWild, isLarge, onStep, onTick } = options;
  const waits = (types: readonly string[]) =>
    Object.fromEntries(types.map((type) => [type, postpone]));
  type Step = { context: { log: number[]; taken: string[] }; event: DeskEvent };
  // The machine is built from parts, whose types XState can't infer.
  const change = (to: (step: Step) => object) => assign(to as never);
  const log = change(({ context, event }) => {
    onStep?.(event.n);
    return { log: [...context.log, event.n] };
  });
  const answered = [log, reply((({ event }: Step) => event.n) as never)];
  const take = change(({ context, event }) => ({
    taken: [...context.taken, event.file],
  }));
  const give = change(({ context, event }) => ({
    taken: context.taken.filter((file) => file !== event.file),
  }));
  const isFree = ({ context, event }: Step) =>
    !context.taken.includes(event.file!);
  const fail = change(() => {
    throw new Error("broken");
  });
  const refuse = (): never => {
    throw new Error("declined");
  };
  const tick = ({ event }: Step) => ({ type: "tick", n: event.n });
  const unlock = { target: "idle", actions: answered };
  const src = fromPromise(work);
  return createMachine({
    version: "1",
    context: {
      log: [],
      taken: [],
      rows: Array.from({ length: isLarge ? 200 : 0 }, (_, id) => ({
        id,
        text: "r".repeat(500),
      })),
    },
    initial: "idle",
    on: {
      note: { actions: answered },
      take: [{ guard: isFree, actions: [take, ...answered] }, postpone],
      give: { actions: [give, ...answered] },
      tick: { actions: ({ event }: Step) => onTick?.(event.n) },
    },
    states: {
      idle: {
        on: {
          deposit: { target: "saving", actions: answered },
          quiet: { target: "saving", actions: log },
          mark: { actions: log },
          lock: { target: "locked", actions: answered },
          query: { ...postpone, target: "connecting" },
          boom: { actions: fail },
          refuse: { target: "saving", actions: [take, reply(refuse)] },
          forget: [{ guard: () => false, actions: answered }, { actions: log }],
          finish: { target: "over", actions: answered },
        },
      },
      saving: {
        entry: onTick ? raise(tick as never, { delay: 50 }) : [],
        initial: "writing",
        states: {
          writing: { invoke: { src, onDone: "written" } },
          written: { type: "final" },
        },
        onDone: "idle",
        on: waits(isWild ? ["*"] : heldWhileBusy),
      },
      connecting: {
        invoke: { src, onDone: "online" },
        on: waits(heldWhileBusy),
      },
      online: {
        on: { ...waits(heldWhileLocked), query: { actions: answered }, unlock },
      },
      locked: { on: { ...waits(heldWhileLocked), unlock } },
      over: { type: "final" },
    },
  } as never);
}
