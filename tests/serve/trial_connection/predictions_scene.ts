/**
 * A scene for rule 0: a `predict` that is async, or changes its arguments, is reported once for each edit and harms nothing.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { optimistic } from "rookery/client";
import type { World } from "./world.ts";

const KEY = "notes-3";

const mistakes: Record<string, (view: any, event: any) => unknown> = {
  resolves: () => Promise.resolve({ notes: [] }),
  rejects: () => Promise.reject(new Error("A faulty prediction")),
  "changes the view": (view) => void view.notes.push("wrong"),
  "changes the event": (_, event) => void (event.name = "wrong"),
};

export async function predictions(world: World): Promise<void> {
  const { pick, between, pass, check, within } = world;
  const node = await world.startHost(pick("memory", "saved", "durable"));
  world.listen(node);
  const page = world.open("ann"), { actor, isCurrent } = page.watch(KEY);
  const store: any = optimistic(
    actor,
    (view: any, event: any): any =>
      event.mistake
        ? mistakes[event.mistake]!(view, event)
        : { last: event.name },
  );
  store.subscribe((view: unknown) => view && world.checkView(KEY, view));
  await within(0, "the board has arrived", 5_000, isCurrent);
  const { error } = console;
  let made = 0, reports = 0;
  console.error = () => reports++;
  try {
    for (let n = 0; n < 20; n++) {
      const mistake = pick("", "", ...Object.keys(mistakes));
      const { name } = page.call("send", KEY, { mistake }, store);
      if (mistake) made++;
      else check(store.getSnapshot().last === name, 0, "an edit didn't show");
      if (between(1, 10) === 1) page.cut();
      await pass(between(0, 2 * page.latencyMs));
    }
    await world.checkCalls(node, 4);
  } finally {
    console.error = error;
  }
  check(reports === made, 0, `${made} mistakes had ${reports} reports`);
}
