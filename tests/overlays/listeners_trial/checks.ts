/**
 * The listeners of the trial, and the rules that they check:
 *
 * - twice: No state of a key takes an event twice, and no durable key acts on one twice. Nor does a listener that stays on
 *   its box, except for the last moments before a kill, and a client's short run between two kills and two wildcards.
 * - silent: A listener that lacks an event gets a gap before the next event of that publisher and type. The exceptions are
 *   a key whose box was killed while the key was waiting to start, and a late listener that is taken for a key's successor.
 * - lost: The listeners of a program's first tick lack nothing after a cut or a kill.
 * - stale: They get nothing that was published while the program was stopped.
 * - order: They get the events of a publisher in one order, across listeners and types. `scenes.ts` checks that for backlogs.
 * - alarm: They get no gap where they must lack nothing. Nor does any listener of a program's first run.
 * - foreign: Listeners get only the types that XState would match.
 * - deaf: In the end, each listener gets new events of all its types.
 *
 * @module
 */
import { defineOverlay, fromOverlay } from "rookery";
import { assign, createActor, createMachine, setup } from "xstate";
import type { Run } from "./run.ts";

export const types = [
  "sensor",
  "sensor.door",
  "sensor.door.open",
  "sensors",
  "alarm.on",
];
export const patterns = ["*", "sensor.*", "sensor.door.*", "alarm.*"];

/** A lane is a publisher and a type. `n` counts its events, and `serial` those of all lanes. */
export type Numbered = {
  type: string;
  lane: string;
  n: number;
  by: number;
  serial: number;
  atMs: number;
  previousAtMs: number;
};
const bus = defineOverlay<Numbered>("bus");

interface Trial {
  readonly isLossy: boolean;
  readonly varies: boolean;
  now(): number;
  must(holds: unknown, text: string): void;
}

/** For each lane, the ranges that a key has taken, and its number of gaps at the latest event. */
interface KeyState {
  lanes: Record<string, { ranges: [number, number][]; gaps: number }>;
  gaps: number;
}

/** One listener or key, across all runs. */
export class Listener {
  readonly #wanted: readonly string[];
  readonly #got = new Map<string, { run: Run; atMs: number }>();
  readonly #last = new Map<string, { n: number; gaps: number; run: Run }>();
  /** The runs in which the key has got an event. */
  readonly #keyRuns = new Set<Run>();
  #gaps = 0;
  #followsKey = false;
  /** When the key got its first event. It need not have earlier ones. */
  #firstAtMs: number | undefined;

  constructor(
    readonly trial: Trial,
    readonly name: string,
    readonly list: readonly string[],
  ) {
    const on = Object.fromEntries(
      list.map((each) => [each, { actions: () => {} }]),
    );
    const snapshot = createActor(createMachine({ on })).getSnapshot();
    this.#wanted = types.filter((type) => snapshot.can({ type }));
  }

  /** Listens with a function, or with a named machine. */
  start(
    run: Run,
    { isMachine, isWide, getsBacklog, followsKey, mayMiss }: {
      isMachine: boolean;
      isWide: boolean;
      getsBacklog: boolean;
      /** Whether it starts late, with the same types as a key that may have come and gone in this run. */
      followsKey: boolean;
      mayMiss(): boolean;
    },
  ) {
    this.#followsKey = followsKey;
    const onMissed = () => {
      if (run.hasEnded) return;
      this.#gaps++;
      this.trial.must(mayMiss(), `alarm: ${this.name} got a gap`);
    };
    const onEvent = (event: object) =>
      this.#check(event as Numbered, run, getsBacklog);
    if (!isMachine) {
      const list = isWide ? ["*"] : this.list;
      return void bus.via(run.node ?? run.client!).on(list, (event) => {
        if (!isWide || this.#wanted.includes(event.type)) onEvent(event);
      }, { onMissed });
    }
    const actors = { bus: fromOverlay(bus, [...this.list, "rookery.missed"]) };
    run.node!.spawn(
      this.name,
      setup({ actors }).createMachine({
        invoke: { src: "bus" },
        on: {
          "rookery.missed": { actions: onMissed },
          "*": { actions: ({ event }) => onEvent(event) },
        },
      }),
    );
  }

  /** The machine of a singleton with `skipOlder`. */
  machine(run: Run) {
    return setup({
      types: { context: {} as KeyState },
      actors: {
        bus: fromOverlay(bus, [...this.list, "rookery.missed"], {
          skipOlder: true,
        }),
      },
      actions: {
        check: ({ event }, state: KeyState) =>
          this.#checkKey(event as Numbered, run, state),
      },
    }).createMachine({
      context: { lanes: {}, gaps: 0 },
      invoke: { src: "bus" },
      on: {
        "rookery.missed": {
          actions: [
            assign({ gaps: ({ context }) => context.gaps + 1 }),
            () => this.#gaps++,
          ],
        },
        fail: {
          actions: assign(() => {
            throw new Error("on purpose");
          }),
        },
        "*": {
          guard: ({ event }) => "lane" in event,
          actions: [
            { type: "check", params: ({ context }) => context },
            assign(({ context, event }) => taken(context, event as Numbered)),
          ],
        },
      },
    });
  }

  mustHave({ type, lane, n }: Numbered) {
    const has = (this.#last.get(lane)?.n ?? -1) >= n;
    this.trial.must(
      has || !this.#wanted.includes(type),
      `deaf: ${this.name} lacks ${lane} ${n}`,
    );
  }

  /** Returns the earlier handling of the same event. */
  #note({ lane, n, type }: Numbered, run: Run) {
    const earlier = this.#got.get(`${lane} ${n}`);
    this.trial.must(
      this.#wanted.includes(type),
      `foreign: ${this.name} got ${type}`,
    );
    this.#got.set(`${lane} ${n}`, { run, atMs: this.trial.now() });
    return earlier;
  }

  #check(event: Numbered, run: Run, getsBacklog: boolean) {
    if (run.hasEnded) return;
    const { must, isLossy } = this.trial, { lane, n, atMs } = event;
    const earlier = this.#note(event, run), last = this.#last.get(lane);
    const text = `${this.name}, ${lane} ${n} after ${last?.n}`;
    if (earlier) {
      const wasRecent =
        earlier.run.endedAtMs - earlier.atMs < (isLossy ? 1_000 : 50);
      const mayRepeat = wasRecent && (earlier.run.wasKilled || isLossy) ||
        this.trial.varies && isBetweenKills(earlier.run, run);
      must(mayRepeat, `twice: ${text}`);
    } else this.#last.set(lane, { n, gaps: this.#gaps, run });
    if (last && n > last.n + 1) {
      const isExcused = this.#followsKey && last.run !== run;
      must(this.#gaps > last.gaps || isExcused, `silent: ${text}`);
      must(!getsBacklog || last.run.stops < run.stops, `lost: ${text}`);
    }
    if (getsBacklog && atMs > run.startedAtMs + 1_000) {
      must(event.serial >= (run.serials[event.by] ?? 0), `order: ${text}`);
      run.serials[event.by] = event.serial;
    }
    const wasStopped = atMs > run.leftAtMs + 100 && atMs < run.startedAtMs;
    must(isLossy || !wasStopped, `stale: ${text}`);
  }

  #checkKey(event: Numbered, run: Run, { lanes, gaps }: KeyState) {
    if (run.hasEnded) return;
    const { must } = this.trial, { lane, n } = event;
    const known = lanes[lane], earlier = this.#note(event, run);
    const text = `${this.name} key on ${run.ip}, ${lane} ${n}`;
    const isInState = known?.ranges.some(([from, to]) => from <= n && n <= to);
    must(!isInState && !(earlier && this.name === "durable"), `twice: ${text}`);
    this.#firstAtMs ??= this.trial.now();
    const last = this.#last.get(lane);
    // During a partition, a second copy may have got later events first.
    const isFirst = !last || n < last.n && event.previousAtMs < this.#firstAtMs;
    // A run acknowledges events for its other listeners. If it is killed before this key starts, the key never gets its gap.
    const { killedEarly } = run;
    const wasUnread = killedEarly && !this.#keyRuns.has(killedEarly) &&
      event.previousAtMs <= killedEarly.endedAtMs;
    this.#keyRuns.add(run);
    // A new state needs no gap that a lost one has had.
    const follows = known
      ? n <= known.ranges.at(-1)![1] + 1
      : isFirst || wasUnread || this.#gaps !== last?.gaps || earlier ||
        this.#got.has(`${lane} ${n - 1}`);
    must(follows || gaps > (known?.gaps ?? 0), `silent: ${text}`);
    this.#last.set(lane, { n, gaps: this.#gaps, run });
  }
}

/** Whether a client's wildcard from before its `short` run may still have collected events for the `next` one. */
function isBetweenKills(short: Run, next: Run): boolean {
  return next.client !== undefined && short.followsKill && short.wasKilled &&
    next.startedAtMs - short.startedAtMs < 20_000;
}

function taken({ lanes, gaps }: KeyState, { lane, n }: Numbered): KeyState {
  const ranges = [...lanes[lane]?.ranges ?? []];
  const from = ranges.at(-1)?.[1] === n - 1 ? ranges.pop()![0] : n;
  ranges.push([from, n]);
  return { lanes: { ...lanes, [lane]: { ranges, gaps } }, gaps };
}
