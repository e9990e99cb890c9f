/**
 * Scenes for rule 0: a page shows nothing that its user may no longer read.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { optimistic, prerendered } from "rookery/client";
import { reauthorize } from "rookery/serve";
import type { World } from "./world.ts";

const KEY = "secret-0";

/** What components show of the actor, in each form that a logout clears. */
function componentsOf(actor: any): Record<string, any> {
  const shown: Record<string, any> = {}, noop = (): void => {};
  const show = (name: string) => (view: unknown): unknown => shown[name] = view;
  const render = (): unknown => shown.React = actor.getSnapshot();
  actor.subscribe({ next: render, error: render });
  actor.subscribe(() => shown.useSyncExternalStore = actor.getSnapshot());
  actor.subscribe({ next: show("Vue"), error: noop, complete: noop });
  actor.subscribe(show("Svelte"), undefined);
  actor.subscribe(show("a plain function"));
  optimistic(actor, () => ({})).subscribe(show("optimistic"));
  prerendered(actor, undefined).subscribe(show("prerendered"));
  return shown;
}

/** A distant node revokes a login, perhaps just after the handler's first `identify` has read it. */
export async function revocations(world: World): Promise<void> {
  const { sim, pick, between, pass, sleep, check, within } = world;
  const home = await world.startHost(pick("memory", "saved", "durable"));
  const far = await world.startHost();
  await pass(3_000);
  const delayMs = between(100, 400), lookupMs = pick(1, 50, 900);
  sim.network.setConditions({ delayMsMin: delayMs, delayMsMax: delayMs });
  for (
    const [user, waitMs] of [["ann", 0], ["bob", between(0, 5_000)]] as const
  ) {
    const server = world.listen(home), read = Promise.withResolvers<void>();
    world.hooks.identify = () => (read.resolve(), sleep(lookupMs));
    const actor = world.open(user).client.actor("board", KEY);
    const shown = componentsOf(actor);
    await sim.settle(read.promise), await pass(waitMs);
    world.revoked.add(user);
    await sim.settle(reauthorize(far, user));
    const last = world.revs.get(KEY) ?? 0;
    actor.subscribe((view: any) =>
      check(
        !view || view.rev <= last,
        0,
        "a page got a change after its logout",
      )
    );
    await sim.settle(world.change(home, KEY));
    await within(
      0,
      "all components are empty after a logout",
      8_000,
      () =>
        actor.error?.code === "unauthenticated" &&
        !Object.values(shown).some(Boolean),
    );
    server.exit();
  }
}

/** Users take turns at a page whose actor has finished, so that it has no subscription. */
export async function finished(world: World): Promise<void> {
  const { sim, pick, between, pass, check, faults } = world;
  world.listen(await world.startHost("durable"));
  const page = world.open("ann"), actor = page.client.actor("board", KEY);
  const shown = componentsOf(actor);
  function expect(user: string | undefined): void {
    for (const [name, view] of Object.entries(shown)) {
      check(
        view?.user === user,
        0,
        `${name} shows the view of ${view?.user}, not of ${user}`,
      );
    }
  }
  await pass(pick(0, 2_000));
  await sim.settle(actor[pick("ask", "send")]({ type: "finish" }));
  await pass(3_000), expect("ann");
  for (let turn = 0; turn < 8; turn++) {
    const mayRead = pick(true, true, false);
    faults.set(KEY, mayRead ? "" : "refuses");
    page.logIn(`user${turn}`), expect(undefined);
    if (pick(true, false, false)) await pass(between(0, 4 * page.latencyMs));
    else await pass(3_000), expect(mayRead ? page.user : undefined);
  }
}
