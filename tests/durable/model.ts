/**
 * Sends random events to the nodes of `model_cluster.ts`, and checks what the guide promises.
 *
 * @module
 */
import { assign, fromPromise, sendTo, setup } from "xstate";
import { reply } from "rookery";
import { effectId } from "rookery/durable";
import {
  ModelCluster,
  type Mutation,
  type Process,
  type Weather,
} from "./model_cluster.ts";
import { Ref, type TestNode, type View } from "./world.ts";

interface Context {
  readonly log: readonly string[];
  readonly armed: number;
  readonly fired: number;
  readonly early: number;
  readonly atMs: number;
  readonly asked: number;
  readonly charged: number;
}

const keys = 3, steps = 60;
const types = [
  "ADD",
  "ADD",
  "ADD",
  "GET",
  "ARM",
  "PAY",
  "PAY",
  "FORWARD",
  "BAD",
];

const weathers = ["rough", "mild", "rough", "rough"] as const;

/** Returns what went wrong in the run of a seed. */
export async function violationsOf(
  seed: number,
  mutation: Mutation = (store) => store,
  weather: Weather = weathers[seed % weathers.length]!,
): Promise<readonly string[]> {
  return await new Run(seed, mutation, weather).violations();
}

class Run {
  readonly #seed: number;
  readonly #cluster: ModelCluster;
  /** The lease under which each piece of work last started, by its id. */
  readonly #starts = new Map<string, string>();
  /** The payment for which each piece of work was started, by its id. */
  readonly #work = new Map<string, string>();
  /** Events that custom actions have seen. */
  readonly #seen: string[] = [];
  readonly #acknowledged: { id: string; key: string; type: string }[] = [];
  readonly #wrong: string[];

  constructor(seed: number, mutation: Mutation, weather: Weather) {
    this.#seed = seed;
    this.#cluster = new ModelCluster(
      seed,
      weather,
      mutation,
      (process) => this.#newMachine(process),
    );
    this.#wrong = this.#cluster.wrong;
  }

  async violations(): Promise<readonly string[]> {
    const cluster = this.#cluster;
    for (let step = 0, asked = 0; step < steps; step++) {
      cluster.disturb();
      for (let left = cluster.below(3); left > 0; left--) {
        const node = cluster.anyNode();
        if (!node) break;
        if (cluster.happens(0.04)) this.#delete(node);
        else this.#ask(node, `${this.#seed}.${++asked}`);
      }
      if (cluster.happens(0.01)) this.#fanIn(step);
      if (cluster.happens(0.02)) cluster.constrain();
      await cluster.clock.advanceAsync(cluster.below(600));
    }
    if (!await cluster.calmDown()) this.#wrong.push("the nodes are never idle");
    cluster.crashAll();
    await this.#check();
    return this.#wrong;
  }

  /** Many actors send to one at the same time. */
  #fanIn(step: number): void {
    for (let voter = 0; voter < 20; voter++) {
      const event = { type: "FORWARD", id: `${step}v${voter}` },
        key = `m/v${voter}`;
      this.#cluster.anyNode()?.ask(key, event).then(
        () => this.#acknowledged.push({ ...event, key }),
        () => {},
      );
    }
  }

  /** The work never fails, so it may start again only if the lease of its last run was revoked, or cut its drain short. */
  #started(id: string, { node }: Process): void {
    const { endedLeases, drainedLeases } = this.#cluster;
    const before = this.#starts.get(id), lease = node.replica.lease.id;
    if (endedLeases.has(lease)) {
      this.#wrong.push(`${id} started under an ended lease`);
    }
    this.#starts.set(id, lease);
    if (before === undefined) return;
    if (!endedLeases.has(before) || drainedLeases.has(before)) {
      this.#wrong.push(`${id} started again without a cause`);
    }
  }

  /** Sends a random event, and remembers it once it is acknowledged. */
  #ask(node: TestNode, id: string): void {
    const type = types[this.#cluster.below(types.length)]!;
    const key = `m/${this.#cluster.below(keys)}`;
    // Some callers repeat their request, perhaps through another node.
    const isRepeated = this.#cluster.happens(0.2);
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
    const node = this.#cluster.anyNode();
    node?.ask(key, { type, id }, id).then((answer) => {
      if (type !== "GET" || answer === `reply to ${id}`) return;
      this.#wrong.push(`${id}: another reply to the repeated request`);
    }, () => {});
  }

  /** After a deletion, nothing may be left of what was acknowledged before. */
  #delete(node: TestNode): void {
    const key = `m/${this.#cluster.below(keys)}`;
    const before = this.#acknowledged.filter((event) => event.key === key);
    node.delete(key).then(() => this.#cluster.anyNode()?.snapshot(key))
      .then((view) => {
        const left = before.filter(({ id }) => view?.context.log.includes(id));
        if (left.length > 0) this.#wrong.push(`${key} survived its deletion`);
      }, () => {});
  }

  /** Reads must show what was acknowledged before. */
  #read(key: string, id: string): void {
    this.#cluster.anyNode()?.snapshot(key).then(({ context }: View) => {
      if (context.log.includes(id) || this.#wasDeleted(key, id)) return;
      this.#wrong.push(`${id}: a later read didn't show it`);
    }, () => {});
  }

  /** Whether an actor was deleted after it had processed an event. */
  #wasDeleted(key: string, event: string): boolean {
    const states = this.#cluster.accepted.filter(({ id }) => id === key);
    const at = states.findIndex(({ state }) =>
      contextOf(state)?.log.includes(event)
    );
    return states.slice(at).some(({ status }) => status === "deleted");
  }

  async #check(): Promise<void> {
    /** What each key has processed, by deleted actors too. */
    const logs = new Map<string, readonly string[]>();
    const last = new Map<string, { seq: number; log: readonly string[] }>();
    for (const { id, seq, state, status } of this.#cluster.accepted) {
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
      const { state } = (await this.#cluster.store.load(id))!;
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
    const arrived =
      logs.get("m/0")?.filter((id) => id.endsWith("f")).map((id) =>
        id.slice(0, -1)
      ) ?? [];
    for (const [key, log] of logs) {
      const sent = log.filter((id) => arrived.includes(id));
      if (String(sent) !== String(arrived.filter((id) => sent.includes(id)))) {
        this.#wrong.push(`the messages from ${key} changed their order`);
      }
    }
  }

  #newMachine(process: Process) {
    const charge = fromPromise<void, string>(async ({ self, input }) => {
      const id = effectId(self);
      const known = this.#work.get(id) ?? input;
      if (known !== input) this.#wrong.push(`${id}: two payments had this id`);
      this.#work.set(id, input);
      this.#started(id, process);
      await this.#cluster.wait(1 + this.#cluster.below(3_000));
    });
    const nowMs = () => this.#cluster.clock.nowMs();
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
            // A stack would make the length of a state, and so the run of a seed, depend on the project's folder.
            throw Object.assign(new Error("bad"), { stack: "bad".repeat(300) });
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
