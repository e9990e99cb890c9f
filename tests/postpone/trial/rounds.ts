/**
 * The exact part of the trial. In each round one thing happens: a caller sends a burst, work ends, a caller gives up or
 * dies, or the host is replaced. The order of the steps and each outcome must equal those of the model.
 *
 * @module
 */
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import type { DurableAskOptions, Node } from "rookery";
import type { AnyStateMachine } from "xstate";
import type { Actor, Cluster, Kind, RealDatabase } from "../cluster.ts";
import { desk, type DeskEvent } from "./desk.ts";
import { Model } from "./model.ts";
import { answerOf, pick, type Setting, settingOf } from "./setting.ts";

/** An impatient caller gives up so long after its call. By then, all steps of its round are over. */
const patienceMs = 1_500;

const roundMs = 2_500;

/** Long enough for all nodes to notice that one has died, and for another to take over its actor. */
const failoverMs = 30_000;

const forever = { timeoutMs: 36_000_000 };

/** Events that occur several times are more likely. */
const types = [
  ...["deposit", "deposit", "deposit", "quiet", "mark", "mark", "note"],
  ...["lock", "unlock", "unlock", "query", "take", "take", "take", "give"],
  ...["refuse", "forget"],
];

const files = ["a", "b", "c"];

/** Holds the number of the event that its caller sends. */
const callerContext = new AsyncLocalStorage<number>();

export async function playRounds(
  seed: number,
  kind: Kind,
  database?: RealDatabase,
): Promise<void> {
  const setting = settingOf(seed, kind, database);
  await using _cluster = setting.cluster;
  const rounds = new Rounds(setting);
  try {
    await rounds.play();
  } catch (cause) {
    throw new Error(`${(cause as Error).message}\n${rounds.story}`, { cause });
  }
}

class Rounds {
  readonly #setting: Setting;
  readonly #cluster: Cluster;
  readonly #model: Model;
  readonly #machine: AnyStateMachine;
  /** Whether the caller runs on the host, which then stays. */
  readonly #isLocal: boolean;
  #host!: Node;
  #actor!: Actor;
  #finishWork = () => {};
  #count = 0;
  readonly #story: string[] = [];

  readonly #steps: number[] = [];
  readonly #ticks = new Set<number>();
  /** The events whose step ran in the async context of a caller. */
  readonly #strangers: number[] = [];
  /** Has a key for each `ask`, whose value is undefined until it is answered. */
  readonly #answers = new Map<number, string | undefined>();
  /** The answer of each caller that gives up. */
  readonly #leavers = new Map<number, string>();
  /** The asks whose caller may have lost its answer with a node. */
  readonly #cutOff = new Set<number>();
  readonly #ids = new Map<number, string>();
  readonly #aborts = new Map<DeskEvent, AbortController>();

  constructor(setting: Setting) {
    const { cluster, random, isWild, isLarge, postponedMax } = setting;
    this.#setting = setting;
    this.#cluster = cluster;
    this.#isLocal = random.next() < 0.25;
    this.#model = new Model({
      isWild,
      postponedMax: postponedMax ?? 1_000,
      crashes: this.#crashes,
    });
    this.#machine = desk({
      isWild,
      isLarge,
      work: () => new Promise((end) => this.#finishWork = end),
      onStep: (n) => this.#noteStep(n),
      onTick: (n) => this.#ticks.add(n),
    });
  }

  /** What the trial has done, with one line for each round. */
  get story(): string {
    const { isWild, isLarge, postponedMax } = this.#setting;
    const setting = { isWild, isLarge, postponedMax, isLocal: this.#isLocal };
    return [JSON.stringify(setting), ...this.#story].join("\n");
  }

  get #crashes(): boolean {
    return ["named", "keyed"].includes(this.#cluster.kind);
  }

  async play(): Promise<void> {
    const cluster = this.#cluster, model = this.#model;
    const { host, actor } = await cluster.run(
      this.#machine,
      this.#setting.options,
    );
    this.#host = host;
    this.#actor = this.#isLocal ? cluster.actorAt(host) : actor;
    for (let left = 40; left > 0 && !model.isOver; left--) {
      await this.#round(() => this.#doAnything());
    }
    for (let left = 300; left > 0 && model.waiting.length > 0; left--) {
      await this.#round(() => this.#endTheWait());
    }
    assert.deepEqual(model.waiting, [], "the trial must end every wait");
    await cluster.advance(6_000);
    this.#checkAnswers();
    this.#checkReports();
    assert.deepEqual(this.#strangers, [], "steps in a caller's context");
    if (!model.isOver || cluster.kind === "durable") {
      assert.deepEqual((await cluster.contextOf(this.#actor)).log, model.log);
    }
  }

  async #round(act: () => void | Promise<void>): Promise<void> {
    const model = this.#model;
    this.#story.push(`${model.state} [${model.waiting.map(({ n }) => n)}]:`);
    await act();
    await this.#cluster.advance(roundMs);
    // A durable turn that fails is repeated, so its steps run twice.
    const isDurable = this.#cluster.kind === "durable";
    const steps = isDurable ? [...new Set(this.#steps)] : this.#steps;
    assert.equal(steps.join(" "), model.log.join(" "));
    if (!model.isOver) {
      assert.deepEqual([...this.#ticks], model.ticks, "a timer has waited");
    }
    for (const { n } of model.waiting) {
      if (this.#leavers.has(n) || this.#cutOff.has(n)) continue;
      assert.equal(this.#answers.get(n), undefined, `${n} should still wait`);
    }
  }

  #tell(what: string): void {
    this.#story.push(`${this.#story.pop()} ${what};`);
  }

  #noteStep(n: number): void {
    this.#steps.push(n);
    if (callerContext.getStore() !== undefined) this.#strangers.push(n);
  }

  #doAnything(): void | Promise<void> {
    const { random } = this.#setting, choice = random.next();
    if (choice < 0.42) {
      const length = 1 + Math.floor(random.next() * 5);
      return this.#burst(Array.from({ length }, () => pick(random, types)));
    }
    if (choice < 0.45) return this.#burst(["boom"]);
    if (choice < 0.46) return this.#burst(["finish"]);
    if (choice < 0.54) return this.#abortOne();
    if (choice < 0.58) return this.#askAndDie();
    if (choice < 0.92) return this.#endWork();
    return this.#replaceHost();
  }

  #endTheWait(): void {
    const { state, waiting } = this.#model;
    if (state === "saving" || state === "connecting") return this.#endWork();
    const event = state === "idle"
      ? { ...this.#newEvent("give"), file: waiting[0]!.file! }
      : this.#newEvent("unlock");
    this.#model.arrive(event);
    this.#ask(event, forever);
  }

  #endWork(): void {
    this.#tell("work ends");
    this.#finishWork();
    this.#model.finishWork();
  }

  #newEvent(type: string): DeskEvent {
    const { random, isLarge } = this.#setting;
    const hasFile = type === "take" || type === "give";
    const event = {
      type,
      n: ++this.#count,
      ...hasFile && { file: pick(random, files) },
      ...isLarge && { padding: "p".repeat(1_000) },
    };
    this.#tell(`${event.n} ${type}${hasFile ? ` ${event.file}` : ""}`);
    return event;
  }

  async #burst(types: readonly string[]): Promise<void> {
    const model = this.#model, events: DeskEvent[] = [];
    for (const type of types) {
      // A further event would start a new actor.
      if (model.isOver) break;
      // The rule doesn't say whether an event without room leads to the target of its `postpone`.
      if (type === "query" && model.isFull) continue;
      events.push(this.#newEvent(type));
      const booms = model.waiting.filter(({ type }) =>
        type === "boom" || type === "refuse"
      );
      model.arrive(events.at(-1)!);
      // A durable actor makes room only in later turns if a released event throws. Until then its limit is not exact.
      const hasThrown = booms.some(({ n }) => model.outcomes.has(n));
      const isDurable = this.#cluster.kind === "durable";
      if (hasThrown && isDurable && this.#setting.postponedMax) break;
    }
    for (const event of events) this.#sendSomehow(event);
    const leaving = events.filter(({ n }) =>
      this.#leavers.has(n) && !this.#ids.has(n)
    );
    for (const event of leaving) model.withdraw(event);
    if (leaving.length > 0 && this.#setting.random.next() < 0.15) {
      // The callers give up while the actor moves. A kill would fail those of a saved actor before that.
      await this.#cluster.advance(patienceMs - 500);
      await this.#replaceHost(this.#cluster.kind === "durable");
    }
  }

  #sendSomehow(event: DeskEvent): void {
    const { random } = this.#setting, { n } = event;
    if (random.next() < 0.3 && event.type !== "refuse") {
      this.#tell(`${n} is sent`);
      return void callerContext.run(n, () => this.#actor.send(event));
    }
    const hasId = this.#cluster.kind !== "named" && random.next() < 0.3;
    if (hasId) this.#ids.set(n, `id ${n}`), this.#tell(`${n} has an id`);
    const waits = this.#model.waiting.includes(event), choice = random.next();
    if (waits && choice < 0.25) {
      this.#tell(`${n} times out`);
      this.#leavers.set(n, "timeout");
      return this.#ask(event, { timeoutMs: patienceMs });
    }
    const abort = new AbortController();
    this.#aborts.set(event, abort);
    // A kill withdraws an ask with an id too if a saved actor might have refused it, which it can't without a timeout.
    const isKept = hasId && this.#cluster.kind === "saved";
    const time = isKept ? { timeoutMs: Infinity } : forever;
    this.#ask(event, { ...time, signal: abort.signal });
    if (waits && hasId && choice < 0.5) {
      // The repetition must not wait as a second event.
      this.#cluster.sim.clock.setTimeout(
        () => this.#ask(event, { ...forever, signal: abort.signal }),
        patienceMs / 3,
      );
    }
  }

  #ask(event: DeskEvent, options: DurableAskOptions): void {
    const { n } = event, id = this.#ids.get(n);
    const asked = callerContext.run(
      n,
      () => this.#actor.ask(event, { ...options, ...id && { id } }),
    );
    this.#answers.set(n, undefined);
    answerOf(n, asked).then((answer) => this.#answers.set(n, answer));
  }

  /** Aborts an `ask` that waits. If one with an id has lost its caller, it retries that instead. */
  #abortOne(): void {
    const model = this.#model;
    const event = pick(
      this.#setting.random,
      model.waiting.filter(({ n }) =>
        this.#answers.has(n) && !this.#cutOff.has(n)
      ),
    );
    if (!event) return;
    if (this.#leavers.delete(event.n)) {
      this.#tell(`${event.n} is retried`);
      const abort = new AbortController();
      this.#aborts.set(event, abort);
      return this.#ask(event, { ...forever, signal: abort.signal });
    }
    if (!this.#aborts.has(event)) return;
    this.#tell(`${event.n} is aborted`);
    this.#leavers.set(event.n, "aborted");
    this.#aborts.get(event)!.abort();
    if (!this.#ids.has(event.n)) model.withdraw(event);
  }

  /** A further node asks, and ends while its event waits. */
  async #askAndDie(): Promise<void> {
    const cluster = this.#cluster, model = this.#model;
    if (model.state === "idle" || model.isFull) return;
    const caller = await cluster.startCaller();
    await cluster.meet();
    const event = this.#newEvent("deposit");
    model.arrive(event);
    // A durable actor may rely on the deadline that it has stored.
    const timeoutMs = cluster.kind === "durable" ? 20_000 : forever.timeoutMs;
    answerOf(event.n, cluster.actorAt(caller).ask(event, { timeoutMs }));
    await cluster.advance(patienceMs);
    const how = pick(this.#setting.random, ["stop", "kill"] as const);
    this.#tell(`${how} of its caller`);
    await cluster[how](caller);
    model.withdraw(event);
    this.#cutOff.add(event.n);
    await cluster.advance(failoverMs);
  }

  async #replaceHost(mayKill: boolean = !this.#crashes): Promise<void> {
    const cluster = this.#cluster, { random, options } = this.#setting;
    if (this.#isLocal || cluster.kind === "named") return;
    const how = mayKill && random.next() < 0.5 ? "kill" : "stop";
    this.#tell(`${how} of the host`);
    // The callers of a saved actor fail with its node, which withdraws their asks unless those have an id.
    if (how === "kill" && cluster.kind === "saved") {
      for (const event of this.#model.waiting) {
        if (!this.#answers.has(event.n)) continue;
        this.#cutOff.add(event.n);
        if (!this.#ids.has(event.n)) this.#model.withdraw(event);
      }
    }
    const next = await cluster.start();
    await cluster.advance(100);
    cluster.host(next, this.#machine, options);
    // An actor without a store needs a node to move to.
    if (cluster.kind === "keyed") await cluster.meet();
    await cluster[how](this.#host);
    this.#host = next;
    await cluster.advance(failoverMs);
  }

  #checkAnswers(): void {
    const { outcomes } = this.#model;
    const hasCrashed = this.#crashes &&
      [...outcomes.values()].includes("threw");
    for (const [n, answer] of this.#answers) {
      const outcome = outcomes.get(n)!;
      const allowed = [this.#leavers.get(n) ?? outcome];
      if (this.#cutOff.has(n)) allowed.push("noconnection");
      // A retry gets the current snapshot.
      if (outcome === "snapshot" && this.#ids.has(n)) {
        allowed.push("later snapshot");
      }
      // The events that still waited fail with the cause of the crash.
      if (hasCrashed && outcome === "ended") allowed.push("threw");
      assert(
        allowed.includes(answer!),
        `${n} got ${answer} instead of ${allowed.join(" or ")}`,
      );
    }
  }

  /** Each lost `send` is reported. So may be an `ask` that has lost its caller, unless the caller has withdrawn it. */
  #checkReports(): void {
    let lost = 0, unattended = 0;
    for (const [n, outcome] of this.#model.outcomes) {
      const isAbandoned = this.#leavers.has(n) && outcome !== "withdrawn";
      if (isAbandoned || this.#cutOff.has(n)) unattended++;
      else if (this.#answers.has(n)) continue;
      else if (outcome === "ended" || outcome === "busy") lost++;
      else if (outcome === "threw" && !this.#crashes) lost++;
    }
    const { dropped } = this.#cluster;
    assert(
      dropped.length >= lost && dropped.length <= lost + unattended,
      `${lost} events were lost, and these were reported: ${dropped}`,
    );
  }
}
