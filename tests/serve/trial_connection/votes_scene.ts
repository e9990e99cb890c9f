/**
 * A scene for rule 0: a permission never rests on a state that the same client's earlier events have changed.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { optimistic } from "rookery/client";
import type { World } from "./world.ts";

/** A user has a few votes in each poll, and sends more. Other events, for which `authorize` reads nothing, come in between. */
export async function votes(world: World): Promise<void> {
  const { sim, pick, between, pass, sleep, check } = world;
  const host = await world.startHost(
    pick("memory", "saved", "saved", "durable"),
  );
  const ballots = new Set<string>(), allowed = between(1, 3);
  const votesIn = ({ context }: any): number =>
    context.counted.filter((name: string) => ballots.has(name)).length;
  async function lookUp(): Promise<void> {
    if (pick(true, false)) await sleep(between(1, 150));
  }
  async function authorize({ event, snapshot }: any): Promise<boolean> {
    await lookUp();
    if (!ballots.has(event?.name)) return true;
    const used = votesIn(await snapshot());
    await lookUp();
    return used < allowed;
  }
  world.listen(host, { authorize });
  world.listen(await world.startHost(), { authorize });
  await pass(3_000);
  const page = world.open("ann");
  for (let poll = 0; poll < 12; poll++) {
    const key = `poll${poll}-0`, { actor } = page.watch(key);
    const store = pick(undefined, optimistic(actor, () => ({})));
    await pass(pick(0, 2_000, 2_000));
    for (let n = allowed + between(1, 4); n > 0; n--) {
      ballots.add(page.call("send", key, {}, store).name);
      if (pick(true, false, false)) page.call("ask", key);
      if (pick(true, false)) await pass(between(0, 100));
      if (between(1, 15) === 1) page.cut();
    }
    await world.checkCalls(host);
    const counted = votesIn(
      await sim.settle(host.actor("board", key).snapshot()),
    );
    check(counted === allowed, 0, `${counted} votes counted, not ${allowed}`);
  }
}
