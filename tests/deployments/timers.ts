/**
 * An actor's own delayed event that no state of its machine handles is reported, and a durable actor keeps it.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { postpone } from "rookery";
import { createMachine, forwardTo, raise, sendParent, sendTo } from "xstate";
import { findRefused, readRefused } from "../../src/durable/operate/refused.ts";
import type { Cluster } from "../postpone/cluster.ts";

const due = { type: "due" }, later = { delay: 60_000 };
const raising = { actions: raise(due, later) }, taken = { actions() {} };

const parentOf = (child: object, on: object): object => ({
  invoke: { id: "child", src: "child" },
  on,
  child,
});

/** Postpones `due`, or all events, until `open`. */
const closed = (waits: string, open: object = {}): object => ({
  initial: "closed",
  states: {
    closed: { on: { begin: raising, [waits]: postpone, open: "open" } },
    open: { on: open },
  },
});

const toChild = { actions: forwardTo("child") };

/** The recipient that is reported, if any; the machine; and the one that replaces it while its event waits. */
export const timers: Record<string, [string | undefined, object, object?]> = {
  "a renamed timer": [
    "",
    { on: { begin: raising, due: taken } },
    { on: { lapse: taken } },
  ],
  "a timer that nothing ever handled": ["", { on: { begin: raising } }],
  "a child's timer": [
    "/child",
    parentOf({ on: { begin: raising } }, { begin: toChild, due: taken }),
  ],
  "a child's renamed timer": [
    "/child",
    parentOf({ on: { begin: raising, due: taken } }, { begin: toChild }),
    parentOf({}, {}),
  ],
  "a timer for a child": [
    "/child",
    parentOf({}, { begin: { actions: sendTo("child", due, later) } }),
  ],
  "a timer from a child": [
    "",
    parentOf(
      { on: { begin: { actions: sendParent(due, later) } } },
      { begin: toChild },
    ),
  ],
  "a timer that is only postponed": ["", closed("*")],
  "a postponed timer that was renamed": [
    "",
    closed("due", { due: taken }),
    closed("lapse", { lapse: taken }),
  ],
  "a postponed timer that is handled": [undefined, closed("*", { due: taken })],
  "a timer that is dropped on purpose": [undefined, {
    on: { begin: raising, due: {} },
  }],
  "a timer that a child ignores after its parent": [
    undefined,
    parentOf({}, { begin: raising, due: toChild }),
  ],
  "a timer that always takes": [undefined, {
    initial: "a",
    on: { begin: raising },
    states: {
      a: {
        always: {
          guard: ({ event }: any) => event.type === "due",
          target: "b",
        },
      },
      b: {},
    },
  }],
};

function machineOf({ child, ...config }: any): any {
  return createMachine(config, {
    actors: { child: createMachine(child ?? {}) },
  });
}

/** Runs all of them side by side, as types of the cluster's kind. `kept` is the store that its nodes use. */
export async function playTimers(
  cluster: Cluster,
  kept: any,
): Promise<void> {
  const { kind } = cluster;
  const store = { keyed: false, saved: { everyMs: 20 } }[kind as string];
  const all = Object.entries(timers)
    .filter(([, [, , next]]) => kind !== "named" || !next)
    .map(([name, timer]) => [name.replace(/\W/g, "_"), ...timer] as const);
  const first: any = await cluster.start({ topologies: {} });
  for (const [name, , config] of all) {
    if (kind === "named") first.spawn(name, machineOf(config));
    else first.host(name, machineOf(config), { store });
  }
  const key = kind === "named" ? [] : ["1"];
  const ask = (name: string, type: string) =>
    cluster.settle(first.actor(name, ...key).ask({ type }));
  for (const [name] of all) await ask(name, "begin");
  const deploy = (isPostponed: boolean): void => {
    for (const [name, , , next] of all) {
      if (!next || name.includes("postponed") !== isPostponed) continue;
      first.host(name, machineOf(next), { store, replace: true });
    }
  };
  await cluster.advance(1_000);
  deploy(false);
  await cluster.advance(61_000);
  deploy(true);
  await cluster.advance(1_000);
  for (const [name] of all) {
    if (name.includes("postponed")) await ask(name, "open");
  }
  await cluster.advance(3_000);
  const expected = all.filter(([, to]) => to !== undefined)
    .map(([name, to]) => `${[name, ...key].join("/")}${to} due 1`);
  const reported = cluster.events.flatMap((it) =>
    it.type === "message_dropped" && it.reason === "no state handles it"
      ? `${it.to} ${it.event} ${it.count}`
      : []
  );
  assert.deepEqual(reported.sort(), expected.sort());
  for (const [name, to] of all) {
    // A retry goes to the top machine, which must not take a child's event for its own.
    const type = `${to}/due`.slice(1);
    const refused = await readRefused(kept, await findRefused(kept, name));
    assert.deepEqual(
      refused.map(({ event }) => event),
      kind === "durable" && to !== undefined ? [{ type }] : [],
      name,
    );
  }
}
