/**
 * Random requests with a few ids, between floods of other ids and moves. A table of the used ids predicts each outcome.
 *
 * @module
 */
import assert from "node:assert/strict";
import { SeededRandom } from "rookery/sim";
import { Cluster, kinds, storedKinds } from "../postpone/cluster.ts";
import { isFullRun, sampleOf } from "../support/sim_scenario.ts";
import { asker, crowd, till } from "./cases.ts";

async function trial(cluster: Cluster, random: SeededRandom): Promise<void> {
  const pick = <Item>(items: readonly Item[]): Item =>
    items[Math.floor(random.next() * items.length)]!;
  const started = await cluster.run(till), { actor } = started;
  const ask = asker(cluster, actor), used = new Map<string, string>();
  const types = ["pay", "sell", "refuse", "bug"];
  if (storedKinds.includes(cluster.kind)) types.push("own", "crash");
  let { host } = started, isOpen = false, total = 0;
  for (let n = 1; n <= 90; n++) {
    if (n % 40 === 0) await crowd(cluster, actor, `flood ${n}`);
    if (n % 45 === 0 && cluster.kind !== "named") {
      const leaver = host;
      host = await cluster.startHost(till);
      await cluster.stop(leaver);
    }
    if (random.next() < 0.2) {
      isOpen = !isOpen;
      await ask(isOpen ? "open" : "close");
    }
    const key = Math.floor(random.next() * 25), id = `id/%${key}`;
    // Most requests with an id have the same event.
    const type = random.next() < 0.8 ? types[key % types.length]! : pick(types);
    const cents = pick([1, 1, 1, 2]), event = `${type} ${cents}`;
    const first = used.get(id), outcome = await ask(type, id, { cents });
    assert.equal(outcome === "reused", first !== undefined && first !== event);
    if (first === undefined) {
      const isTaken = isOpen || type === "pay";
      if (isTaken) assert.equal(outcome, total += cents);
      if (isTaken || type !== "bug" && type !== "crash") used.set(id, event);
    }
    assert.equal((await cluster.contextOf(actor)).cents, total);
  }
}

for (const kind of sampleOf("the trial of ids", kinds, 2)) {
  Deno.test(`each id stands for the first event that was decided (${kind})`, async () => {
    for (let seed = 1; seed <= (isFullRun ? 10 : 1); seed++) {
      await using cluster = new Cluster(kind, { seed });
      await trial(cluster, new SeededRandom(seed));
    }
  });
}
