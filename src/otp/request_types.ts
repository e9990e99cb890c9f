/**
 * Connects a request to the logic that gets its event.
 *
 * @module
 */
import { wasIgnored } from "./microsteps.ts";
import { offerReply, typesOf } from "./requests.ts";

/** Limit of the types of one logic, since callers can make up types. */
const TYPES_MAX = 256;

export class TypesOfLogic {
  readonly #types: Set<string>;

  constructor(logic: object) {
    this.#types = typesOf(logic);
  }

  isRequest(type: string): boolean {
    return this.#types.has(type);
  }

  /** Call it after a step that has taken the `reply` of its event. */
  noteRequest(type: string): void {
    if (this.#types.size < TYPES_MAX) this.#types.add(type);
  }

  offerReply(event: object, take: () => unknown, isListed: boolean): void {
    offerReply(event, take, isListed);
  }

  hasIgnored(event: { readonly type: string }): boolean {
    return wasIgnored(event);
  }
}
