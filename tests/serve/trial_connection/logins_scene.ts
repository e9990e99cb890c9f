/**
 * A scene for rule 0: users take turns at one page, while their replies and optimistic edits are in flight.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { optimistic } from "rookery/client";
import type { World } from "./world.ts";

const KEY = "shared-2";

export async function logins(world: World): Promise<void> {
  const { pick, between, pass, sleep, check, within, hooks } = world;
  const node = await world.startHost(pick("memory", "saved", "durable"));
  node.spawn("clerk", world.clerk);
  world.listen(node), world.listen(node);
  const page = world.open("ann"), { actor, isCurrent } = page.watch(KEY);
  const store: any = optimistic(actor, (view: any, { name }: any): any => ({
    predicted: [...view.predicted ?? [], name],
  }));
  const shown: Record<string, any> = {};
  const render = () => shown.React = actor.getSnapshot();
  actor.subscribe({ next: render, error: render });
  actor.subscribe((view: unknown) => shown.Svelte = view, undefined);
  store.subscribe((view: any) => {
    shown.store = view;
    for (const name of view?.predicted ?? []) {
      check(name.startsWith(`${view.user}:`), 0, `${view.user} saw ${name}`);
      check(name !== view.last, 0, "an edit showed twice");
    }
  });
  const actions: (() => unknown)[] = [
    () => page.call("send", KEY, {}, store),
    () => page.call("send", KEY, {}, store),
    () => page.call("ask", KEY),
    () => page.call("ask", KEY, { type: "export", kB: pick(1, 30) }),
    () => page.call("ask", undefined),
  ];
  for (let turn = 0; turn < 12; turn++) {
    // A slow user's answers arrive after the next user's first view.
    const slow = pick(page.user, undefined), delayMs = between(200, 1_500);
    hooks.authorize = (user) => user === slow && sleep(delayMs);
    for (let n = between(1, 6); n > 0; n--) {
      pick(...actions)(), await pass(between(0, page.latencyMs));
    }
    if (between(1, 5) === 1) page.cut();
    page.logIn(page.user === "ann" ? "bob" : "ann");
    for (const [name, view] of Object.entries(shown)) {
      check(!view, 0, `${name} shows the view of the user before`);
    }
    await pass(pick(0, page.latencyMs, 2_000, 2_000));
  }
  const last = page.call("send", KEY, {}, store);
  await world.checkCalls(node);
  const isSettled = (view: any): boolean =>
    view?.last === last.name && !view.predicted && !view.unconfirmed;
  await within(
    0,
    "each component shows the last user's edit as confirmed",
    5_000,
    () => isCurrent() && Object.values(shown).every(isSettled),
  );
}
