/**
 * A scene for rule 2: the rows of a list, or listeners, come and go faster than a round trip.
 *
 * @module
 */
import type { World } from "./world.ts";

export async function scrolling(world: World): Promise<void> {
  const { between, pass, every, atMost, within } = world;
  const node = await world.startHost("memory");
  world.listen(node), world.listen(node);
  const page = world.open("ann", { latencyMs: between(80, 150) });
  const ticker = page.watch("ticker-0"), rows = [page.watch("row0-0")];
  await within(0, "the page has its view", 5_000, ticker.isCurrent);
  const stop = every(200, () => world.change(node, "ticker-0"));
  for (let n = 0; n < 40; n++) {
    if (rows.length > 2) rows.shift().unsubscribe();
    rows.push(page.watch(`row${between(0, 9)}-0`));
    await pass(between(50, 150));
    atMost(2, "changes missed beside a scrolling list", ticker.lag(), 10);
  }
  for (let n = 0; n < 40; n++) {
    const { unsubscribe } = ticker.actor.on("*", () => {});
    await pass(between(50, 150));
    unsubscribe();
    atMost(2, "changes missed while listeners come and go", ticker.lag(), 10);
  }
  stop();
  for (const { isCurrent } of [ticker, ...rows]) {
    await within(0, "the page is current", 3_000, isCurrent);
  }
}
