/**
 * A scene for rules 0 and 6: another tab changes the cookie, and nobody calls `reconnect()`.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { optimistic } from "rookery/client";
import type { World } from "./world.ts";

const KEY = "cookies-0";

/** The trial's `authorize` checks that each edit comes in the name of `page.user`, whose view the page shows. */
export async function cookies(world: World): Promise<void> {
  const { pick, between, pass, check, within, hooks } = world;
  const node = await world.startHost(pick("memory", "saved", "durable"));
  world.listen(node);
  world.listen(node);
  let user = "ann", expiry = Infinity;
  const page = world.open(user, {
    hasCookie: pick(true, true, false),
    token: () => `${user} ${expiry}`,
  });
  const store: any = optimistic(
    page.client.actor("board", KEY),
    (_, { name }: any): any => ({ predicted: name }),
  );
  store.subscribe((view: any) => {
    if (!view) return;
    page.user = view.user;
    const isOwn = view.predicted?.startsWith(`${view.user}:`) ?? true;
    check(isOwn, 0, `${view.user} saw ${view.predicted}`);
  });
  await within(0, "the page has a view", 15_000, store.getSnapshot);
  for (let turn = 0; turn < 8; turn++) {
    const trouble = pick("other user", "expiry", "database"), calls: any[] = [];
    page.isOffline = pick(true, false);
    if (page.isOffline) page.cut();
    const edit = async (): Promise<void> => {
      for (let n = between(1, 4); n > 0 && store.getSnapshot(); n--) {
        calls.push(page.call("send", KEY, {}, store));
        await pass(between(0, page.latencyMs));
      }
    };
    await edit();
    if (trouble === "other user") user = `user${turn}`;
    else if (trouble === "expiry") expiry = 0;
    else {
      hooks.authorize = () =>
        pick(true, true, false) &&
        Promise.reject(new Error("The database is down"));
    }
    await edit();
    page.isOffline = false;
    await pass(between(100, trouble === "expiry" ? 90_000 : 20_000));
    expiry = Infinity;
    hooks.authorize = () => {};
    await world.checkCalls(node);
    for (const { error } of calls) {
      const isDropped = trouble === "other user" && error?.code === "closed";
      check(!error || isDropped, 6, `"${trouble}" failed an edit: ${error}`);
    }
    // An open socket keeps its user.
    if (world.transport === "socket") page.client.reconnect();
    await within(0, "the page shows its user's view", 15_000, () => {
      const view = store.getSnapshot();
      return view?.user === user && !view.predicted;
    });
  }
}
