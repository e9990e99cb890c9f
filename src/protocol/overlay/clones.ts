/**
 * Notices two members with one name. A node receives digests with its name that it hasn't sent; other nodes see a member
 * go back and forth between two endpoints.
 *
 * @module
 */
import type { Endpoint } from "../../ports/world.ts";
import { endpointText } from "../../wire/endpoint_text.ts";
import type { MemberRecord } from "./member.ts";

/** Signs that make a clone certain. Fewer can be late datagrams after a restart. */
const signsMin = 3;

/** Own digests that may still return. */
const idsMax = 64;

/** A member that stays longer at an endpoint has moved, in ms. */
const stayMsMax = 60_000;

interface Move {
  readonly from: string;
  /** The sender's session; for a program of gossiperl, the id of its digest. */
  readonly id: string | undefined;
  readonly atMs: number;
  /** Moves in a row that led back; `signsMin` once the member needs no further warning. */
  readonly returns: number;
}

export class Clones {
  /** Warnings that wait to be reported. */
  readonly warnings: string[] = [];
  readonly #moves = new WeakMap<MemberRecord, Move>();
  #ownIds: readonly string[] = [];
  #foreignDigests = 0;

  sent(id: string): void {
    this.#ownIds = [...this.#ownIds, id].slice(-idsMax);
  }

  /** Whether a digest with this node's name is from a clone. */
  isClone(name: string, id: string | undefined, from: Endpoint): boolean {
    if (id === undefined || this.#ownIds.includes(id)) return false;
    if (++this.#foreignDigests === signsMin) {
      this.#warn(name, `this node and ${textOf(from)}`);
    }
    return this.#foreignDigests >= signsMin;
  }

  /** Notes that a datagram has moved a member away from `former`. */
  moved(
    member: MemberRecord,
    former: Endpoint,
    id: string | undefined,
    atMs: number,
  ): void {
    const last = this.#moves.get(member);
    const from = textOf(former), to = textOf(member.endpoint);
    // A node that shares two networks with this one sends from both.
    if (last && last.id === id) {
      this.#moves.set(member, { ...last, returns: signsMin });
      return;
    }
    if (last?.returns === signsMin) return;
    const isBack = last?.from === to && atMs - last.atMs < stayMsMax;
    const returns = isBack ? last.returns + 1 : 0;
    this.#moves.set(member, { from, id, atMs, returns });
    if (returns === signsMin) this.#warn(member.name, `${from} and ${to}`);
  }

  #warn(name: string, who: string): void {
    this.warnings.push(
      `${who} both use the name ${name}, so each misses events. Give each member a name of its own`,
    );
  }
}

function textOf({ address, port }: Endpoint): string {
  return endpointText(address, port);
}
