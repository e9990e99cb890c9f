/**
 * The part of the trial in which callers give up and nodes fail at any moment, so that no model can predict the order.
 *
 * No event is handled twice or out of its sender's order, and each answer is true. No event is missing, unless it was
 * refused, reported or withdrawn, or a kill has taken a saved actor back to its last save. An event whose caller gives up
 * while it is released may be handled or withdrawn.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { DurableAskOptions, Node } from "rookery";
import type { Actor, Kind, RealDatabase } from "../cluster.ts";
import { desk } from "./desk.ts";
import { answerOf, delayMsMax, type Setting, settingOf } from "./setting.ts";

/** How long after its caller has given up an event may have its step. A timeout can be 100 ms late, and its news must travel. */
const raceMs = 100 + 10 * delayMsMax;

const patientMs = 200_000;

interface Call {
  readonly n: number;
  /** The index of its sender. */
  readonly from: number;
  /** `sent`, `stored`, or the answer of an `ask`. */
  outcome?: string;
  hasId?: boolean;
  gaveUpAtMs?: number;
  handledAtMs?: number;
}

export interface StormOptions {
  readonly database?: RealDatabase | undefined;
}

export async function playStorm(
  seed: number,
  kind: Kind,
  { database }: StormOptions = {},
): Promise<void> {
  const setting = settingOf(seed, kind, database);
  const { random, isWild, isLarge, options } = setting;
  await using cluster = setting.cluster;
  const faults = kind === "named" || random.next() < 0.25 ? 0 : 3;
  const mayKill = faults > 0 && kind !== "keyed" && random.next() < 0.7;
  const traffic = new Traffic(setting, mayKill && kind === "saved");
  const work = () => cluster.sleep(1 + random.next() * 300);
  const onStep = (n: number) => traffic.noteStep(n);
  const machine = desk({ work, isWild, isLarge, onStep });
  const callers = [await cluster.startCaller(), await cluster.startCaller()];
  let host = await cluster.startHost(machine, options);
  const writer = kind === "durable" && await cluster.start({ topologies: {} });

  traffic.start(writer ? [...callers, writer] : callers);
  await cluster.advance(faults > 0 ? 0 : 15_000);
  for (let left = faults; left > 0; left--) {
    await cluster.advance(random.next() * 3_000);
    const next = await cluster.startHost(machine, options);
    await cluster[mayKill && random.next() < 0.6 ? "kill" : "stop"](host);
    host = next;
  }
  traffic.isOver = true;
  await cluster.advance(patientMs + 20_000);

  const { value, context } = await cluster.settle(
    cluster.actorAt(callers[0]!).snapshot(),
  );
  assert.equal(value, "idle");
  traffic.checkOrder(context.log);
  traffic.checkOutcomes(context.log);
  // A fault can delay an event on its way, or lose the news of an abort.
  if (faults === 0) traffic.checkWithdrawals();
}

class Traffic {
  isOver = false;
  readonly #setting: Setting;
  /** Whether a kill may take the actor back to its last save. */
  readonly #mayForget: boolean;
  readonly #calls: Call[] = [];
  #lastEnqueue: Promise<unknown> = Promise.resolve();

  constructor(setting: Setting, mayForget: boolean) {
    this.#setting = setting;
    this.#mayForget = mayForget;
  }

  /** The first two senders use `send` and `ask`, and a third uses `enqueue`. */
  start(senders: readonly Node[]): void {
    if (this.isOver) return;
    const { cluster, random } = this.#setting;
    for (let left = random.next() * 6; left > 0; left--) {
      const from = Math.floor(random.next() * senders.length);
      const call = { n: this.#calls.length + 1, from };
      this.#calls.push(call);
      this.#make(call, cluster.actorAt(senders[from]!));
    }
    cluster.sleep(random.next() * 1_000).then(() => this.start(senders));
  }

  noteStep(n: number): void {
    this.#calls[n - 1]!.handledAtMs ??= this.#nowMs;
  }

  checkOrder(log: readonly number[]): void {
    assert.equal(new Set(log).size, log.length, "an event was handled twice");
    // If only the retry of an `ask` arrives, later events have overtaken it.
    const calls = log.map((n) => this.#calls[n - 1]!)
      .filter(({ hasId, gaveUpAtMs }) => !hasId || gaveUpAtMs === undefined);
    for (const own of Map.groupBy(calls, ({ from }) => from).values()) {
      const order = own.map(({ n }) => n);
      assert.deepEqual(order, order.toSorted((one, other) => one - other));
    }
  }

  checkOutcomes(log: readonly number[]): void {
    const { cluster, postponedMax } = this.#setting;
    const mayBeHandled = ["reply", "sent", "stored", "timeout", "aborted"];
    const mayBeMissing = [
      ...["timeout", "aborted", "busy"],
      ...postponedMax ? ["sent"] : [],
    ];
    if (this.#mayForget) {
      mayBeHandled.push("noconnection");
      mayBeMissing.push("noconnection", "reply", "sent");
    }
    let lostSends = 0;
    for (const { n, outcome, gaveUpAtMs } of this.#calls) {
      const isHandled = log.includes(n);
      const story = `${n} got ${outcome}, and was ${
        isHandled ? "handled" : "not handled"
      }`;
      assert(
        (isHandled ? mayBeHandled : mayBeMissing).includes(outcome!),
        story,
      );
      assert(outcome !== "timeout" || gaveUpAtMs !== undefined, story);
      if (outcome === "sent" && !isHandled) lostSends++;
    }
    if (this.#mayForget) return;
    const { dropped } = cluster;
    assert(
      dropped.length === lostSends,
      `${lostSends} events were lost, and these were reported: ${dropped}`,
    );
  }

  checkWithdrawals(): void {
    for (const { n, hasId, gaveUpAtMs, handledAtMs } of this.#calls) {
      if (hasId || !gaveUpAtMs || !handledAtMs) continue;
      const lateMs = handledAtMs - gaveUpAtMs;
      assert(lateMs <= raceMs, `${n} ran ${lateMs} ms after its caller left`);
    }
  }

  get #nowMs(): number {
    return this.#setting.cluster.sim.clock.nowMs();
  }

  async #make(call: Call, actor: Actor): Promise<void> {
    const { cluster, random, isLarge } = this.#setting, { n } = call;
    const padding = isLarge ? "p".repeat(300) : "";
    const event = { type: "deposit", n, padding }, choice = random.next();
    if (call.from === 2) {
      // Only an `enqueue` that waits for the one before has a place in the order.
      await (this.#lastEnqueue = this.#lastEnqueue.then(() =>
        actor.enqueue(event)
      ));
      call.outcome = "stored";
      return;
    }
    if (choice < 0.3) {
      actor.send(event);
      call.outcome = "sent";
      return;
    }
    call.hasId = cluster.kind !== "named" && !this.#mayForget &&
      random.next() < 0.3;
    const ask = (options: DurableAskOptions) =>
      answerOf(
        n,
        actor.ask(event, {
          timeoutMs: patientMs,
          ...call.hasId && { id: `id ${n}` },
          ...options,
        }),
      );
    if (choice < 0.65) return void (call.outcome = await ask({}));
    const patienceMs = Math.ceil(50 + random.next() * 2_000);
    const leavesAtMs = this.#nowMs + patienceMs, abort = new AbortController();
    if (choice < 0.8) cluster.sleep(patienceMs).then(() => abort.abort());
    call.outcome = await ask(
      choice < 0.8 ? { signal: abort.signal } : { timeoutMs: patienceMs },
    );
    if (call.outcome !== "timeout" && call.outcome !== "aborted") return;
    call.gaveUpAtMs = leavesAtMs;
    if (!call.hasId) return;
    const retried = await ask({});
    call.outcome = retried === "timeout" ? "a retry's timeout" : retried;
  }
}
