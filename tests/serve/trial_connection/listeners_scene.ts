/**
 * A scene for rule 0: components replace their listeners whenever they render, and still get each event once. A listener that
 * replaces none gets nothing from before its time.
 *
 * @module
 */
import type { World } from "./world.ts";

const KEY = "talk-0";

export async function listeners(world: World): Promise<void> {
  const { sim, pick, between, pass, every, check, atMost, reads } = world;
  const node = await world.startHost("durable");
  world.listen(node, { events: ["say", "finish"] });
  const page = world.open("ann"), actor = page.client.actor("board", KEY);
  let said = 0;
  const next = (): object => ({ type: "say", text: "a", n: ++said });
  const say = (): Promise<unknown> =>
    sim.settle(node.actor("board", KEY).ask(next()));
  const mounted: { from: number; heard: unknown[]; render(): void }[] = [];

  async function mount(type: string): Promise<void> {
    const heard: unknown[] = [], from = said;
    let renders = 0, subscription = listen();
    function listen(): { unsubscribe(): void } {
      const own = ++renders;
      return actor.on(type, ({ n }: { n: number }) => {
        check(own === renders, 0, "a listener was called after its end");
        heard.push(n);
        if (pick(true, false)) render();
      }, {
        onMissed: () => heard.push("missed"),
        onComplete: () => heard.push("complete"),
      });
    }
    function render(): void {
      if (heard.includes("complete")) return;
      const old = subscription, leavesFirst = pick(true, false);
      if (leavesFirst) old.unsubscribe();
      subscription = listen();
      if (!leavesFirst) old.unsubscribe();
    }
    mounted.push({ from, heard, render });
    const sent = actor.send(next());
    // As in React's strict mode.
    if (pick(true, false)) render();
    await sim.settle(sent);
  }

  if (pick(true, false)) actor.subscribe(() => mounted[0]!.render());
  const stop = every(pick(16, 90, 400), () => pick(...mounted).render());
  for (const type of ["said", "*", "said"]) {
    await mount(type);
    await pass(2_000);
    const isCut = pick(true, false);
    reads.length = 0;
    await pass(500);
    atMost(2, "authorizations for replaced listeners", reads.length, 0);
    for (let n = 0; n < 10; n++) {
      await pass(between(0, page.latencyMs));
      if (isCut && n === 3) page.cut();
      await say();
    }
  }
  await sim.settle(actor.send({ type: "finish" }));
  await pass(2_000), stop();
  for (const { from, heard } of mounted) {
    const due = Array.from({ length: said - from }, (_, at) => from + at + 1);
    check(
      `${heard}` === `${due},complete`,
      0,
      `a listener got ${heard} of ${due}`,
    );
  }
}
