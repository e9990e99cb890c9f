/**
 * Checks what became of the events and calls. Each function yields violations, as `rule: what happened`.
 *
 * @module
 */
import { coolingMs, tickMs } from "./bank.ts";
import type { History } from "./cluster.ts";

/** Events are processed once and in order, and an answer means that the event is stored. */
export function* checkEvents(
  { log, audit, committed, killedAtMs }: History,
): Generator<string> {
  const positions = new Map<string, number>();
  for (const { ids } of audit.accounts) {
    for (const [index, id] of ids.entries()) {
      if (positions.has(id)) yield `once: ${id} was processed again`;
      else positions.set(id, index + 1);
    }
  }

  const answers = log.answers("ask", "shared_ask");
  for (const { id, value } of answers) {
    if (positions.get(id) !== value) {
      yield `stored: ${id} was answered with ${value}, and is at ${
        positions.get(id)
      }`;
    }
  }
  for (const { id, value, account, calledAtMs } of log.answers("ask")) {
    const earlier = answers.find((other) =>
      other.account === account && other.atMs < calledAtMs - 5 &&
      Number(other.value) >= Number(value)
    );
    if (earlier) {
      yield `order: ${id} precedes ${earlier.id}, which was answered before`;
    }
  }
  const latest = new Map<string, number>();
  for (const { id, replica, account } of log.calls("ask", "send")) {
    const position = positions.get(id), pair = `${replica} ${account}`;
    if (position === undefined) continue;
    if (position < (latest.get(pair) ?? 0)) {
      yield `order: ${id} overtook an event of its sender`;
    }
    latest.set(pair, position);
  }

  for (const { id } of log.answers("enqueue")) {
    if (!positions.has(id)) yield `enqueue: ${id} is lost`;
  }
  for (const { id } of log.calls("transaction")) {
    if (positions.has(id) === committed.has(id)) continue;
    yield `enqueue: ${id} ${
      committed.has(id) ? "is lost" : "was processed without a commit"
    }`;
  }
  const reporting = new Set(
    log.events("message_dropped").map(({ replica }) => replica),
  );
  for (const { id, replica } of log.calls("send")) {
    if (
      positions.has(id) || reporting.has(replica) || killedAtMs.has(replica)
    ) continue;
    yield `send: ${id} is lost without a report`;
  }
}

/** A transfer happens completely or not at all, and is listed until it is deleted. Clocks may differ by `skewMs`. */
export function* checkTransfers(
  { log, audit }: History,
  skewMs = 0,
): Generator<string> {
  const idsOf = (entries: readonly { id: string }[]): Set<string> =>
    new Set(entries.map(({ id }) => id));
  const booked = new Set(audit.accounts.flatMap(({ ids }) => ids)),
    listed = new Set(audit.transfers);
  const created = idsOf(log.answers("create"));
  const deleting = idsOf(log.calls("delete")),
    deleted = idsOf(log.answers("delete"));
  const balances = audit.accounts.map(() => 0);

  for (const { id, account, payee, cents } of log.calls("create")) {
    const isMade = booked.has(`debit ${id}`);
    if (isMade !== booked.has(`credit ${id}`) || created.has(id) && !isMade) {
      yield `transfer: ${id} is incomplete`;
    }
    // After a `delete` that failed, the transfer may or may not exist.
    const isKnown = deleted.has(id) || !deleting.has(id);
    if (isKnown && listed.has(id) !== (isMade && !deleted.has(id))) {
      yield `list: ${id} is ${listed.has(id) ? "still listed" : "missing"}`;
    }
    if (!isMade) continue;
    balances[account!]! -= cents!;
    balances[payee!]! += cents!;
  }
  for (const [account, { cents }] of audit.accounts.entries()) {
    if (cents !== balances[account]) {
      yield `money: account ${account} has ${cents} instead of ${
        balances[account]
      }`;
    }
  }

  for (const { id, value: existed } of log.answers("create")) {
    if (existed) yield `create: the new ${id} existed`;
  }
  for (const { id, value: count } of log.answers("list")) {
    if (count !== 1) yield `list: ${id} was missing after its creation`;
  }
  for (const { id, value: ms } of log.answers("result")) {
    if (!(Number(ms) >= coolingMs - skewMs - 2)) {
      yield `timer: that of ${id} fired after ${ms} ms`;
    }
  }
  for (
    const [id, { length }] of Map.groupBy(
      log.of("action"),
      ({ transfer }) => transfer,
    )
  ) {
    if (length > 1) yield `action: that of ${id} ran ${length} times`;
  }
}

/** Subscribers see only stored states, in order. */
export function* checkSubscribers({ log, audit }: History): Generator<string> {
  for (const { replica, message } of log.of("subscription_ended")) {
    yield `subscriber: that of ${replica} ended with ${message}`;
  }
  const latest = new Map<string, number>();
  for (const { replica, account, count, last } of log.of("seen")) {
    const pair = `${replica} ${account}`;
    if (
      audit.accounts[account]!.ids[count - 1] !== last ||
      count < (latest.get(pair) ?? 0)
    ) {
      yield `subscriber: ${replica} saw a state of account ${account} that was undone`;
    }
    latest.set(pair, count);
  }
}

/** Subscribers get the last state. That needs some seconds between the last event and the stop. */
export function* checkLastStates(
  { log, audit, survivors }: History,
): Generator<string> {
  const seen = log.of("seen").filter(({ replica }) =>
    survivors.includes(replica)
  );
  for (
    const states of Map.groupBy(
      seen,
      ({ replica, account }) => `${replica} ${account}`,
    ).values()
  ) {
    const { replica, account, count } = states.at(-1)!;
    if (count !== audit.accounts[account]!.ids.length) {
      yield `subscriber: ${replica} missed the last state of account ${account}`;
    }
  }
}

/** More late events in a row than faults can explain. An overloaded machine can cause as many, without any repetition. */
const lateTicksMax = 6;

/** The schedule sends one event for each occurrence, until `stoppedAtMs`. Clocks may differ by `skewMs`. */
export function* checkSchedule(
  { log, audit: { ticks } }: History,
  stoppedAtMs: number,
  skewMs: number,
): Generator<string> {
  const occurrences = (stoppedAtMs + skewMs - log.calls("schedule")[0]!.atMs) /
    tickMs;
  if (ticks.length > occurrences + 3) {
    yield `schedule: ${ticks.length} events are too many`;
  }
  if (!(ticks.at(-1)! > stoppedAtMs - 2 * tickMs - skewMs)) {
    yield "schedule: it has stopped";
  }
  if (skewMs > 0) return;

  // Going back in time, each event gets the latest occurrence that is left. A repeated one makes all earlier ones late.
  let free = Infinity, late = 0;
  for (const atMs of ticks.toReversed()) {
    const occurrence = Math.floor(atMs / tickMs);
    late = occurrence > free ? late + 1 : 0;
    free = Math.min(occurrence, free) - 1;
    if (late === lateTicksMax) {
      yield `schedule: an occurrence after ${
        new Date(atMs).toISOString()
      } came twice, or ${lateTicksMax} events in a row were late`;
    }
  }
}
