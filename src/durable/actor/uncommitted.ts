/**
 * What the steps of a loaded actor have produced beside its state, until the store has accepted them. If the steps are
 * undone, this object is discarded with its actor, so nothing is reported or counted twice.
 *
 * @module
 */
import type { StateValue } from "xstate";
import type { Receipt } from "../../ports/coordination.ts";
import type { Step } from "../../ports/store.ts";
import type { Ending } from "../../problems/detectors/operations.ts";
import { stateText } from "../../xstate/machine_nodes.ts";
import type { AnyEvent } from "../../xstate/private_types.ts";
import type { SentEvent } from "../format/message.ts";
import { type Bookkeeping, historyText } from "../format/record.ts";
import {
  type RefusedMessage,
  refusedReceipt,
  scheduleOf,
} from "../format/refused.ts";
import type { LoadedActorHost } from "./loaded_actor_host.ts";
import type { Problem } from "./turn.ts";

export class Uncommitted {
  /** Failures and warnings that no caller learns of. `takeProblems` empties the list. */
  readonly problems: Problem[] = [];
  readonly #id: string;
  readonly #host: LoadedActorHost;
  /** New entries of the history. `takeSteps` empties the list. */
  #steps: Step[] = [];
  #refused: Receipt[] | undefined;
  /** The number of refused events, including those that the store won't keep. */
  #refusals = 0;
  #endings: Ending[] | undefined;

  constructor(id: string, host: LoadedActorHost) {
    this.#id = id;
    this.#host = host;
  }

  /** The refused events that the next append keeps for an operator. */
  get refused(): readonly Receipt[] | undefined {
    return this.#refused;
  }

  /**
   * Adds a step to the history. `sent` is the form in which its event came, and `value` the state that it led to. Rookery's
   * own entries, such as failed attempts, are always whole.
   */
  addStep(
    event: AnyEvent,
    sent: SentEvent | undefined,
    value: StateValue,
    isOwnEntry: boolean = false,
  ): void {
    const { historyPayloads, references } = this.#host;
    const whole = historyPayloads || isOwnEntry
      ? historyText(event, sent, references)
      : undefined;
    const step: Step = {
      // Steps that are stored together have the same time.
      atMs: this.#steps[0]?.atMs ?? this.#host.wallMs(),
      event: whole ?? JSON.stringify({ type: event.type }),
      value: stateText(value),
    };
    const isCut = whole === undefined &&
      Object.keys(event).some((key) => key !== "type" && key !== "reply");
    this.#steps.push(isCut ? { ...step, lacksPayload: true } : step);
  }

  /** Marks the latest step as a note, whose event the machine hasn't seen. */
  markAsNote(): void {
    this.#steps.push({ ...this.#steps.pop()!, isNote: true });
  }

  takeSteps(): Step[] {
    const steps = this.#steps;
    this.#steps = [];
    return steps;
  }

  warn(text: string): void {
    this.problems.push({ type: "warning", error: `${this.#id}: ${text}` });
  }

  /** Removes the problems of the steps so far. Report them once the steps are stored. */
  takeProblems(): readonly Problem[] {
    return this.problems.splice(0);
  }

  /** Notes that an event or a piece of work has succeeded or failed. The node counts it in `accepted`. */
  count(kind: Ending[0], name: string, failure?: Ending[3]): void {
    const ending: Ending = [kind, this.#id, name, failure];
    if (this.#endings) this.#endings.push(ending);
    else this.#endings = [ending];
  }

  /** Adds a refused event to the append that is based on `seq`. Returns its receipt, or undefined if it isn't kept. */
  refuse(
    message: RefusedMessage,
    error: unknown,
    stored: Bookkeeping,
    seq: number,
  ): Receipt | undefined {
    const host = this.#host, schedule = scheduleOf(stored, message);
    const at = this.#refusals++;
    if (!host.keepsRefused || message.isOccurrence && !schedule) return;
    const place = schedule?.name ?? [seq, at] as const;
    const receipt = refusedReceipt(message, error, place, host.wallMs());
    // PostgreSQL refuses an append that has a key twice.
    const others = this.#refused?.filter(({ key }) => key !== receipt.key);
    this.#refused = [...others ?? [], receipt];
    return receipt;
  }

  /** The store has accepted the append, so the node can count its refusals and endings. */
  accepted(): void {
    if (this.#refusals > 0) this.#host.kept?.(this.#refusals);
    this.#refusals = 0;
    for (const ending of this.#endings ?? []) this.#host.ended?.(...ending);
    this.#endings = undefined;
    this.#refused = undefined;
  }
}
