/**
 * Appends, pipes, follows and runs steps on the nodes of `model_cluster.ts`, and checks what the guides promise.
 *
 * @module
 */
import { append, fromSteps, type LogEntry, logOf } from "rookery/durable";
import { type AnyStateMachine, assign, fromPromise, setup } from "xstate";
import { ENDLESS, STEPS_PREFIX } from "../../src/durable/format/logs.ts";
import { LogReader, Readers } from "../../src/durable/logs/reader.ts";
import {
  ModelCluster,
  type Mutation,
  type Process,
  type Weather,
} from "./model_cluster.ts";
import { type Question, RunWatch } from "./model_logs_runs.ts";
import type { TestNode } from "./world.ts";

interface Context {
  /** What the log `messages` must have. */
  readonly said: readonly string[];
  /** The run whose answer was accepted last. */
  readonly answer?: string;
  readonly shipped: readonly (readonly string[])[];
  readonly questions: readonly Question[];
}

const ROUNDS = 50, TOKENS = 6;
const ids = ["m/0", "m/1"], steps = ["a", "b", "c", "d"];
const types = ["SAY", "SAY", "SAY", "BAD", "THINK", "THINK", "SHIP", "SHIP"];
const askTypes = ["ASK", "ASK", "ASK", "ASK", "STOP", "FORK"];

/** Returns what went wrong in the run of a seed. */
export function logViolationsOf(
  seed: number,
  mutation: Mutation = (store) => store,
  weather: Weather = seed % 4 === 0 ? "mild" : "rough",
): Promise<readonly string[]> {
  return new Run(seed, mutation, weather).violations();
}

class Run {
  readonly #cluster: ModelCluster;
  /** What a reader has got that goes on at another node when its own is gone. By id and name. */
  readonly #followed = new Map<string, LogEntry<string>[]>();
  /** The outcome that a function has got from a step, by the event that started the function and the name of the step. */
  readonly #outcomes = new Map<string, string>();
  readonly #watch: RunWatch;
  #runs = 0;

  constructor(seed: number, mutation: Mutation, weather: Weather) {
    this.#cluster = new ModelCluster(
      seed,
      weather,
      mutation,
      (process) => this.#newMachine(process),
      () => ({
        work: {
          think: { attempts: 99, timeoutMs: 2_000, pauseMs: 9 },
          reply: {
            attempts: 2,
            pauseMs: 9,
            ...seed % 3 === 0 && { concurrency: 1 },
          },
        },
        logs: { reply: { pipedBy: "reply" } },
      }),
    );
    this.#watch = new RunWatch(this.#cluster);
  }

  async violations(): Promise<readonly string[]> {
    const cluster = this.#cluster;
    let readers = new Readers();
    const follow = (): void => {
      readers.close();
      readers = new Readers();
      const node = cluster.anyNode();
      if (node) this.#follow(node, readers);
    };
    for (let round = 0; round < ROUNDS; round++) {
      cluster.disturb();
      if (round % 5 === 0) follow();
      if (cluster.happens(0.02)) cluster.constrain();
      for (let left = cluster.below(3); left > 0; left--) {
        const node = cluster.anyNode(), id = ids[cluster.below(ids.length)]!;
        const type = types[cluster.below(types.length)]!;
        // Any call may time out or be ignored.
        (cluster.happens(0.03)
          ? node?.delete(id)
          : node?.ask(id, { type, id: `${round}.${left}` }))?.catch(() => {});
      }
      if (cluster.happens(0.5)) {
        const id = ids[cluster.below(ids.length)]!;
        const type = askTypes[cluster.below(askTypes.length)]!;
        cluster.anyNode()?.ask(id, { type, id: `q${round}` })
          .then(() => this.#watch.follow(id), () => {});
      }
      if (cluster.happens(0.2)) {
        this.#watch.follow(ids[cluster.below(ids.length)]!);
      }
      await cluster.clock.advanceAsync(cluster.below(600));
    }
    this.#expect(await cluster.calmDown(), "the nodes are never idle");
    follow();
    await cluster.clock.advanceAsync(1_000);
    await Promise.all([
      ...ids.map((id) =>
        cluster.anyNode()!.ask(id, { type: "SAY", id: "end" })
      ),
      cluster.clock.advanceAsync(2_000),
    ]);
    for (const id of ids) this.#watch.follow(id);
    await cluster.clock.advanceAsync(2_000);
    this.#watch.check();
    readers.close();
    cluster.crashAll();
    for (const id of ids) await this.#check(id);
    return cluster.wrong;
  }

  #expect(holds: boolean, problem: string): void {
    if (!holds) this.#cluster.wrong.push(problem);
  }

  #follow({ replica }: TestNode, readers: Readers): void {
    const parts = {
      clock: this.#cluster.clock,
      references: undefined as never,
      source: () => replica.access.logs!,
      readers,
    };
    const follow = async (id: string, name: string): Promise<void> => {
      const got = this.#followed.get(`${id} ${name}`) ?? [];
      this.#followed.set(`${id} ${name}`, got);
      const log = new LogReader<string>(id, name, parts);
      for await (const entry of log.follow({ after: got.at(-1)?.n })) {
        const before = got.at(-1);
        this.#expect(entry.n > (before?.n ?? 0), `${id}: an entry came twice`);
        got.push(entry);
        if (name === "messages") continue;
        const [run, token] = entry.value.split(":");
        this.#expect(
          entry.isFirst
            ? token === "0"
            : before?.value === `${run}:${Number(token) - 1}`,
          `${id}: a follower got a mixed answer`,
        );
      }
    };
    for (const id of ids) {
      for (const name of ["messages", "answer"]) {
        follow(id, name).catch((error) =>
          this.#expect(error.code === "stopped", `${id}: ${error}`)
        );
      }
    }
  }

  async #check(id: string): Promise<void> {
    const { store, accepted } = this.#cluster;
    const read = async (name: string): Promise<string[]> => {
      const all = { after: 0, before: ENDLESS, tail: ENDLESS, limit: 1_000 };
      const [page] = await store.readLogs([{ id, name, ...all }]);
      return page!.bodies.map((body) => JSON.parse(body));
    };
    const { said, answer, shipped }: Context =
      JSON.parse((await store.load(id))!.state).machine.snapshot.context;
    const tokens = answer === undefined
      ? []
      : Array.from({ length: TOKENS }, (_, at) => `${answer}:${at}`);
    for (
      const [name, expected] of Object.entries({
        messages: said,
        answer: tokens,
      })
    ) {
      const stored = await read(name);
      this.#expect(
        `${stored}` === `${expected}`,
        `${id}: ${name} has ${stored}`,
      );
      const got = this.#followed.get(`${id} ${name}`)!.map(({ value }) =>
        value
      );
      this.#expect(
        `${got.slice(got.length - stored.length)}` === `${stored}`,
        `${id}: a follower has missed entries of ${name}`,
      );
    }
    const outcomes = new Set(this.#outcomes.values());
    this.#expect(
      shipped.flat().every((outcome) => outcomes.has(outcome)),
      `${id}: a result of a step came from nowhere`,
    );
    const effectIds = accepted.filter((append) => append.id === id)
      .flatMap(({ state }) => JSON.parse(state).bookkeeping.steps ?? []);
    for (const effectId of new Set(effectIds)) {
      const left = await read(STEPS_PREFIX + effectId);
      this.#expect(left.length === 0, `${id}: results of steps were left`);
    }
  }

  #newMachine(process: Process): AnyStateMachine {
    const think = fromPromise<string>(async ({ self }) => {
      // The first nodes get their machines before the cluster's constructor has returned.
      const cluster = this.#cluster;
      const run = `run${++this.#runs}`;
      await logOf(self, "answer").pipe(async function* () {
        for (let at = 0; at < TOKENS; at++) {
          await cluster.wait(cluster.below(500));
          yield `${run}:${at}`;
        }
      }());
      return run;
    });
    const ship = fromSteps<string[], string>(
      async ({ input, step, signal }) => {
        const cluster = this.#cluster;
        const perform = async (name: string): Promise<string> => {
          const key = `${input} ${name}`;
          const outcome = await step(name, async () => {
            // A process that has lost the actor may not know that yet.
            const isHolder = !cluster.endedLeases.has(
              process.node.replica.lease.id,
            );
            this.#expect(
              !isHolder || !this.#outcomes.has(key),
              `${key} ran again after it had finished`,
            );
            await cluster.wait(cluster.below(1_000));
            if (cluster.happens(0.2)) throw new Error(`error${++this.#runs}`);
            return `result${++this.#runs}`;
          }).catch((error) => {
            signal.throwIfAborted();
            return error.message;
          });
          const known = this.#outcomes.get(key) ?? outcome;
          this.#expect(known === outcome, `${key} had two outcomes`);
          this.#outcomes.set(key, outcome);
          return outcome;
        };
        const first = await perform(steps[0]!);
        return [first, ...await Promise.all(steps.slice(1).map(perform))];
      },
    );
    return setup({
      types: {
        context: {} as Context,
        events: {} as { type: string; id: string },
      },
      actors: {
        think,
        ship,
        reply: fromPromise(({ self, input }) =>
          this.#watch.reply(self, input as string)
        ),
      },
      actions: {
        say: append("messages", ({ event }) => event.id),
        asked: assign({
          questions: (
            { context, event },
          ) => [...context.questions, { id: event.id }],
        }),
        ended: assign({
          questions: ({ context: { questions }, event }) => {
            const last = questions.at(-1);
            if (!last || last.end) return questions;
            const end = event.type === "STOP"
              ? "cancelled"
              : "output" in event
              ? "done"
              : "failed";
            return questions.with(-1, {
              ...last,
              end,
              ...Object(Object(event).output),
            });
          },
        }),
        note: assign({
          said: ({ context, event }) => [...context.said, event.id],
        }),
      },
    }).createMachine({
      id: "m",
      type: "parallel",
      context: { said: [], shipped: [], questions: [] },
      on: {
        SAY: { actions: ["say", "note"] },
        BAD: {
          actions: [
            "say",
            assign(() => {
              throw new Error("bad");
            }),
          ],
        },
      },
      states: {
        answer: {
          initial: "idle",
          states: {
            idle: { on: { THINK: "thinking" } },
            thinking: {
              on: { THINK: { target: "thinking", reenter: true } },
              invoke: {
                src: "think",
                onDone: {
                  target: "idle",
                  actions: assign({ answer: ({ event }) => event.output }),
                },
              },
            },
          },
        },
        reply: {
          initial: "idle",
          on: {
            ASK: { target: ".replying", actions: "asked" },
            STOP: { target: ".idle", actions: "ended" },
            FORK: { target: ".forked", actions: "asked" },
          },
          states: {
            idle: {},
            replying: {
              invoke: {
                src: "reply",
                input: ({ event }) => event.id,
                onDone: { target: "idle", actions: "ended" },
                onError: { target: "idle", actions: "ended" },
              },
            },
            // Two runs overlap. The second is the latest, and the first may fail for that reason.
            forked: {
              invoke: [
                {
                  src: "reply",
                  input: ({ event }) => `early ${event.id}`,
                  onError: {},
                },
                {
                  src: "reply",
                  input: ({ event }) => event.id,
                  onDone: { target: "idle", actions: "ended" },
                  onError: { target: "idle", actions: "ended" },
                },
              ],
            },
          },
        },
        parcel: {
          initial: "idle",
          states: {
            idle: { on: { SHIP: "shipping" } },
            shipping: {
              invoke: {
                src: "ship",
                input: ({ event }) => event.id,
                onDone: {
                  target: "idle",
                  actions: assign({
                    shipped: (
                      { context, event },
                    ) => [...context.shipped, event.output],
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
