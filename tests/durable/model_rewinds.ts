/**
 * Transfers between accounts on the nodes of `model_cluster.ts`, while the store also goes back in time. The lost writes stay
 * lost, but each stored state follows from the one before, no transfer is half done, no later answer is lost, nothing stays
 * stuck, and a node reports a rewind at most once.
 *
 * @module
 */
import { assign, fromPromise, sendTo, setup } from "xstate";
import { ModelCluster } from "./model_cluster.ts";
import { Ref, type TestNode } from "./world.ts";

const keys = 3, steps = 50;

/** Returns what went wrong in the run of a seed. */
export async function rewindViolationsOf(
  seed: number,
): Promise<readonly string[]> {
  const cluster: ModelCluster = new ModelCluster(
    seed,
    seed % 2 === 0 ? "mild" : "rough",
    (_, past) => past!.connection(),
    () => accountOf(() => cluster.wait(1 + cluster.below(2_000))),
    () => ({ work: { check: { concurrency: 2 } } }),
  );
  const { past } = cluster, wrong: string[] = [], nodes = new Set<TestNode>();
  const account = () => `m/${cluster.below(keys)}`;
  // The transfers that were requested and acknowledged since the store last went back.
  let safe: string[] = [], rewinds = 0;
  for (let step = 0, asked = 0; step < steps; step++) {
    cluster.disturb();
    for (const node of cluster.nodes) nodes.add(node);
    for (let left = cluster.below(4); left > 0; left--) {
      const id = `${++asked}`, acknowledged = safe;
      cluster.anyNode()?.ask(account(), { type: "PAY", id, to: account() })
        .then(() => acknowledged.push(id), () => {});
    }
    await cluster.clock.advanceAsync(cluster.below(60));
    if (cluster.happens(0.08)) {
      // Often a promotion loses nothing, or only one write.
      const writes = cluster.below([1, 4, 60][cluster.below(3)]!);
      cluster.goBack(writes);
      if (writes > 0) [safe, rewinds] = [[], rewinds + 1];
    }
    await cluster.clock.advanceAsync(cluster.below(600));
  }
  if (!await cluster.calmDown()) wrong.push("the nodes are never idle");
  await cluster.clock.advanceAsync(8_000);
  const leases = await cluster.store.renewLease("", "");
  if (leases.length !== cluster.nodes.length) wrong.push("a lease is left");
  cluster.crashAll();

  const logs = new Map<string, readonly string[]>();
  for (const { id, state } of past.accepted) {
    const log: string[] = JSON.parse(state).machine?.snapshot.context.log ?? [];
    if (logs.get(id)?.some((entry, at) => log[at] !== entry)) {
      wrong.push(`${id}: a state has overwritten another one`);
    }
    logs.set(id, log);
  }
  const entries = [...logs.values()].flat();
  for (const entry of entries) {
    const sides = entries.filter((other) => other.slice(1) === entry.slice(1));
    if (String(sides.map(([sign]) => sign).sort()) !== "+,-") {
      wrong.push(`the transfer ${entry.slice(1)} has the entries ${sides}`);
    }
  }
  for (const id of safe) {
    if (!entries.includes(`-${id}`)) wrong.push(`${id} was lost`);
  }
  for (const { process, published } of nodes) {
    const { length } = published.filter((type) => type === "store_rewound");
    if (length > rewinds) {
      wrong.push(`${process} reported ${length} of ${rewinds} rewinds`);
    }
  }
  return wrong;
}

/** Each payment also causes limited work and a timer, so that the store has claims, tickets and due rows. */
function accountOf(wait: () => Promise<void>) {
  const note = (sign: string) =>
    assign({ log: ({ context, event }) => [...context.log, sign + event.id] });
  return setup({ actors: { check: fromPromise(wait) } }).createMachine({
    id: "m",
    context: { log: [] as string[] },
    initial: "idle",
    on: {
      PAY: {
        actions: [
          note("-") as never,
          sendTo(
            ({ event }) => Ref.to(event.to),
            ({ event }) => ({ type: "CREDIT", id: event.id }),
          ),
        ],
      },
      CREDIT: { actions: note("+") as never },
    },
    states: {
      idle: {
        on: { CREDIT: { target: "checking", actions: note("+") as never } },
      },
      checking: { invoke: { src: "check", onDone: "resting" } },
      resting: { after: { 1_000: "idle" } },
    },
  });
}
