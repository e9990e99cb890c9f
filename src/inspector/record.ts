/**
 * Records a program without a browser, for example in a test.
 *
 * @module
 */
import {
  type AnyRef,
  lifecycle,
  onInspection,
  pathOf,
  rootOf,
  sessionIdOf,
} from "../otp/mod.ts";
import { realClock } from "../ports/clock.ts";
import type { Clock } from "../ports/world.ts";
import { Charts } from "./chart/charts.ts";
import { Crashes } from "./watch/crashes.ts";
import { type LifecycleEntry, recordingKind } from "./watch/frame.ts";
import { entryOf, troubleOf } from "./watch/lifecycle_entry.ts";
import { Watch } from "./watch/watch.ts";

/** Options for {@linkcode record}. */
export interface RecordOptions {
  /** The clock for the recording's timestamps. Default: the real clock. In a simulation, pass the simulated clock. */
  readonly clock?: Pick<Clock, "wallMs">;
}

/** A running recording. Disposing stops it. */
export interface Recorder extends Disposable {
  /**
   * Returns the recording so far, as text. To view the recording, save the text in a file, and open the file in any
   * Rookery inspector.
   */
  text(): string;
}

/** A recording has at most two parts of this size, in characters. Older ones are dropped. */
const partCharsMax = 16_000_000;

/**
 * Records the states, events and crashes of all actors in the system of `actor`. It needs no server and sets no timers. If
 * an actor handles more than 200 events synchronously, with no `await` in between, only the last 200 are recorded.
 * A node's actors with a key run in systems of their own, so their events aren't recorded.
 *
 * @param actor An XState actor, or a node.
 * @throws {TypeError} If `actor` is neither an XState actor nor a node. A handle from `node.actor` isn't accepted.
 * @example
 * ```ts
 * import { createActor, createMachine } from "xstate";
 * import { record } from "rookery/inspector";
 *
 * const lamp = createActor(createMachine({ on: { press: {} } })).start();
 * const recorder = record(lamp);
 * lamp.send({ type: "press" });
 * const _file = recorder.text();
 * recorder[Symbol.dispose]();
 * ```
 */
export function record(
  actor: AnyRef | { readonly root: AnyRef },
  { clock = realClock }: RecordOptions = {},
): Recorder {
  const { root = actor } = Object(actor);
  if (typeof root?.system?.inspect !== "function") {
    throw new TypeError(
      "Cannot record this value. Pass a node, node.root, or an actor from createActor. The recording of a node includes the actors that it has spawned",
    );
  }
  // Tests do a lot within a millisecond, and the page needs a separate time for each step.
  let lastMs = 0;
  const wallMs = () =>
    lastMs = Math.max(lastMs + 1, Math.round(clock.wallMs()));
  return new SystemRecorder(rootOf(root), wallMs);
}

class SystemRecorder implements Recorder {
  readonly #title: string;
  readonly #rootId: string;
  readonly #wallMs: () => number;
  readonly #charts = new Charts();
  readonly #watch: Watch;
  readonly #crashes: Crashes;
  readonly #unsubscribes: readonly (() => void)[];
  /** Ids of the actors that did something since the last frame. */
  readonly #active = new Set<string>();
  readonly #entries: LifecycleEntry[] = [];
  /** Number of written steps, by path. */
  readonly #written = new Map<string, number>();
  /** Frames as JSON, each followed by a comma. A part starts with all actors. */
  #parts = { older: "", newer: "" };

  constructor(root: AnyRef, wallMs: () => number) {
    const lives = lifecycle(root);
    this.#title = pathOf(root);
    this.#rootId = sessionIdOf(root);
    this.#wallMs = wallMs;
    this.#crashes = new Crashes(lives);
    const watch = this.#watch = new Watch({
      root,
      clock: { wallMs },
      charts: this.#charts,
      troubleOf: (path) => troubleOf(lives, path),
      isProgram: () => true,
      ownPath: undefined,
    });
    watch.steps.select({ has: () => true });
    watch.countMessages(new Set([this.#rootId]));
    while (!watch.actors.isComplete) watch.actors.discover();
    this.#unsubscribes = [
      onInspection(root, ({ actorRef }) => this.#touch(actorRef)),
      lives.subscribe((event, ref) => {
        watch.handleLifecycle(event, ref);
        this.#entries.push({ ...entryOf(event), atMs: wallMs() });
        this.#touch(ref);
        // The page lists an actor from its first frame on, which must precede its steps.
        if (event.type === "started") this.#flush();
      }),
    ];
    this.#startPart();
    this.#flush();
  }

  text(): string {
    this.#flush();
    const about = JSON.stringify({
      kind: recordingKind,
      version: 1,
      title: this.#title,
      savedAtMs: this.#wallMs(),
      charts: this.#charts.all(),
    });
    const frames = (this.#parts.older + this.#parts.newer).slice(0, -1);
    return `${about.slice(0, -1)},"frames":[${frames}]}`;
  }

  [Symbol.dispose](): void {
    this.#flush();
    for (const unsubscribe of this.#unsubscribes) unsubscribe();
    this.#watch.close();
    this.#crashes.close();
  }

  #touch(ref: AnyRef): void {
    if (this.#active.size === 0) queueMicrotask(() => this.#flush());
    this.#active.add(sessionIdOf(ref));
  }

  #startPart(): void {
    this.#parts = { older: this.#parts.newer, newer: "" };
    const all = [...this.#watch.actors.allTexts()];
    this.#add(this.#wallMs(), `"all":[${all}]`);
  }

  /** Writes what has happened since the last call as frames. */
  #flush(): void {
    const { actors, steps } = this.#watch;
    const atMs = this.#wallMs();
    // Actors that have ended are removed last, so that their steps are kept.
    const changed = actors.writeRows();
    steps.flush();
    this.#watch.flushMessages();
    const messages = this.#watch.messages(this.#rootId);
    const entries = this.#entries.splice(0);
    const crashes = this.#crashes.since(
      (entries[0]?.sequence ?? Infinity) - 1,
      (logic) => this.#charts.keyOf(logic),
    ).map((crash) => {
      const entry = entries.find(({ sequence }) => sequence === crash.sequence);
      return { ...crash, atMs: entry?.atMs ?? atMs };
    });
    this.#add(
      atMs,
      `"rows":[${[...actors.texts(changed)]}]`,
      `"lifecycle":${JSON.stringify(entries)}`,
      `"crashes":${JSON.stringify(crashes)}`,
      ...messages ? [`"messages":${JSON.stringify(messages)}`] : [],
    );
    for (const id of new Set([...changed, ...this.#active])) {
      this.#addActor(id, atMs);
    }
    this.#active.clear();
    const gone = actors.removeEnded();
    if (gone.length > 0) this.#add(atMs, `"gone":${JSON.stringify(gone)}`);
    if (this.#parts.newer.length > partCharsMax) this.#startPart();
  }

  #addActor(id: string, atMs: number): void {
    const actor = this.#watch.actors.get(id);
    if (!actor) return;
    const written = this.#written.get(actor.path) ?? 0;
    const { text, missed, count } = this.#watch.steps.after(
      actor.path,
      written,
    );
    this.#written.set(actor.path, count);
    const fields = [`"steps":[${text}]`, `"missed":${missed}`];
    try {
      fields.push(`"detail":${JSON.stringify(actor.detail())}`);
    } catch {
      // Custom logic can have any state.
    }
    this.#add(atMs, ...fields);
  }

  #add(atMs: number, ...fields: readonly string[]): void {
    this.#parts.newer += `{"atMs":${atMs},${fields}},`;
  }
}
