/**
 * The program whose actors are in the files of this folder: work with limits per node, retries that wait for a rate, asks that
 * were refused as busy, ids with authors, marks of an index, values of `Temporal`, what handlers append and create, and the
 * notes in journals that guard begun steps. It runs on 0.15.0 and later releases.
 *
 * Don't change its machines: that would test a migration of a machine instead of one of Rookery.
 *
 * @module
 */
import { type ByKey, fromHandlers, type Node } from "rookery";
import { fromSteps, refTo, type RunStep } from "rookery/durable";
import { serve } from "rookery/serve";
import { minuteMs } from "../bank.ts";

export interface Staff {
  /** The work of a step. */
  perform(key: string, step: string): unknown;
  /** A lookup outside the steps. */
  isOpen(key: string): boolean;
}

let staff: Staff;

type Keyed = { key: string };
type Started = { input: string; step: RunStep };

/** A value of each class of `Temporal`. */
export function times(): unknown[] {
  const time = Temporal.ZonedDateTime.from("2026-01-15T08:30[Europe/Oslo]");
  const date = time.toPlainDate();
  return [
    ...[time, time.toInstant(), time.toPlainDateTime(), time.toPlainTime()],
    ...[date, date.toPlainYearMonth(), date.toPlainMonthDay()],
    Temporal.Duration.from({ days: 2, milliseconds: 1_500 }),
  ];
}

const parcel = fromHandlers({
  context: { grams: 0, times: [] as unknown[] },
  handlers: {
    weigh({ context, enqueue }, { grams }: { grams: number }) {
      Object.assign(context, { grams, times: times() });
      enqueue.append("weights", grams);
      enqueue.create(refTo("label", `${grams}`), { grams });
    },
  },
});

const label = fromHandlers({
  context: ({ input }: { input: { grams: number } }) => input,
});

const dock = fromHandlers({
  context: { loaded: [] as string[] },
  work: {
    async load({ context, step }, { key }: Keyed) {
      await step("load", () => staff.perform(key, "load"));
      return context.loaded.push(key);
    },
  },
});

const truck = fromSteps(({ input, step }: Started) =>
  step("drive", () => staff.perform(input, "drive"))
);

const route = fromSteps(({ input, step }: Started) =>
  Promise.all(
    ["plan", "toll"].map((name) =>
      step(name, () => staff.perform(input, name))
    ),
  )
);

const order = fromSteps(async ({ input, step }: Started) => {
  const call = (name: string) => step(name, () => staff.perform(input, name));
  if (!staff.isOpen(input)) return "too late";
  const both = [call("pay"), call("book")];
  try {
    await Promise.all(both);
  } catch (error) {
    await Promise.allSettled(both);
    await call("refund");
    throw error;
  }
  return "booked";
});

const shelf = fromHandlers({
  context: { boxes: [{ isPacked: false }] },
  work: {
    async pack({ context, step }, { key }: Keyed) {
      const box = await step("pick", () => context.boxes[0]!);
      await step("pack", () => staff.perform(key, "pack"));
      box.isPacked = true;
    },
    async sell({ step, refuse }, { key }: Keyed) {
      const name = staff.isOpen(key) ? "charge" : "apologize";
      await step(name, () => staff.perform(key, name));
      return name === "charge" ? "sold" : refuse("closed");
    },
  },
});

export type Depot = Node<{
  parcel: ByKey<typeof parcel>;
  label: ByKey<typeof label>;
  dock: ByKey<typeof dock>;
  savedDock: ByKey<typeof dock>;
  ramp: ByKey<typeof dock>;
  truck: ByKey<typeof truck>;
  route: ByKey<typeof route>;
  order: ByKey<typeof order>;
  shelf: ByKey<typeof shelf>;
}>;

/** `startsMax` is the rate of routes, for each day. */
export function hostDepot(node: Depot, given: Staff, startsMax: number): void {
  staff = given;
  node.host("dock", dock);
  node.host("savedDock", dock, { store: { everyMs: 100 } });
  node.host("ramp", dock, { postponedMax: 1 });
  node.host("truck", truck, {
    work: { truck: { concurrency: 3, perNode: { concurrency: 2 } } },
  });
  const rate = { count: startsMax, perMs: 24 * 60 * minuteMs };
  node.host("route", route, {
    work: { route: { rate, requeue: true, attempts: 5, pauseMs: 10 } },
  });
  node.host("order", order, { work: { order: { attempts: 1 } } });
  node.host("shelf", shelf, { work: { pack: { attempts: 1 } } });
}

/** The field `weight` has grams, or kilograms. */
export function hostParcels(node: Depot, unit: "g" | "kg"): void {
  node.host("parcel", parcel, {
    index: {
      weight: unit === "g"
        ? ({ context }) => context.grams
        : ({ context }) => context.grams / 1_000,
    },
  });
}

export function hostLabels(node: Depot): void {
  // deno-lint-ignore no-explicit-any
  (node as any).host("label", label);
}

/** It has no `identify`, and `authorize` adds this user. */
export function serveDepot(node: Depot, user: string) {
  const dock = {
    events: ["load"],
    authorize: () => ({ add: { user } }),
    view: { snapshot: () => ({}), replies: { load: Number } },
  } as const;
  return serve(node, { dock, ramp: dock });
}
