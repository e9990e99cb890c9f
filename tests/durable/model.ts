/**
 * Three nodes that crash, stall, lose messages and disagree about who is connected, on a store that loses answers. They
 * run the production code below `startNode`; a seed reproduces every run.
 *
 * @module
 */
import { assign, fromPromise, sendTo, setup } from "xstate";
import { reply } from "rookery";
import { effectId } from "rookery/durable";
import { MemoryStore } from "../../src/durable/store/memory_store.ts";
import type { Batch, Outcome } from "../../src/durable/record/message.ts";
import type { Append, DurableStore } from "../../src/ports/store.ts";
import { VirtualClock } from "../../src/sim/mod.ts";
import {
  intercepted,
  mortalClock,
  mortalStore,
  Ref,
  TestNode,
  type View,
} from "./world.ts";

/** Breaks a safety rule in the store that a node sees, to check that the model notices. */
export type Mutation = (store: MemoryStore) => DurableStore;

interface Context {
  readonly log: readonly string[];
  readonly armed: number;
  readonly fired: number;
  readonly early: number;
  readonly atMs: number;
  readonly asked: number;
  readonly charged: number;
}

const names = ["a", "b", "c"], keys = 3, steps = 60;
const types = ["ADD", "ADD", "ADD", "GET", "ARM", "PAY", "FORWARD", "BAD"];

/** A random number generator from a seed (mulberry32). */
function randomFrom(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** Returns what went wrong in the run of a seed. */
export async function violationsOf(
  seed: number,
  mutation: Mutation = (store) => store,
): Promise<readonly string[]> {
  return await new Run(seed, mutation).violations();
}

class Run {
  readonly #seed: number;
  readonly #mutation: Mutation;
  readonly #random: () => number;
  readonly #clock = new VirtualClock();
  readonly #store = new MemoryStore();
  readonly #accepted: Append[] = [];
  readonly #nodes = new Map<string, { node: TestNode; crash: () => void }>();
  /** The nodes that each node believes to be connected. */
  readonly #views = new Map<string, readonly string[]>();
  /** The payment for which each piece of work was started, by its id. */
  readonly #work = new Map<string, string>();
  /** Events that custom actions have seen. */
  readonly #seen: string[] = [];
  readonly #acknowledged: { id: string; key: string; type: string }[] = [];
  readonly #wrong: string[] = [];
  readonly #machine;
  /** Whether nothing fails any more. */
  #isCalm = false;
  #started = 0;

  constructor(seed: number, mutation: Mutation) {
    this.#seed = seed;
    this.#mutation = mutation;
    this.#random = randomFrom(seed);
    this.#machine = this.#newMachine();
  }

  async violations(): Promise<readonly string[]> {
    for (const name of names) this.#start(name);
    for (let step = 0, asked = 0; step < steps; step++) {
      this.#disturb();
      const up = [...this.#nodes.values()];
      for (let left = this.#below(3); left > 0 && up.length > 0; left--) {
        const { node } = up[this.#below(up.length)]!;
        if (this.#fails(0.04)) this.#delete(node);
        else this.#ask(node, `${this.#seed}.${++asked}`);
      }
      await this.#clock.advanceAsync(this.#below(600));
    }
    this.#isCalm = true;
    for (const { crash } of this.#nodes.values()) crash();
    for (const name of names) this.#start(name);
    await this.#clock.advanceAsync(40_000);
    await this.#check();
    for (const { crash } of this.#nodes.values()) crash();
    return this.#wrong;
  }

  #below(limit: number): number {
    return Math.floor(this.#random() * limit);
  }

  #fails(probability: number): boolean {
    return !this.#isCalm && this.#random() < probability;
  }

  #wait(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#clock.setTimeout(resolve, ms);
    });
  }

  #delay(): Promise<void> {
    if (this.#isCalm) return this.#wait(1);
    return this.#wait(this.#fails(0.03) ? this.#below(8_000) : this.#below(20));
  }

  #disturb(): void {
    for (const name of names) {
      if (!this.#fails(0.1)) continue;
      const view = names.filter((other) => other === name || !this.#fails(0.3));
      this.#views.set(name, view);
    }
    if (!this.#fails(0.08)) return;
    const name = names[this.#below(names.length)]!;
    const found = this.#nodes.get(name);
    if (!found) return;
    this.#nodes.delete(name);
    if (this.#fails(0.3)) {
      void found.node.replica.drain().then(() => found.node.replica.close());
    } else found.crash();
    this.#clock.setTimeout(() => {
      found.crash();
      if (!this.#nodes.has(name)) this.#start(name);
    }, 500 + this.#below(3_000));
  }

  #start(name: string): void {
    let isUp = true;
    const node = new TestNode({
      name,
      clock: mortalClock(this.#clock, () => isUp),
      store: mortalStore(this.#flakyStore(), () => isUp),
      machines: [this.#machine],
      process: `${name}${++this.#started}`,
      peers: () =>
        (this.#isCalm ? names : this.#views.get(name) ?? []).flatMap((other) =>
          this.#nodes.get(other)?.node ?? []
        ),
      deliver: (to, batch) => this.#deliver(to.name[0]!, batch),
    });
    this.#nodes.set(name, { node, crash: () => isUp = false });
  }

  async #deliver(to: string, batch: Batch): Promise<readonly Outcome[]> {
    await this.#delay();
    if (this.#fails(0.05)) throw new Error("The request was lost");
    const found = this.#nodes.get(to);
    if (!found) throw new Error("The node is down");
    const outcomes = await found.node.host.receive(batch);
    if (this.#fails(0.05)) throw new Error("The answer was lost");
    return outcomes;
  }

  #flakyStore(): DurableStore {
    const store = this.#mutation(this.#store);
    return intercepted(store, async (call, method, [batch]) => {
      await this.#delay();
      if (this.#fails(0.02)) throw new Error("Not stored");
      const result = await call();
      if (method === "append") {
        this.#accepted.push(
          ...(batch as Append[]).filter((_entry, at) =>
            (result as boolean[])[at]
          ),
        );
        await this.#delay();
      }
      if (this.#fails(0.02)) throw new Error("Stored, but the answer was lost");
      return result;
    });
  }

  /** Sends a random event, and remembers it once it is acknowledged. */
  #ask(node: TestNode, id: string): void {
    const type = types[this.#below(types.length)]!;
    const key = `m/${this.#below(keys)}`;
    // Some callers repeat their request, perhaps through another node.
    const isRepeated = this.#fails(0.2);
    const request = () =>
      node.ask(key, { type, id }, isRepeated ? id : undefined);
    const asked = request();
    asked.then((answer) => {
      if (type === "BAD") this.#wrong.push(`${id}: a refused event succeeded`);
      else if (type === "GET" && answer !== `reply to ${id}`) {
        this.#wrong.push(`${id}: wrong reply ${JSON.stringify(answer)}`);
      } else this.#acknowledged.push({ id, key, type });
      if (isRepeated && type !== "BAD") this.#repeat(key, type, id);
      if (type === "ADD") this.#read(key, id);
    }, () => {});
  }

  /** Repeats a request with its id. The model's final check finds a second effect. */
  #repeat(key: string, type: string, id: string): void {
    const node = this.#anyNode();
    node?.ask(key, { type, id }, id).then((answer) => {
      if (type !== "GET" || answer === `reply to ${id}`) return;
      this.#wrong.push(`${id}: another reply to the repeated request`);
    }, () => {});
  }

  /** After a deletion, nothing may be left of what was acknowledged before. */
  #delete(node: TestNode): void {
    const key = `m/${this.#below(keys)}`;
    const before = this.#acknowledged.filter((event) => event.key === key);
    node.delete(key).then(() => this.#anyNode()?.snapshot(key))
      .then((view) => {
        const left = before.filter(({ id }) => view?.context.log.includes(id));
        if (left.length > 0) this.#wrong.push(`${key} survived its deletion`);
      }, () => {});
  }

  /** Reads must show what was acknowledged before. */
  #read(key: string, id: string): void {
    this.#anyNode()?.snapshot(key).then(({ context }: View) => {
      if (context.log.includes(id) || this.#wasDeleted(key, id)) return;
      this.#wrong.push(`${id}: a later read didn't show it`);
    }, () => {});
  }

  /** Whether an actor was deleted after it had processed an event. */
  #wasDeleted(key: string, event: string): boolean {
    const states = this.#accepted.filter(({ id }) => id === key);
    const at = states.findIndex(({ state }) =>
      contextOf(state)?.log.includes(event)
    );
    return states.slice(at).some(({ status }) => status === "deleted");
  }

  #anyNode(): TestNode | undefined {
    return [...this.#nodes.values()][this.#below(this.#nodes.size)]?.node;
  }

  async #check(): Promise<void> {
    /** What each key has processed, by deleted actors too. */
    const logs = new Map<string, readonly string[]>();
    const last = new Map<string, { seq: number; log: readonly string[] }>();
    for (const { id, seq, state, status } of this.#accepted) {
      const before = last.get(id) ?? { seq: 0, log: [] };
      const log = contextOf(state)?.log ?? [];
      const follows = seq === before.seq && (status === "deleted" ||
        before.log.every((event, at) => log[at] === event));
      if (!follows) this.#wrong.push(`${id}: state ${seq} follows another one`);
      logs.set(id, [
        ...logs.get(id) ?? [],
        ...log.slice(before.log.length),
      ]);
      last.set(id, { seq: seq + 1, log });
    }
    const all = new Set([...logs.values()].flat());
    for (const [id, log] of logs) {
      const { state } = (await this.#store.load(id))!;
      if (new Set(log).size !== log.length) {
        this.#wrong.push(`${id}: processed an event twice`);
      }
      const context = contextOf(state);
      if (!context) continue;
      const { armed, fired, early, asked, charged } = context;
      const problems = [
        armed !== fired && `${armed} timers set, ${fired} fired`,
        early > 0 && "a timer fired early",
        asked !== charged && `${asked} promises started, ${charged} finished`,
      ].filter((problem) => problem !== false);
      this.#wrong.push(...problems.map((problem) => `${id}: ${problem}`));
    }
    if (new Set(this.#work.values()).size !== this.#work.size) {
      this.#wrong.push("a payment had two ids");
    }
    for (const { id, key, type } of this.#acknowledged) {
      if (type === "ARM" || type === "PAY") continue;
      if (!logs.get(key)?.includes(id)) this.#wrong.push(`${id} was lost`);
      if (type === "FORWARD" && !logs.get("m/0")?.includes(`${id}f`)) {
        this.#wrong.push(`the message from ${id} was lost`);
      }
    }
    for (const id of this.#seen) {
      if (!all.has(id)) {
        this.#wrong.push(`an action ran for ${id}, which isn't stored`);
      }
    }
    for (const [name, { node }] of this.#nodes) {
      if (node.host.loaded.length > 0) {
        this.#wrong.push(`${name} is never idle`);
      }
    }
  }

  #newMachine() {
    const charge = fromPromise<void, string>(async ({ self, input }) => {
      const id = effectId(self);
      const known = this.#work.get(id) ?? input;
      if (known !== input) this.#wrong.push(`${id}: two payments had this id`);
      this.#work.set(id, input);
      await this.#wait(1 + this.#below(1_500));
    });
    const nowMs = () => this.#clock.nowMs();
    return setup({
      types: {
        context: {} as Context,
        events: {} as { type: string; id: string },
      },
      actors: { charge },
      actions: {
        note: assign({
          log: ({ context, event }) => [...context.log, event.id],
        }),
        see: ({ event }) => void this.#seen.push(event.id),
      },
    }).createMachine({
      id: "m",
      type: "parallel",
      context: {
        log: [],
        armed: 0,
        fired: 0,
        early: 0,
        atMs: 0,
        asked: 0,
        charged: 0,
      },
      on: {
        ADD: { actions: ["note", "see"] },
        GET: {
          actions: [
            "note",
            reply(({ event }) => `reply to ${event.id}` as never),
          ],
        },
        BAD: {
          actions: assign(() => {
            throw new Error("bad");
          }),
        },
        FORWARD: {
          actions: [
            "note",
            sendTo(Ref.to("m/0"), ({ event }) => ({
              type: "ADD",
              id: `${event.id}f`,
            })),
          ],
        },
      },
      states: {
        timer: {
          initial: "off",
          states: {
            off: { on: { ARM: "on" } },
            on: {
              entry: assign(({ context }) => ({
                armed: context.armed + 1,
                atMs: nowMs(),
              })),
              after: {
                3000: {
                  target: "off",
                  actions: assign(({ context }) => ({
                    fired: context.fired + 1,
                    early: context.early +
                      Number(nowMs() - context.atMs < 3000),
                  })),
                },
              },
            },
          },
        },
        card: {
          initial: "idle",
          states: {
            idle: { on: { PAY: "paying" } },
            paying: {
              entry: assign({ asked: ({ context }) => context.asked + 1 }),
              invoke: {
                src: "charge",
                input: ({ event }) => event.id,
                onDone: {
                  target: "idle",
                  actions: assign({
                    charged: ({ context }) => context.charged + 1,
                  }),
                },
              },
            },
          },
        },
      },
    });
  }
}

/** Returns undefined for a deleted actor. */
function contextOf(state: string): Context | undefined {
  return JSON.parse(state).machine?.snapshot.context;
}
