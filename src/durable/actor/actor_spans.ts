/**
 * The spans of one durable actor: its steps, their append, and its work.
 *
 * For each timer and each piece of work, the state keeps the span of the step that caused it. So they find their trace on any
 * node, at any time.
 *
 * @module
 */
import {
  errorName,
  type Span,
  type SpanOptions,
  type Tracer,
} from "../../protocol/tracing.ts";
import type { Postponed } from "../../xstate/postpone/queue.ts";
import type { LoadedActor } from "./loaded_actor.ts";
import type { Item } from "./turn.ts";
import type { Run } from "../../statecharts/run.ts";
import { partsOf, typeIn } from "../format/message.ts";
import { shownName } from "./notes.ts";

/** With so many timers and pieces of work, further ones get no cause, since each step would have to compare them all. */
const PENDING_MAX = 256;

export class ActorSpans {
  readonly #tracer: Tracer;
  readonly #attributes: Readonly<Record<"type" | "key" | "node", string>>;
  readonly #runs = new WeakMap<Run, Span>();
  /** The steps that aren't stored yet, and their appends. */
  readonly #open: Span[] = [];

  constructor(tracer: Tracer, id: string, node: string) {
    const [type, key] = partsOf(id);
    this.#tracer = tracer;
    this.#attributes = { type, key, node };
  }

  /** Processes a message, or what work has sent. */
  process<Result>(actor: LoadedActor, item: Item, step: () => Result): Result {
    if (item.type === "work_event") {
      const { run, event } = item.event;
      const parent = run && this.#runs.get(run)?.trace;
      return this.#step(actor, "process", {
        parent,
        attributes: { event: event.type },
      }, step);
    }
    if (item.type !== "message" && item.type !== "inbox_event") return step();
    const { message } = item;
    const event = message.control === undefined
      ? typeIn(message.event)
      : message.control === "signal"
      ? message.signal === "event" ? typeIn(message.text) : message.signal
      : message.control === "create" && "create";
    if (event === false) return step();
    const isAsked = message.control === "create" ||
      message.control === undefined && message.isRequest;
    return this.#step(actor, "process", {
      kind: isAsked ? "SERVER" : "CONSUMER",
      parent: message.trace,
      attributes: { event },
    }, step);
  }

  /** Processes a postponed event, below the step that has postponed it. */
  release(actor: LoadedActor, waiting: Postponed, step: () => void): void {
    this.#step(actor, "process", {
      parent: waiting.trace,
      attributes: { event: waiting.event.type },
    }, step);
  }

  /** Fires a timer, or delivers the result of work again. That may be months later, so it starts a trace. */
  fire(actor: LoadedActor, key: string, name: string, step: () => void): void {
    const links = [actor.bookkeeping.causes?.[key]];
    this.#step(actor, "timer", {
      parent: undefined,
      links,
      attributes: { timer: shownName(name) },
    }, step);
  }

  /** Moves interrupted work to a new trace. */
  recover({ bookkeeping }: LoadedActor, from: string): void {
    const ids = bookkeeping.started?.map(([id]) => id) ?? [],
      causes = { ...bookkeeping.causes };
    const links = [...new Set(ids.map((id) => causes[id]))];
    const span = this.#start("recover", {
      parent: undefined,
      links,
      attributes: { from },
    });
    this.#open.push(span);
    if (span.trace === undefined) return;
    for (const id of ids) causes[id] = span.trace;
    bookkeeping.causes = causes;
  }

  /** Covers a run that is about to start. */
  work({ bookkeeping }: LoadedActor, run: Run, name: string): void {
    const work = shownName(name);
    const span = this.#tracer.start(`work ${work}`, {
      parent: bookkeeping.causes?.[run.effectId],
      attributes: { ...this.#attributes, work, effect_id: run.effectId },
    });
    this.#runs.set(run, span);
    run.observer = {
      around: (task) => this.#tracer.within(span, task),
      ended: ({ status, error }) =>
        span.end(status === "error" ? errorName(error) : undefined),
    };
  }

  /** The steps share one append, which appears in the trace of each. */
  appending(): void {
    const attributes = { steps: this.#open.length };
    this.#open.unshift(
      ...this.#open.map(({ trace }) =>
        this.#start("append", { kind: "CLIENT", parent: trace, attributes })
      ),
    );
  }

  /** Ends the steps so far. With a `failure`, they weren't stored. */
  end(failure?: string): void {
    for (const span of this.#open.splice(0)) span.end(failure);
  }

  #start(verb: string, options: SpanOptions): Span {
    const attributes = { ...this.#attributes, ...options.attributes };
    return this.#tracer.start(`${verb} ${attributes.type}`, {
      ...options,
      attributes,
    });
  }

  #step<Result>(
    actor: LoadedActor,
    verb: string,
    options: SpanOptions,
    step: () => Result,
  ): Result {
    const span = this.#start(verb, options);
    const before = new Set(actor.pending().take(PENDING_MAX));
    let result: Result;
    try {
      result = this.#tracer.within(span, step);
    } catch (error) {
      span.end(errorName(error));
      throw error;
    }
    this.#open.push(span);
    if (before.size === PENDING_MAX) return result;
    const { bookkeeping } = actor;
    let causes: Record<string, string> | undefined;
    for (const key of actor.pending()) {
      const cause = before.has(key) ? bookkeeping.causes?.[key] : span.trace;
      if (cause !== undefined) (causes ??= {})[key] = cause;
    }
    bookkeeping.causes = causes;
    return result;
  }
}
