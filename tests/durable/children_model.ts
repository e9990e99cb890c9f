/**
 * Grows and deletes trees of durable children on the nodes of `model_cluster.ts`, and creates actors from transactions.
 * Afterwards it reads all states that the store has accepted. Its rules:
 *
 * - Events from one actor to another arrive once and in order, whichever reference each was sent to.
 * - A deleted tree stays deleted, and the command leaves no descendant.
 * - A parent says so if a descendant is parked. An event that the database refuses blocks no stop.
 *
 * @module
 */
import { fromDurable, type MemoryStore } from "rookery/durable";
import {
  type AnyEventObject,
  assign,
  createMachine,
  enqueueActions,
  fromPromise,
} from "xstate";
import { createWithin, enqueue } from "../../src/durable/caller/enqueue.ts";
import { partsOf } from "../../src/durable/format/message.ts";
import { parseRecord } from "../../src/durable/format/record.ts";
import { isChildId } from "../../src/durable/format/relatives.ts";
import {
  deleteDescendants,
  deletionsOf,
  descendantsOf,
} from "../../src/durable/operate/delete.ts";
import { withStuck } from "../../src/durable/operate/stuck.ts";
import { waitingOf } from "../../src/durable/operate/waiting.ts";
import { DataRefused } from "../../src/durable/store/append_rows.ts";
import type { Append } from "../../src/ports/store.ts";
import { intercepted } from "../support/store_link.ts";
import { ModelCluster, type Mutation } from "./model_cluster.ts";
import { Ref, type TestNode } from "./world.ts";

interface Context {
  /** Unique. A child's name is that of its parent, a dot and a number. */
  readonly name: string;
  readonly boss?: unknown;
  readonly root?: unknown;
  /** The references that its children have sent of themselves, by name. */
  readonly refs: Readonly<Record<string, unknown>>;
  /** The names of the children that the machine has neither stopped nor heard the end of. */
  readonly open: readonly string[];
  /** How many events it has sent to each relative, by name. `audit` counts too. */
  readonly sent: Readonly<Record<string, number>>;
  /** What has arrived, in order: a name, and the number of an event, `done` or `error`. */
  readonly log: readonly string[];
  readonly spawned: number;
}

/** What has become of an actor, from its creation until its deletion. */
interface Life {
  readonly id: string;
  context: Context;
  status: Append["status"];
  isDeleted: boolean;
}

const roots = 2, steps = 50, depthMax = 3;
const types = [
  ...["grow", "grow", "grow", "grow", "talk", "talk", "talk"],
  ...["cut", "finish", "jam", "poison"],
];
const weathers = ["rough", "mild", "rough"] as const;
const transaction = () => Promise.resolve();

/** Returns what went wrong in the run of a seed. */
export async function childViolationsOf(
  seed: number,
  mutation: Mutation = (store) => store,
): Promise<readonly string[]> {
  return await new Run(seed, mutation).violations();
}

/** Lets a store take creations. Each transaction commits at once. */
function withTransactions(store: MemoryStore): MemoryStore {
  return Object.assign(store, { addLetterWithin: store.addLetter });
}

/** Lets a store refuse, for ever, the state of a child that has got the event `poisoned`. */
function withConstraint(store: MemoryStore): MemoryStore {
  return intercepted(store, (call, method, [batch]) => {
    const isRefused = method === "append" &&
      (batch as Append[]).some(({ state }) => state.includes('"isPoisoned"'));
    return isRefused ? Promise.reject(new DataRefused("No poison")) : call();
  }) as MemoryStore;
}

class Run {
  readonly #cluster: ModelCluster;
  readonly #wrong: string[];
  /** The actors that the model has deleted itself. */
  readonly #victims = new Set<string>();
  /** Actors that transactions have created, with the events that they must have got. */
  readonly #created = new Map<string, string[]>();
  #named = 0;
  #hasRefused = false;
  #isJamming = true;

  constructor(seed: number, mutation: Mutation) {
    this.#cluster = new ModelCluster(
      seed,
      weathers[seed % weathers.length]!,
      (store) => mutation(withConstraint(withTransactions(store))),
      () => this.#newMachine(),
      () => ({
        input: (key) => ({ name: key === "audit" ? key : `k${++this.#named}` }),
        work: { jam: { attempts: 1 } },
        deleteDoneAfterMs: 0,
      }),
    );
    this.#wrong = this.#cluster.wrong;
  }

  async violations(): Promise<readonly string[]> {
    const cluster = this.#cluster;
    for (let step = 0; step < steps; step++) {
      cluster.disturb();
      for (let left = cluster.below(3); left > 0; left--) {
        const node = cluster.anyNode();
        if (node) await this.#act(node, `${step}x${left}`);
      }
      if (cluster.happens(0.02)) {
        this.#hasRefused = true;
        cluster.constrain();
      }
      await cluster.clock.advanceAsync(cluster.below(600));
      if (step % 10 === 9) await this.#checkWaiting();
    }
    // An outbox waits for a parked recipient for ever, so the nodes can be idle only after an operator has come.
    this.#isJamming = false;
    const retrying = this.#retryParked();
    if (!await cluster.calmDown()) this.#wrong.push("the nodes are never idle");
    retrying.stop();
    cluster.crashAll();
    this.#check();
    return this.#wrong;
  }

  async #act(node: TestNode, unique: string): Promise<void> {
    const cluster = this.#cluster, { store } = cluster;
    const listed = await store.list({ type: "m", limit: 999 });
    const ids = listed.map(({ id }) => id).filter(isChildId);
    const isRoot = ids.length === 0 || cluster.happens(0.3);
    const id = isRoot
      ? `m/r${cluster.below(roots)}`
      : ids[cluster.below(ids.length)]!;
    // Callers may time out, or find their actor parked, done or gone.
    const anyhow = (call: Promise<unknown>) => void call.catch(() => {});
    if (cluster.happens(0.1)) return await this.#create(node, `t${unique}`);
    if (cluster.happens(0.1)) {
      anyhow(node.host.deleteDone(cluster.clock.wallMs()));
    }
    if (cluster.happens(0.05)) {
      // A late event, for a child that may be gone.
      const all = cluster.accepted.filter(({ id }) => isChildId(id));
      const late = all[cluster.below(all.length)]?.id;
      if (late) anyhow(node.ask(late, { type: "talk" }));
    } else if (cluster.happens(isRoot ? 0.15 : 0.05)) {
      this.#victims.add(id);
      if (cluster.happens(0.5)) await this.#deleteByCommand(id);
      else anyhow(node.delete(id));
      // They run on for a moment, and send to their root.
      for (const child of ids.slice(0, 4)) {
        anyhow(node.ask(child, { type: "talk" }));
      }
    } else if (isRoot && !listed.some((row) => row.id === id)) {
      const input = JSON.stringify({ name: `r${unique}` });
      anyhow(node.call(id, { control: "create", input }));
    } else {
      const type = types[cluster.below(types.length)]!;
      anyhow(node.ask(id, { type }));
    }
  }

  /** Before that, a transaction creates the actor although it exists. */
  async #deleteByCommand(id: string): Promise<void> {
    const cluster = this.#cluster;
    const store = intercepted(cluster.store, async (call, method, [batch]) => {
      const result = await call();
      if (method === "append" && (result as boolean[])[0]) {
        cluster.accepted.push(...batch as Append[]);
      }
      return result;
    });
    const known = await descendantsOf(store, id), row = await store.load(id);
    const context = row && contextOf(row);
    if (!context) return;
    if (!isChildId(id)) {
      await createWithin(store, id, '{"name":"void"}', transaction);
    }
    const before = await this.#names();
    const [deletion] = await deletionsOf(store, [[id, row]], "command", 1);
    if (!(await store.append([deletion!]))[0]) return;
    const { state } = deletion!;
    const { left } = await deleteDescendants(store, id, state, known, 1);
    if (left.length > 0) this.#wrong.push(`the command has failed for ${id}`);
    // What is below a child that was deleted earlier is no descendant any more. The signals of that child delete it.
    const isBelow = (name: string): boolean => {
      const parent = name.slice(0, Math.max(0, name.lastIndexOf(".")));
      return parent === context.name || before.has(parent) && isBelow(parent);
    };
    for (const name of await this.#names()) {
      if (isBelow(name)) this.#wrong.push(`the command has left ${name}`);
    }
  }

  /** The names of the actors that exist. */
  async #names(): Promise<ReadonlySet<string>> {
    const { store } = this.#cluster, names = new Set<string>();
    for (const { id } of await store.list({ type: "m", limit: 999 })) {
      const { name } = contextOf((await store.load(id))!) ?? {};
      if (name) names.add(name);
    }
    return names;
  }

  /** Each ancestor that waits for a parked child names a descendant that is stuck, and the way there. */
  async #checkWaiting(): Promise<void> {
    const { store, clock } = this.#cluster;
    const relativesOf = async (id: string) => {
      const row = await store.load(id);
      return row && parseRecord(row.state).bookkeeping;
    };
    const has = async (parent: string, child: string) =>
      (await relativesOf(parent))?.children?.some(({ id }) => id === child);
    for (let { id } of await store.list({ status: "parked", limit: 9 })) {
      for (let above; (above = (await relativesOf(id))?.parent?.id);) {
        if (!await has(above, id)) break;
        id = above;
        const row = await store.load(id),
          own = waitingOf(id, row, clock.wallMs());
        const { stuck, text } = await withStuck(own, row, {
          load: (id) => store.load(id),
          hostingOf: () => undefined,
          isHosted: () => true,
          isLate: () => false,
          descendantsMax: Infinity,
          wallMs: clock.wallMs(),
        });
        const way = [id, ...stuck?.path ?? ["nobody"]];
        const links = way.slice(1).map((child, at) => has(way[at]!, child));
        const isRight = (await Promise.all(links)).every(Boolean) &&
          text.includes(way.at(-1)!) && stuck!.for !== "retry";
        if (!isRight) this.#wrong.push(`${id} waits in silence: ${text}`);
      }
    }
  }

  /** Commits two creations and an event. The first call afterwards must find the first input. */
  async #create(node: TestNode, name: string): Promise<void> {
    const cluster = this.#cluster, { store } = cluster, id = `m/${name}`;
    for (const input of [{ name }, { name: "second" }]) {
      await createWithin(store, id, JSON.stringify(input), transaction);
    }
    const event = { type: "hear", text: "enqueued" }, log: string[] = [];
    this.#created.set(id, log);
    if (cluster.happens(0.5)) {
      await enqueue(store, id, JSON.stringify(event), { transaction });
      log.push(event.text);
    }
    if (cluster.happens(0.3)) return;
    const call = cluster.happens(0.5)
      ? node.snapshot(id)
      : node.ask(id, { type: "grow" });
    call.then((view) => {
      if ((view as { context: Context }).context.name === name) return;
      this.#wrong.push(`${id}: a call after the commit found another input`);
    }, () => {});
  }

  #retryParked(): { stop(): void } {
    const cluster = this.#cluster;
    let isOver = false;
    void (async () => {
      while (!isOver) {
        const parked = await cluster.store.list({
          status: "parked",
          limit: 99,
        });
        for (const { id } of parked) {
          cluster.anyNode()?.retry(id).catch(() => {});
        }
        await cluster.wait(3_000);
      }
    })();
    return { stop: () => isOver = true };
  }

  /** By name. */
  #lives(): Map<string, Life> {
    const lives = new Map<string, Life>(), latest = new Map<string, Life>();
    const gone = new Set<string>();
    const states = this.#cluster.accepted.toSorted((a, b) => a.seq - b.seq);
    for (const { id, state, status } of states) {
      const context = contextOf({ state });
      const life = latest.get(id);
      if (!context) {
        if (life) life.isDeleted = true;
        latest.delete(id);
        if (isChildId(id)) gone.add(id);
      } else if (life) Object.assign(life, { context, status });
      else {
        if (gone.has(id)) this.#wrong.push(`${id} came back`);
        if (lives.has(context.name)) {
          this.#wrong.push(`${context.name} started twice`);
        }
        latest.set(id, { id, context, status, isDeleted: false });
        lives.set(context.name, latest.get(id)!);
      }
    }
    return lives;
  }

  #check(): void {
    const lives = this.#lives(), wrong = this.#wrong;
    const runs = (life?: Life) =>
      life?.isDeleted === false && life.status !== "done";
    const audit = lives.get("audit");
    /** Events must arrive in order, each once, and all of them if `isWhole`. */
    const checkEvents = (
      from: Life,
      to: Life | undefined,
      isWhole: boolean,
    ) => {
      const { name, sent } = from.context, key = to?.context.name ?? "audit";
      const got = heard(to, name).filter((text) => /^\d+$/.test(text));
      if (got.some((text, at) => Number(text) !== at + 1)) {
        wrong.push(`${key} got the events ${got} from ${name}`);
      } else if (isWhole && got.length !== (sent[key] ?? 0)) {
        wrong.push(`${key} has lost events from ${name}`);
      }
    };
    for (const [name, life] of lives) {
      checkEvents(life, audit, true);
      for (const child of runs(life) ? life.context.open : []) {
        if (!runs(lives.get(child))) wrong.push(`${child} is awaited for ever`);
      }
      if (name === "void") wrong.push(`a creation has brought ${life.id} back`);
      const isStranger = (text: string) =>
        / \d+$/.test(text) && !text.startsWith(`${name}.`);
      if (
        !isChildId(life.id) && life !== audit &&
        life.context.log.some(isStranger)
      ) {
        wrong.push(`a deleted tree has reached ${name}`);
      }
      if (!isChildId(life.id)) continue;
      const root = lives.get(name?.split(".")[0]!);
      if (root && name?.split(".").length > 2) {
        checkEvents(life, root, runs(root));
      }
      // A child that was started without its input has no name.
      const parent = lives.get(name?.slice(0, name.lastIndexOf(".")));
      if (!parent) {
        wrong.push(`${life.id} is an orphan`);
        continue;
      }
      const isWanted = runs(parent) && parent.context.open.includes(name);
      if (!life.isDeleted && !isWanted) wrong.push(`${name} is an orphan`);
      const all = heard(parent, name);
      const ends = all.filter((text) => !/^\d+$/.test(text));
      if (ends.length > 1 || ends.length === 1 && all.at(-1) !== ends[0]) {
        wrong.push(`${name} has sent ${all}`);
      }
      if (ends[0] === "done" && life.status !== "done") {
        wrong.push(`${name} has an output without having finished`);
      }
      const mayFail = this.#victims.has(life.id) && life.status !== "done";
      if (ends[0] === "error" && !mayFail && !this.#hasRefused) {
        wrong.push(`${name} has reached onError without a cause`);
      }
      checkEvents(parent, life, isWanted);
      checkEvents(life, parent, isWanted || ends.length > 0);
    }
    for (const [id, log] of this.#created) {
      const life = lives.get(partsOf(id)[1]);
      if (life?.id !== id) wrong.push(`${id} lacks the input of its creation`);
      else if (log.some((text) => !life.context.log.includes(text))) {
        wrong.push(`${id} has lost the event of its transaction`);
      }
    }
  }

  #newMachine() {
    const jam = fromPromise(() =>
      this.#isJamming ? Promise.reject(new Error("jam")) : Promise.resolve()
    );
    const actions = (
      act: (given: { context: Context } & AnyEventObject) => void,
    ) => ({ actions: enqueueActions(act as never) });
    const ended = (how: string) =>
      actions(({ context, event, enqueue }) => {
        const { actorId, output = actorId } = event;
        enqueue.assign({
          open: context.open.filter((name) => name !== actorId),
          log: [...context.log, `${output} ${how}`],
        });
      });
    const talk = actions(({ context, enqueue, self }) => {
      const { name, open, boss, root, refs } = context,
        sent = { ...context.sent };
      const tell = (to: unknown, key: string) => {
        sent[key] = (sent[key] ?? 0) + 1;
        const text = `${name} ${sent[key]}`, from = Ref.to(self.id);
        enqueue.sendTo(to, { type: "hear", text, name, from });
      };
      for (const child of open) {
        for (const to of [child, refs[child] ?? child, child]) tell(to, child);
      }
      if (name.split(".").length > 2) tell(root, name.split(".")[0]!);
      if (boss) tell(boss, name.slice(0, name.lastIndexOf(".")));
      tell(Ref.to("m/audit"), "audit");
      enqueue.assign({ sent });
    });
    return createMachine({
      id: "m",
      context: ({ input }: AnyEventObject) => ({
        open: [],
        refs: {},
        sent: {},
        log: [],
        spawned: 0,
        ...input,
      }),
      output: ({ context }: AnyEventObject) => context.name,
      on: {
        grow: actions(({ context, enqueue, self }) => {
          const boss = Ref.to(self.id);
          const { name, open, spawned, root = boss } = context;
          if (name.split(".").length > depthMax) return;
          const child = `${name}.${spawned}`;
          enqueue.spawnChild("child", {
            id: child,
            input: { name: child, boss, root },
          });
          enqueue.assign({ open: [...open, child], spawned: spawned + 1 });
        }),
        talk,
        hear: actions(({ context: { log, open, refs }, event, enqueue }) => {
          enqueue.assign({ log: [...log, event.text] });
          if (!open.includes(event.name)) return;
          enqueue.assign({ refs: { ...refs, [event.name]: event.from } });
        }),
        poison: actions(({ context: { open: [child] }, enqueue }) => {
          if (!child) return;
          enqueue.sendTo(child, { type: "poisoned" });
          enqueue.raise({ type: "cut", child }, { delay: 3_000 });
        }),
        poisoned: { actions: assign({ isPoisoned: true }) },
        cut: actions(({ context: { open }, event, enqueue }) => {
          const { child = open[0] } = event;
          if (open.includes(child)) enqueue.stopChild(child);
          enqueue.assign({ open: open.filter((name) => name !== child) });
        }),
        "xstate.done.actor.*": ended("done"),
        "xstate.error.actor.*": ended("error"),
      },
      initial: "running",
      states: {
        running: { on: { jam: "jammed", finish: { target: "over", ...talk } } },
        jammed: { invoke: { src: "jam", onDone: "running" } },
        over: { type: "final" },
      },
    } as never, { actors: { jam, child: fromDurable("m") } });
  }
}

function contextOf({ state }: { state: string }): Context | undefined {
  return parseRecord(state).machine?.snapshot.context as Context | undefined;
}

/** What an actor has logged about another one. */
function heard(life: Life | undefined, name: string): string[] {
  return (life?.context.log ?? []).filter((text) => text.startsWith(`${name} `))
    .map((text) => text.slice(name.length + 1));
}
