/**
 * Runs one random program to its end. Faults interrupt it, and an operator retries it whenever it is parked or has failed.
 *
 * @module
 */
import { fromSteps, type Waiting } from "rookery/durable";
import { setup } from "xstate";
import { Cluster, type Replica } from "./cluster.ts";
import { ObservedRun, type Stage } from "./observed_run.ts";
import { Oracle } from "./oracle.ts";
import { dice, type Fault, type Plan } from "./programs.ts";

export class Trial implements Stage {
  readonly seed: number;
  readonly plan: Plan;
  readonly oracle: Oracle;
  isMended = false;
  /** The latest round in which the replica was restarted. */
  #restartedRound: number | undefined;
  /** The round that began with the retry of a function that had quit. */
  #roundAfterQuit: number | undefined;
  glitches: number;
  quitsAt: number;
  /** How many points it has passed at which a fault could come. */
  points = 0;
  readonly #cluster: Cluster;
  readonly #dice;
  readonly #runs: ObservedRun[] = [];
  /** Whether faults may come, and the one that has come and is not dealt with yet. */
  #isArmed = false;
  #fault: Fault | undefined;
  /** The number of the first run after the operator has accepted that the function quits. */
  #acceptedAt: number | undefined;
  /** How things stood when the actor was last parked. */
  #parked: {
    starts: number;
    error: string;
    mustHeal: boolean;
    hadFinal: boolean;
  } | undefined;

  constructor(seed: number, plan: Plan) {
    this.seed = seed;
    this.plan = plan;
    this.glitches = plan.glitches;
    this.quitsAt = plan.quitsAt ?? Infinity;
    this.#dice = dice(seed + 2);
    this.#cluster = new Cluster(seed, plan.latencyMs);
    this.#cluster.written = (method) => this.point(method);
    this.oracle = new Oracle(plan, this.#cluster);
  }

  /** Resolves to the properties that don't hold. */
  async violations(): Promise<readonly string[]> {
    const cluster = this.#cluster, { clock } = cluster.sim;
    await this.#start();
    // The first replica may be lost before it answers.
    this.#actor.create(1).catch(() => {});
    await clock.runUntilAsync(() => cluster.status !== "absent", 10_000);
    this.#isArmed = true;
    for (let turn = 0; turn < 60 && await this.#takeTurn(); turn++);
    this.#isArmed = false;
    await this.#checkEnd();
    for (const replica of cluster.replicas) replica.kill();
    return [...this.oracle.problems].map((each) => each.join(": "));
  }

  point(what: string) {
    const { faults } = this.plan, { oracle } = this;
    if (!this.#isArmed || this.#fault) return;
    this.points++;
    if (!faults[0] || --faults[0].after > 0) return;
    const fault = this.#fault = faults.shift()!.how, replica = this.#replica;
    oracle.log(`${fault} at ${what}`);
    if (fault === "delete") return;
    if (fault === "kill") replica.kill();
    else if (fault === "cut") replica.isCut = true;
    else this.#stop(replica);
    if (fault !== "stop" || replica.drainMs === 0) {
      replica.lostAtMs = oracle.nowMs;
    }
  }

  get #replica() {
    return this.#cluster.replicas.at(-1)!;
  }

  get #actor() {
    return this.#replica.node.actor("job", "1");
  }

  async #start() {
    const { faults, hasOnError, policy } = this.plan;
    const replica = await this.#cluster.start(
      faults[0]?.how === "abort" ? 0 : 5_000,
    );
    const job = fromSteps((given) => {
      this.#runs.push(new ObservedRun(this, replica, given));
      return this.#runs.at(-1)!.run();
    });
    const options = policy && { work: { job: policy } };
    if (!hasOnError) return void replica.node.host("job", job, options);
    const machine = setup({ actors: { job } }).createMachine({
      initial: "running",
      states: {
        running: { invoke: { src: "job", onDone: "over", onError: "over" } },
        over: { type: "final" },
      },
    });
    replica.node.host("job", machine, options);
  }

  #stop(replica: Replica) {
    const { oracle } = this, sinceMs = oracle.nowMs;
    replica.stopped = replica.node.stop().then(() =>
      oracle.expect(
        oracle.nowMs - sinceMs <= oracle.stopMsMax || oracle.hasStrayed ||
          oracle.isForced,
        "drain",
        "stop() waits in vain",
      )
    );
    this.#cluster.sim.clock.setTimeout(() => replica.isStopping = true, 1);
  }

  /** Waits for the next fault or the end of the function, and deals with it. Resolves to whether there is more to do. */
  async #takeTurn(): Promise<boolean> {
    const cluster = this.#cluster, { sim } = cluster;
    const isQuiet = () =>
      cluster.status !== "active" || this.#fault !== undefined;
    this.oracle.expect(
      await sim.clock.runUntilAsync(isQuiet, 6_000_000),
      "ends",
      "it hangs",
    );
    if (!this.#fault) {
      return ["parked", "failed"].includes(cluster.status) &&
        await this.#operate();
    }
    if (this.#fault === "delete") {
      await sim.settle(this.#actor.delete());
      return false;
    }
    if (this.#replica.stopped) await sim.settle(this.#replica.stopped);
    await this.#start();
    this.#fault = undefined;
    this.#restartedRound = this.oracle.round;
    return true;
  }

  /** Retries the parked actor. If that has changed nothing before, the operator names a step, or gives up. */
  async #operate(): Promise<boolean> {
    const { oracle } = this, { sim } = this.#cluster, before = this.#parked;
    this.#isArmed = false;
    const waiting = await sim.settle(this.#actor.waiting());
    const error = "error" in waiting ? waiting.error! : "";
    oracle.log(waiting.text);
    if (oracle.hasQuit) return await this.#answerQuit(error);
    const [, kept] = /"(.*?)" of \S+ stays failed/.exec(error) ?? [];
    if (kept) return await this.#answerKept(kept, waiting);
    const isStray = /another way/.test(error);
    const final = oracle.history.findLast((each) =>
      each.hasFailed && each.isAnswered
    );
    // A retry doesn't repeat a final failure. If its replay has left the failure open, the next retry must repeat it.
    const hasOpened = before?.hadFinal && !final;
    const isStuck = before?.starts === oracle.starts &&
      before.error === error && !hasOpened;
    if (!isStray) this.#checkSeen(waiting);
    if (!oracle.isForced) {
      oracle.expect(
        !isStray || oracle.hasStrayed,
        "ends",
        `parked without need: ${error}`,
      );
      oracle.expect(
        !isStuck || final || isStray,
        "ends",
        `retry() doesn't help: ${error}`,
      );
      if (!isStray) this.#checkHealing(isStuck && before.mustHeal);
    }
    this.#parked = {
      starts: oracle.starts,
      error,
      mustHeal: oracle.thrown?.mustHeal === true,
      hadFinal: final !== undefined,
    };
    if (
      oracle.round > 7 ||
      isStuck && (isStray || !this.plan.namesSteps || !final)
    ) return false;
    const step = isStuck ? final!.name : undefined;
    this.isMended ||= oracle.round > 0 || this.#dice.pick(true, true, false);
    return await this.#retry(step);
  }

  /** The actor is parked because its function has quit. The operator mends the function, or accepts that. */
  #answerQuit(error: string): Promise<boolean> {
    const { oracle } = this;
    oracle.expect(
      /returns without calling/.test(error) && oracle.hasOpenStep("possibly") &&
        oracle.runs !== this.#acceptedAt,
      "begun",
      `parked without need: ${error}`,
    );
    if (this.#dice.chance(0.5)) this.quitsAt = Infinity;
    else this.#acceptedAt = oracle.runs + 1;
    this.#roundAfterQuit = oracle.round + 1;
    return this.#retry();
  }

  /** The actor is parked because this step's failure applies again. The operator retries it, with or without that name. */
  async #answerKept(name: string, { step }: Waiting): Promise<boolean> {
    const { oracle } = this;
    if (!oracle.isForced) oracle.kept(name);
    oracle.expect(
      step?.name === name && step.canRetry,
      "seen",
      `${name} is not named`,
    );
    this.#parked = undefined;
    this.isMended = true;
    if (oracle.round > 5) return false;
    return await this.#retry(this.plan.namesSteps ? name : undefined);
  }

  async #retry(step?: string): Promise<boolean> {
    const { oracle } = this, { sim } = this.#cluster, { runs } = oracle;
    if (step !== undefined) {
      oracle.isForced = true;
      oracle.followed.delete(step);
    }
    oracle.round++;
    oracle.log(`retry(${step ?? ""})`);
    await sim.settle(this.#actor.retry(step === undefined ? {} : { step }));
    this.#isArmed = true;
    await sim.clock.runUntilAsync(
      () => oracle.runs > runs || this.#fault !== undefined,
      10_000,
    );
    return true;
  }

  /** Beside a branch that waits outside steps, a step may be parallel only in a replay. Then only the next retry repeats it. */
  #checkHealing(hasMissedRetry: boolean) {
    const { oracle } = this, { thrown, attempts, history } = oracle;
    if (
      !thrown?.mustHeal || !history.some(({ text }) => text === thrown.text)
    ) return;
    // A retry that lets a followed failure stay says so, unless a restart comes between that decision and the parking.
    const mayStay = this.#restartedRound === oracle.round &&
      oracle.followed.has(thrown.name);
    // A step may have used up its attempts, also in an earlier round if no retry has run it since.
    const isSpent = attempts.values().some((all) => {
      const tried = all.filter(({ round }) => round === oracle.round);
      // A function that quit has left a stored failure unthrown. The retry throws it, which is its first attempt.
      const isCarried = oracle.round === this.#roundAfterQuit &&
        all.findLast(({ round }) => round < oracle.round)?.outcome === "failed";
      return tried.length >= (isCarried ? 9 : 10) ||
        [...tried, ...all.slice(-1)].some(({ hasOwnPolicy, outcome }) =>
          hasOwnPolicy && outcome === "failed"
        );
    });
    oracle.expect(
      (!hasMissedRetry || mayStay) && (this.plan.policy || isSpent),
      "heals",
      `${thrown.text} stays`,
    );
  }

  #checkSeen({ step, steps = [], text }: Waiting) {
    const { oracle } = this, { thrown } = oracle;
    oracle.expect(
      !thrown ||
        step?.name === thrown.name && step.canRetry &&
          text.includes(`"${thrown.name}"`),
      "seen",
      `${thrown?.name} is not named`,
    );
    for (const name of oracle.finished.keys()) {
      const { status } = steps.find((each) => each.name === name) ?? {};
      oracle.expect(
        status === "done",
        "seen",
        `${name} is listed as ${status}`,
      );
    }
  }

  async #checkEnd() {
    const { oracle } = this, { sim, replicas, warnings } = this.#cluster;
    oracle.expect(
      !oracle.hasQuit || this.#fault === "delete" || this.#acceptedAt ||
        oracle.isForced || !oracle.hasOpenStep("surely"),
      "begun",
      "the function has quit after a step, and wasn't parked",
    );
    // Shows what a stopped function, or a replica without its store, still does.
    await sim.advanceAsync(replicas.some(({ isCut }) => isCut) ? 7_000 : 600);
    const isUnwound = () => !this.#runs.some((run) => run.isUnwinding);
    oracle.expect(
      await sim.clock.runUntilAsync(isUnwound, 60_000),
      "finally",
      "a stopped run stays in a block",
    );
    oracle.expect(
      oracle.isForced || oracle.hasStrayed ||
        !warnings.some((text) => /doesn't call/.test(text)),
      "order",
      "a step was skipped although the code is the same",
    );
  }
}
