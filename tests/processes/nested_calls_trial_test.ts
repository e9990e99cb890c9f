/**
 * Random programs that call `spawn`, `stop`, `restart`, `supervisor` and `host` from `context`, actions, cleanups and
 * listeners of the node's events. The rules:
 *
 * 1. A call fails only because its name is taken, its supervisor was stopped or has given up, or the new actor crashed.
 * 2. Once the node is at rest, names, groups and the tree list the same actors, and each of them runs exactly once.
 * 3. An actor runs unless the program has ended it, and an actor that was stopped doesn't run.
 * 4. No actor acknowledges an event that it didn't process, unless the answer shows that the actor has finished.
 * 5. Nothing crashes, unless the program has made it crash.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Node, type NodeEvent, startNode } from "rookery";
import { simulation } from "rookery/sim";
import { type AnyActorLogic, createMachine, fromCallback } from "xstate";
import { isFullRun, scenario } from "../support/sim_scenario.ts";

const names = ["a", "b", "c", "d", "e"], teamNames = ["red", "blue"];
const strategies = ["one_for_one", "rest_for_one", "one_for_all"] as const;
const idle = createMachine({});

/** Calls from the top level of a program, and the most nested calls that each of them causes. */
const rounds = 20, nestedCallsMax = 4;

/** Longer than any delay of a restart. */
const restMs = 70_000;

interface Team {
  readonly name: string;
  readonly handle: ReturnType<Node["supervisor"]>;
  isStopped: boolean;
}

/** One call of `spawn`. */
interface Spawn {
  readonly name: string;
  readonly team: Team | undefined;
  handle?: { stop(): unknown };
  isStopped: boolean;
  /** Whether it has finished, or is `temporary`. */
  mayHaveEnded: boolean;
  /** Starts minus cleanups. */
  running: number;
}

class Program {
  /** The calls so far, indented by their depth. */
  readonly story: string[] = [];
  readonly faults: string[] = [];
  readonly spawns: Spawn[] = [];
  readonly teams: Team[] = [];
  readonly types: string[] = [];
  readonly #node: Node;
  readonly #random: () => number;
  readonly #processed = new Set<number>();
  #depth = 0;
  #callsLeft = 0;
  #jobs = 0;

  constructor(node: Node, random: () => number) {
    this.#node = node;
    this.#random = random;
  }

  playRound(): void {
    this.#callsLeft = nestedCallsMax;
    this.#call();
  }

  endCalls(): void {
    this.#callsLeft = 0;
  }

  onEvent(event: NodeEvent): void {
    const text = JSON.stringify(event);
    const isFailure = ["actor_crashed", "listener_failed"].includes(event.type);
    // A permanent actor that finishes also counts towards its team's limit of restarts, and has no error to name.
    const isIntended = text.includes("jammed") ||
      /(red|blue) gave up: \w needed more than 3 restarts within 5000 ms"/.test(
        text,
      );
    if (isFailure && !isIntended) this.faults.push(text);
    this.#at(event.type);
  }

  /** Resolves to whether a running actor has acknowledged the job. */
  askJob(
    target: { ask(event: { type: string; id: number }): Promise<unknown> },
  ): Promise<boolean> {
    const id = ++this.#jobs;
    return target.ask({ type: "job", id }).then((snapshot) => {
      if ((snapshot as { status: string }).status === "done") return false;
      if (!this.#processed.has(id)) this.faults.push(`job ${id} wasn't done`);
      return true;
    }, () => false);
  }

  /** User code runs, and may make calls. */
  #at(moment: string): void {
    while (this.#callsLeft > 0 && this.#random() < 0.3) {
      this.#callsLeft--;
      this.#within(moment, () => this.#call());
    }
  }

  #within(label: string, run: () => unknown, codes: string[] = []): void {
    const indent = "  ".repeat(this.#depth);
    this.story.push(indent + label);
    this.#depth++;
    try {
      run();
    } catch (error) {
      const { code = "", cause } = error as { code?: string; cause?: Error };
      this.story.push(`${indent}  throws ${code}`);
      // Until its own restart, a team that has given up refuses new actors.
      const team = /^spawn (actors\/\w+)\//.exec(label)?.[1];
      const isExpected = codes.includes(code) ||
        code === "noproc" && cause?.message.startsWith(`${team} gave up`);
      if (!isExpected) this.faults.push(`${label}: ${error}`);
    }
    this.#depth--;
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random() * items.length)]!;
  }

  #call(): void {
    this.#pick([
      () => this.#spawn(undefined),
      () => this.#spawn(undefined),
      () => this.#spawn(this.#pick(this.teams.slice(-2))),
      () => this.#spawn(this.#pick(this.teams.slice(-2))),
      () => this.#stop(),
      () => this.#restart(),
      () => this.#send(),
      () => this.#send(),
      () => this.#random() < 0.7 ? this.#startTeam() : this.#stopTeam(),
      () => this.#random() < 0.2 ? this.#host() : this.#stop(),
    ])();
  }

  #spawn(team: Team | undefined): void {
    const name = this.#pick(names);
    const restart = this.#pick(
      ["permanent", "transient", "transient", "temporary"] as const,
    );
    const mayHaveEnded = restart === "temporary";
    const spawn: Spawn = {
      name,
      team,
      mayHaveEnded,
      isStopped: false,
      running: 0,
    };
    this.spawns.push(spawn);
    this.#within(`spawn ${pathOf(spawn)} ${restart}`, () => {
      const options = { groups: ["jobs"], restart },
        logic = this.#logicOf(spawn);
      spawn.handle = team
        ? team.handle.spawn(name, logic, options)
        : this.#node.spawn(name, logic, options);
    }, ["taken", "stopped", "exit"]);
  }

  #logicOf(spawn: Spawn): AnyActorLogic {
    const at = (moment: string): void => this.#at(`${moment} of ${spawn.name}`);
    const resource = fromCallback(() => {
      spawn.running++;
      at("callback");
      return () => {
        spawn.running--;
        at("cleanup");
      };
    });
    return createMachine({
      context: () => {
        at("context");
        return {};
      },
      entry: () => at("entry"),
      invoke: { src: resource },
      initial: "working",
      states: {
        working: {},
        done: { type: "final", entry: () => spawn.mayHaveEnded = true },
      },
      on: {
        job: {
          actions: [
            ({ event }) => this.#processed.add(event.id),
            () => at("job"),
          ],
        },
        jam: { actions: () => assert.fail("jammed") },
        finish: ".done",
      },
    });
  }

  #stop(): void {
    const spawn = this.#pick(this.spawns.filter((it) => it.handle).slice(-5));
    if (!spawn) return;
    spawn.isStopped = true;
    this.#within(`stop ${pathOf(spawn)}`, () => spawn.handle!.stop());
  }

  #restart(): void {
    const supervisors = ["actors", ...teamNames.map((it) => `actors/${it}`)];
    const actors = this.spawns.slice(-4).map(pathOf);
    const path = this.#pick([...supervisors, ...actors]);
    this.#within(`restart ${path}`, () => this.#node.restart(path));
  }

  #send(): void {
    const name = this.#pick(names), actor = this.#node.actor(name);
    const type = this.#pick(["job", "job", "jam", "jam", "finish"]);
    this.#within(
      `send ${type} to ${name}`,
      () => type === "job" ? this.askJob(actor) : actor.send({ type }),
    );
  }

  #startTeam(): void {
    const name = this.#pick(teamNames), strategy = this.#pick(strategies);
    this.#within(`supervisor ${name} ${strategy}`, () => {
      const handle = this.#node.supervisor(name, { strategy });
      this.teams.push({ name, handle, isStopped: false });
    }, ["taken"]);
  }

  #stopTeam(): void {
    const team = this.#pick(this.teams);
    if (!team) return;
    team.isStopped = true;
    this.#within(`stop supervisor ${team.name}`, () => team.handle.stop());
  }

  #host(): void {
    const type = `room${this.types.length}`;
    this.types.push(type);
    this.#within(
      `host ${type}`,
      () => this.#node.host(type, idle, { store: false }),
    );
  }
}

function pathOf({ name, team }: Spawn): string {
  return team ? `actors/${team.name}/${name}` : `actors/${name}`;
}

/** Checks the rules on a node that is at rest. */
async function check(node: Node, program: Program): Promise<void> {
  assert.equal(program.faults.join("\n"), "");
  for (const spawn of program.spawns) {
    const isOver = !spawn.handle || spawn.isStopped || spawn.team?.isStopped;
    const allowed = isOver ? [0] : spawn.mayHaveEnded ? [0, 1] : [1];
    const message = `${pathOf(spawn)} runs ${spawn.running} times`;
    assert.ok(allowed.includes(spawn.running), message);
  }
  const living = program.spawns.filter(({ running }) => running > 0);
  const teams = program.teams.filter(({ isStopped }) => !isStopped);
  assert.deepEqual(
    [...node.tree()].map(({ path }) => path)
      .filter((path) => /^actors(\/[a-z]+)+$/.test(path)).sort(),
    [...living.map(pathOf), ...teams.map(({ name }) => `actors/${name}`)]
      .sort(),
  );
  const { members } = node.group("jobs");
  assert.equal(members.length, living.length, "the group has other members");
  for (const member of members) {
    assert.ok(await program.askJob(member), "a member doesn't answer");
  }
  for (const name of names) {
    if (living.some((it) => it.name === name)) {
      assert.ok(await program.askJob(node.actor(name)), `${name} is missing`);
      assert.throws(() => node.spawn(name, idle), { code: "taken" });
    } else node.spawn(name, idle);
  }
  for (const type of program.types) await node.actor(type, "1").snapshot();
  assert.equal(program.faults.join("\n"), "");
}

async function play(seed: number): Promise<void> {
  const sim = simulation({ seed }), world = sim.host("10.0.0.1");
  const node = await sim.settle(startNode({ topologies: {} }, world));
  const program = new Program(node, () => world.random.next());
  node.events.subscribe((event) => program.onEvent(event));
  try {
    for (let round = 0; round < rounds; round++) {
      program.playRound();
      if (world.random.next() < 0.2) await sim.advanceAsync(2_000);
    }
    program.endCalls();
    await sim.advanceAsync(restMs);
    await sim.settle(check(node, program));
  } catch (cause) {
    throw new Error(`After these calls:\n${program.story.join("\n")}`, {
      cause,
    });
  } finally {
    await sim.settle(node.stop());
  }
}

scenario("names, groups and the tree agree after random nested calls", play, {
  known: [
    914,
    3461045021,
    664561470,
    1437983719,
    3300458833,
    2706541900,
    3077340286,
    279761707,
  ],
  count: isFullRun ? 1_000 : 400,
});
