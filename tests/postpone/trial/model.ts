/**
 * The rule for postponed events, applied to the machine of `desk.ts`. It tests every waiting event again after each step,
 * which is slow and plain.
 *
 * @module
 */
import { type DeskEvent, heldWhileBusy, heldWhileLocked } from "./desk.ts";

/** What becomes of an event. The first two are the answers of an `ask` whose event was handled. */
export type Outcome =
  | "reply"
  | "snapshot"
  | "unhandled"
  | "unanswered"
  | "declined"
  | "threw"
  | "ended"
  | "busy"
  | "withdrawn";

export interface ModelOptions {
  readonly isWild: boolean;
  readonly postponedMax: number;
  /** Whether an event that throws ends the actor. Otherwise it fails alone. */
  readonly crashes: boolean;
}

/** The next state for each state and event, besides the transitions of the root. */
const targets: Record<string, Record<string, string>> = {
  idle: {
    deposit: "saving",
    quiet: "saving",
    mark: "idle",
    forget: "idle",
    lock: "locked",
    finish: "over",
  },
  locked: { unlock: "idle" },
  online: { query: "online", unlock: "idle" },
};

export class Model {
  state = "idle";
  /** The events that were handled, in order. */
  readonly log: number[] = [];
  /** The events whose step has set the timer of `saving`. */
  readonly ticks: number[] = [];
  /** The oldest first. */
  waiting: DeskEvent[] = [];
  readonly outcomes = new Map<number, Outcome>();
  readonly #taken = new Set<string>();
  readonly #options: ModelOptions;

  constructor(options: ModelOptions) {
    this.#options = options;
  }

  get isOver(): boolean {
    return this.state === "over";
  }

  get isFull(): boolean {
    return this.waiting.length >= this.#options.postponedMax;
  }

  arrive(event: DeskEvent): void {
    if (this.#postpones(event) && this.isFull) {
      return void this.outcomes.set(event.n, "busy");
    }
    this.waiting.push(event);
    this.#release();
  }

  finishWork(): void {
    if (this.state === "saving") this.state = "idle";
    if (this.state === "connecting") this.state = "online";
    this.#release();
  }

  /** Does nothing if the event no longer waits. */
  withdraw(event: DeskEvent): void {
    if (!this.waiting.includes(event)) return;
    this.waiting = this.waiting.filter((other) => other !== event);
    this.outcomes.set(event.n, "withdrawn");
  }

  /** Whether the state postpones the event, and has no target for it. */
  #postpones({ type, file }: DeskEvent): boolean {
    const { state } = this;
    if (this.isOver) return false;
    if (state === "saving" && this.#options.isWild) return true;
    if (type === "take") return this.#taken.has(file!);
    if (state === "idle") return false;
    const isBusy = state === "saving" || state === "connecting";
    return (isBusy ? heldWhileBusy : heldWhileLocked).includes(type);
  }

  #release(): void {
    const next = () => this.waiting.find((event) => !this.#postpones(event));
    for (let event = next(); event; event = next()) {
      if (event.type === "query" && this.state === "idle") {
        // The machine goes to the target, and the event keeps its place.
        this.state = "connecting";
        continue;
      }
      this.waiting.splice(this.waiting.indexOf(event), 1);
      this.outcomes.set(event.n, this.#step(event));
    }
  }

  #step({ type, n, file }: DeskEvent): Outcome {
    if (this.isOver) return "ended";
    if (type === "boom") {
      if (this.#options.crashes) this.state = "over";
      return "threw";
    }
    if (type === "refuse") return "declined";
    if (type === "take") this.#taken.add(file!);
    else if (type === "give") this.#taken.delete(file!);
    else if (type !== "note") {
      const target = targets[this.state]?.[type];
      if (!target) return "unhandled";
      if (target === "saving") this.ticks.push(n);
      this.state = target;
    }
    this.log.push(n);
    if (type === "forget") return "unanswered";
    return type === "quiet" || type === "mark" ? "snapshot" : "reply";
  }
}
