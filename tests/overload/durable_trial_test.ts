/**
 * A durable actor gets four times the asks that it can answer, while commits fail or lose their answers, the network is cut, and
 * hosts come and go. Whatever happens:
 *
 * - An ask that gets `busy` is not processed, and a later ask with its id is.
 * - An ask that is answered was processed once, and has the reply of its own step.
 * - The events of each node keep their order, and no event from `send` or `enqueue` is lost in silence.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { scenario, someOf } from "../support/sim_scenario.ts";
import { failure, lostAnswer } from "../support/store_link.ts";
import { outcomeOf } from "./cluster.ts";
import { DurableCluster } from "./durable_cluster.ts";

const RUSH_MS = 12_000, patient = { timeoutMs: 300_000 };

const loads = [["cpu", 30], ["work", 60]] as const;

for (const [type, stepMs] of someOf("overload and faults", loads)) {
  scenario(
    `under overload and faults, busy means not processed: ${type}`,
    (seed) => trial(type, stepMs, seed),
    { count: 32 },
  );
}

async function trial(type: string, stepMs: number, seed: number) {
  const cluster = new DurableCluster({
    seed,
    commitMs: [0, 3, 20][seed % 3]!,
    delayMs: [1, 30][seed % 2]!,
  });
  const { sim, chance, sleep } = cluster;
  const pick = <T>(all: readonly T[]) =>
    all[Math.floor(chance() * all.length)]!;
  const hosts = [await cluster.startHost(), await cluster.startHost()];
  const host = ({ node, compute }: typeof hosts[0]) =>
    node.host("shop", cluster.shop(compute, stepMs));
  const late = await cluster.startHost();
  hosts.forEach(host);
  // The third caller has the store, so it can enqueue.
  const callers = [
    await cluster.startFront(),
    await cluster.startFront(),
    (await cluster.startHost()).node,
  ];
  await cluster.reach(callers[0]);
  const handles = callers.map((node) => node.actor("shop", "hot"));

  let isStormy = true;
  const faultShare = pick([0, 0.01, 0.05]);
  cluster.fault = () =>
    isStormy && chance() < faultShare
      ? pick([
        failure,
        lostAnswer,
        (call: () => Promise<unknown>) => sleep(700).then(call),
      ])
      : undefined;
  const addresses = Array.from({ length: 6 }, (_, n) => `10.0.0.${n + 1}`);
  const cut = async () => {
    const alone = pick(addresses);
    sim.network.partition([[alone], addresses.filter((it) => it !== alone)]);
    await sleep(pick([300, 2_000, 7_000]));
    sim.network.heal();
  };
  const troubles = [cut, () => host(late), () => pick(hosts).node.stop()]
    .filter(() => chance() < 0.6)
    .map((trouble) => sleep(RUSH_MS * (0.2 + 0.6 * chance())).then(trouble));

  const replies = new Map<number, number>(), refused = new Set<number>();
  const unordered = new Set<number>(), sent: number[] = [];
  const hasId = (n: number) => n % 4 === 1 || n % 4 === 2;
  const ask = (n: number, options: object, handle = handles[n % 3]) =>
    outcomeOf(
      handle.ask({ type, n }, { ...options, ...hasId(n) && { id: `no. ${n}` } })
        .then((at: number) => {
          assert.equal(replies.get(n) ?? at, at, "a repeat has another reply");
          replies.set(n, at);
        }),
    );
  const outcomes = new Set<string>();
  await cluster.rush(4_000 / stepMs, RUSH_MS, async (n) => {
    if (n % 44 === 0) {
      sent.push(n);
      if (n % 3 < 2) return handles[n % 3].send({ type, n });
      unordered.add(n);
      return await handles[2].enqueue({ type, n });
    }
    const all = [await ask(n, { timeoutMs: 2_000 })];
    if (n % 4 === 2 && all[0] !== "busy") {
      unordered.add(n);
      all.push(await ask(n, { timeoutMs: 2_000 }, pick(handles)));
      if (all[0] === "answered") assert.notEqual(all[1], "busy");
    }
    all.forEach((outcome) => outcomes.add(outcome));
    if (all[0] === "busy") refused.add(n);
  }).then((calls) =>
    assert.deepEqual(calls.filter((it) => it.outcome !== "answered"), [])
  );
  isStormy = false;
  await sim.settle(Promise.all(troubles));
  await sim.advanceAsync(40_000);

  const look = () => sim.settle<any>(handles[0].ask({ type: "look" }, patient));
  const sold: number[] = await look();
  assert(outcomes.has("busy") && outcomes.has("answered"), `${[...outcomes]}`);
  assert.deepEqual([...outcomes.difference(expected)], []);
  assert.deepEqual(sold.filter((n) => refused.has(n)), [], "busy, but run");
  assert.equal(new Set(sold).size, sold.length, "processed twice");
  for (const [n, at] of replies) assert.equal(sold[at], n, "a wrong reply");
  const firsts = sold.filter((n) => !unordered.has(n));
  for (const ns of Map.groupBy(firsts, (n) => n % 3).values()) {
    assert.deepEqual(ns, ns.toSorted((a, b) => a - b), "out of order");
  }
  const lost = sent.filter((n) => !sold.includes(n));
  const isReported = cluster.events.some((it) => it.type === "message_dropped");
  assert(lost.length === 0 || isReported, `Lost in silence: ${lost}`);

  const again = [...refused].filter(hasId).slice(-10);
  await sim.settle(Promise.all(again.map((n) => ask(n, patient, handles[0]))));
  assert.deepEqual((await look()).slice(sold.length), again, "an id is taken");
}

/** A node that is cut off may find no host. */
const expected = new Set(["answered", "busy", "timeout", "noproc"]);
