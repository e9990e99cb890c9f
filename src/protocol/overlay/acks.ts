/**
 * Decides when a node of a multicast overlay answers the digests of the group, and with which rows.
 *
 * Real gossiperl nodes answer every digest with all their members: n² packets of n rows. But a digest already announces
 * its sender to the whole group, and so does every answer. So each node waits for a random time, chosen so that about
 * one of n nodes answers first. It sends nothing if another node has answered every request meanwhile and the group has
 * received every row within the round. A node sends at most one answer per round: at most n packets of bounded size,
 * and only a few in a quiet group.
 *
 * @module
 */

export interface GroupAck<Row> {
  /** The id of the digest that this answers. */
  readonly replyId: string;
  /** The rows that fit, without our own. */
  readonly rows: readonly Row[];
}

/** Waiting time per node of the group, in ms. A packet reaches all other nodes within this time. */
const waitMsEach = 20;

/** How many rounds the group remembers a row. More than one, since rounds are not exact. */
const sentRounds = 1.5;

/** Number of candidate rows. More than fit into one packet. */
const chosenMax = 128;

/** Limit for remembered names. An overlay with more has made-up names. */
const sentMax = 65_536;

/** Requests and answers seen in the group. */
export class GroupAcks {
  readonly #roundMs: () => number;
  /** Members whose digest has no answer yet, and the id of that digest. */
  readonly #requesters = new Map<string, string>();
  /** When the group last received a row for each member, in ms. */
  readonly #sent = new Map<string, number>();
  #lastRequest = "";
  /** When the first member joined since our last wait for an answer, in ms. It missed earlier rows. */
  #newcomerAtMs: number | undefined;
  #dueAtMs: number | undefined;
  #ackedAtMs = -Infinity;
  #cursor = 0;

  /** @param roundMs Returns the time between two digests of a node. */
  constructor(roundMs: () => number) {
    this.#roundMs = roundMs;
  }

  /** When to decide whether to answer, in ms. Undefined without a request. */
  get dueAtMs(): number | undefined {
    return this.#dueAtMs;
  }

  /** The id of the latest digest, or an empty string. Lists that nobody requested use it as their `reply_id`. */
  get lastRequestId(): string {
    return this.#lastRequest;
  }

  /**
   * Records a member's digest. `nodes` is the approximate size of the group; `random`, in `[0, 1)`, determines the
   * wait.
   */
  noteRequest(
    requester: {
      readonly name: string;
      /** The id of its digest. */
      readonly id: string;
      /** Whether it just joined. */
      readonly isNew: boolean;
    },
    nodes: number,
    random: number,
    nowMs: number,
  ): void {
    this.#requesters.set(requester.name, requester.id);
    this.#lastRequest = requester.id;
    this.#noteSent(requester.name, nowMs);
    if (requester.isNew) this.#newcomerAtMs ??= nowMs;
    if (this.#dueAtMs !== undefined) return;
    const roundMs = this.#roundMs();
    const windowMs = Math.min(roundMs / 2, waitMsEach * nodes);
    const waitMs = waitMsOf(windowMs, nodes, random);
    this.#dueAtMs = Math.max(nowMs + waitMs, this.#ackedAtMs + roundMs);
  }

  /** Records another node's ack. It answers all requests except that node's own. */
  noteAnswer(by: string, alive: readonly string[], nowMs: number): void {
    const own = this.#requesters.get(by);
    this.#requesters.clear();
    if (own !== undefined) this.#requesters.set(by, own);
    // The next request starts a new wait. Otherwise all nodes whose wait ended meanwhile would answer it at once.
    else this.#dueAtMs = undefined;
    for (const name of alive) this.#noteSent(name, nowMs);
  }

  /** Forgets a member that left. */
  endOf(name: string): void {
    this.#requesters.delete(name);
    this.#sent.delete(name);
  }

  /**
   * Returns the answer that is due, or undefined if other nodes have given it. `rows` are those of the reachable nodes;
   * `fit` returns how many of the chosen rows fit into the packet.
   */
  take<Row extends { readonly name: string }>(
    rows: readonly Row[],
    fit: (chosen: readonly Row[]) => number,
    nowMs: number,
  ): GroupAck<Row> | undefined {
    const { unsent, known } = this.#choose(rows, nowMs);
    const isNeeded = this.#requesters.size > 0 || unsent.length > 0;
    const replyId = [...this.#requesters.values()].at(-1) ?? this.#lastRequest;
    this.#dueAtMs = undefined;
    this.#newcomerAtMs = undefined;
    this.#requesters.clear();
    if (!isNeeded) return undefined;
    const chosen = [...unsent, ...known].slice(0, chosenMax);
    const fitting = chosen.slice(0, fit(chosen));
    for (const { name } of fitting) this.#noteSent(name, nowMs);
    this.#cursor += fitting.length;
    this.#ackedAtMs = nowMs;
    return { replyId, rows: fitting };
  }

  /**
   * Splits the rows into those that the group has not received lately and others that can fill the packet. Starts at a
   * different row each time.
   */
  #choose<Row extends { readonly name: string }>(
    rows: readonly Row[],
    nowMs: number,
  ): { unsent: readonly Row[]; known: readonly Row[] } {
    const sentMs = sentRounds * this.#roundMs();
    // A new member missed everything sent before it joined.
    const sinceMs = Math.max(
      this.#newcomerAtMs ?? -Infinity,
      nowMs - sentMs,
    );
    const unsent: Row[] = [];
    const known: Row[] = [];
    for (let i = 0; i < rows.length && unsent.length < chosenMax; i++) {
      const row = rows[(this.#cursor + i) % rows.length]!;
      const isUnsent = (this.#sent.get(row.name) ?? -Infinity) < sinceMs;
      if (isUnsent) unsent.push(row);
      else if (known.length < chosenMax) known.push(row);
    }
    return { unsent, known };
  }

  #noteSent(name: string, nowMs: number): void {
    // Updates the entry in place. Deleting it first would make the map rehash again and again.
    this.#sent.set(name, nowMs);
    if (this.#sent.size > sentMax) {
      this.#sent.delete(this.#sent.keys().next().value!);
    }
  }
}

/**
 * Draws a wait from a window so that about one of `nodes` nodes is early: truncated exponential timers, from
 * Nonnenmacher and Biersack, "Optimal Multicast Feedback".
 */
function waitMsOf(windowMs: number, nodes: number, random: number): number {
  const steepness = Math.log(Math.max(1, nodes)) + 1;
  const drawn = Math.log1p(random * Math.expm1(steepness)) / steepness;
  return windowMs * drawn;
}
