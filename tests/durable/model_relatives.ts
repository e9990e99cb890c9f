/**
 * Parents and children on the nodes of `model_cluster.ts`, while the store loses the latest writes of only one node. The others
 * have lost nothing themselves, but hold its signals and its confirmations. In the end each parent has the events and the
 * result of each child as that child has stored them, and no child lacks its parent.
 *
 * @module
 */
import { fromDurable } from "rookery/durable";
import {
  type AnyEventObject,
  assign,
  createMachine,
  enqueueActions,
  fromPromise,
} from "xstate";
import { parseRecord } from "../../src/durable/format/record.ts";
import type { Append } from "../../src/ports/store.ts";
import { ModelCluster } from "./model_cluster.ts";
import { Ref } from "./world.ts";

interface Context {
  readonly name?: string;
  /** Of a parent: the names of its children, and what they have sent. Of a child: what it has sent. */
  readonly children: readonly string[];
  readonly log: readonly string[];
}

const keys = 3, steps = 40;

/** Returns what went wrong in the run of a seed. */
export async function relativeViolationsOf(
  seed: number,
): Promise<readonly string[]> {
  let runs = 0;
  const cluster: ModelCluster = new ModelCluster(
    seed,
    seed % 2 === 0 ? "mild" : "rough",
    (_, past) => past!.connection(),
    // Work that runs again has another result, which tells the two pasts apart.
    () => familyOf(() => cluster.wait(cluster.below(300)).then(() => ++runs)),
  );
  const { past } = cluster, wrong: string[] = [];
  cluster.onCall = (method, [batch]) => {
    const isStep = method === "append" && (batch as Append[]).length > 0;
    if (!isStep || !cluster.happens(0.06)) return;
    // Meanwhile, the signals of this step leave, or it is confirmed.
    void cluster.wait(cluster.below(40)).then(() =>
      cluster.goBack(past.writesOfLatest)
    );
  };
  for (let step = 0; step < steps; step++) {
    cluster.disturb();
    const event = { type: "order", name: `c${step}` };
    // The call may time out.
    cluster.anyNode()?.ask(`m/${cluster.below(keys)}`, event).catch(() => {});
    await cluster.clock.advanceAsync(cluster.below(900));
  }
  if (!await cluster.calmDown()) wrong.push("the nodes are never idle");
  cluster.crashAll();

  const latest = new Map<string, Context>();
  for (const { id, state } of past.accepted) {
    const context = parseRecord(state).machine?.snapshot.context as Context;
    if (context) latest.set(id, context);
  }
  const all = [...latest.values()];
  for (const { name, log } of all.filter(({ name }) => name)) {
    const parent = all.find(({ children }) => children.includes(name!));
    const heard = parent?.log.filter((text) => text.startsWith(`${name} `));
    if (log.length !== 3 || String(heard) !== String(log)) {
      wrong.push(`${name} has sent ${log}, and its parent has got ${heard}`);
    }
  }
  for (const child of all.flatMap(({ children }) => children)) {
    const { length } = all.filter(({ name }) => name === child);
    if (length !== 1) wrong.push(`${child} has started ${length} times`);
  }
  return wrong;
}

/** A child sends two results of its work to its parent, and ends with a third. */
function familyOf(work: () => Promise<number>) {
  const note = (textOf: (given: AnyEventObject) => string) =>
    assign({ log: (given) => [...given.context.log, textOf(given as never)] });
  const result = note(({ context, event }) =>
    `${context.name} ${event.output}`
  );
  const tell = enqueueActions(({ context: { boss, log }, enqueue }) =>
    enqueue.sendTo(boss, { type: "hear", text: log.at(-1) } as never)
  );
  const working = (target: string, ...actions: unknown[]) => ({
    invoke: { src: "work", onDone: { target, actions } },
  });
  return createMachine({
    id: "m",
    context: ({ input }: AnyEventObject) => ({
      children: [],
      log: [],
      ...input,
    }),
    output: ({ context }: AnyEventObject) => context.log.at(-1),
    initial: "parent",
    states: {
      parent: {
        always: {
          guard: ({ context }: AnyEventObject) => context.name,
          target: "first",
        },
        on: {
          order: {
            actions: enqueueActions(
              ({ context, event, enqueue, self }) => {
                const { name } = event as AnyEventObject;
                const input = { name, boss: Ref.to(self.id) };
                enqueue.spawnChild("child", { id: name, input });
                enqueue.assign({ children: [...context.children, name] });
              },
            ),
          },
          hear: { actions: note(({ event }) => event.text) },
          "xstate.done.actor.*": { actions: note(({ event }) => event.output) },
        },
      },
      first: working("second", result, tell),
      second: working("third", result, tell),
      third: working("over", result),
      over: { type: "final" },
    },
  } as never, { actors: { work: fromPromise(work), child: fromDurable("m") } });
}
