/**
 * Random releases of one program. Its actors have counters, and one type of event for each. A release adds, removes or renames a
 * counter or an event, or renames the field of all events. Only a new major version renames counters, and it changes their unit too.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { fromHandlers, reply } from "rookery";
import * as v from "valibot";
import { assign, createMachine, enqueueActions, setup } from "xstate";

/** The initial value of each counter, in the unit of the first major version. */
export const INITIAL = 2 ** 31;

export interface Release {
  readonly major: number;
  /** A compatible release may keep the version of the one before. */
  readonly version: string;
  /** The type of the event, by the number of its counter. */
  readonly events: ReadonlyMap<number, string>;
  /** The field of the events that has their amount. */
  readonly field: string;
  /** Whether a statechart changes its context in place. */
  readonly isInPlace: boolean;
  readonly hasSchema: boolean;
  /** The latest major version that its `migrate` converts. Undefined without that option. */
  readonly knownMajor: number | undefined;
}

/** Returns the releases in their order. The last one has every counter that any release had. */
export function releasesOf(below: (n: number) => number): readonly Release[] {
  const releases: Release[] = [], events = new Map([[0, "add0"], [1, "add1"]]);
  let major = 1, minor = 0, count = 2, field = "amount";
  const release = (): void => {
    const hasMigrate = major > 1 || below(4) === 0;
    releases.push({
      major,
      version: `${major}.${minor}`,
      events: new Map(events),
      field,
      isInPlace: below(2) === 0,
      hasSchema: below(2) === 0,
      knownMajor: hasMigrate ? major + below(2) : undefined,
    });
  };
  release();
  for (let n = 0; n < 5; n++) {
    minor += below(2);
    if (below(3) === 0) field += "x";
    for (let edits = 1 + below(2); edits > 0; edits--) {
      const counter = [...events.keys()][below(events.size)]!, edit = below(6);
      if (edit < 3) events.set(count, `add${count++}`);
      else if (edit === 3) events.set(counter, `${events.get(counter)}x`);
      else if (edit === 4 && events.size > 1) events.delete(counter);
      else if (major < 4) major++;
    }
    release();
  }
  for (let n = 0; n < count; n++) events.set(n, `add${n}`);
  release();
  return releases;
}

/** Odd counters keep their name, so only the version tells their unit. */
export function nameOf(counter: number, major: number): string {
  return counter % 2 === 1 ? `n${counter}` : `n${counter}_v${major}`;
}

export function unitOf(major: number): number {
  return 3 ** (major - 1);
}

function fieldsOf({ events }: Release, major: number, value: unknown): any {
  return Object.fromEntries(
    events.keys().map((counter) => [nameOf(counter, major), value]),
  );
}

export function optionsOf(release: Release): object {
  const { major, knownMajor, hasSchema } = release;
  const field = v.optional(v.number(), INITIAL * unitOf(major));
  const migrate = (stored: any, version: string) => {
    const from = parseInt(version);
    if (from > knownMajor!) throw new Error(`Unknown version ${version}`);
    const fields = Object.entries<number>(stored.context).map(([name, n]) => [
      nameOf(parseInt(name.slice(1)), major),
      n / unitOf(from) * unitOf(major),
    ]);
    return { ...stored, context: Object.fromEntries(fields) };
  };
  return {
    ...hasSchema && { context: v.object(fieldsOf(release, major, field)) },
    ...knownMajor && { migrate },
  };
}

/** Each event answers with its counter, in the unit of the first version. */
export function handlersOf(release: Release): unknown {
  const { major, version, events, field } = release, unit = unitOf(major);
  const handlers = events.entries().map(([counter, type]) => [
    type,
    ({ context }: any, fields: any) =>
      (context[nameOf(counter, major)] += fields[field] * unit) / unit,
  ]);
  return fromHandlers({
    version,
    context: fieldsOf(release, major, INITIAL * unit),
    handlers: Object.fromEntries(handlers),
  });
}

/** The same as a statechart. Its child counts too, has no schema, and is never migrated. */
export function statechartOf(release: Release): unknown {
  const { major, version, events, field } = release, unit = unitOf(major);
  const adding = (name: string, unit: number) =>
    assign(({ context, event }: any) => {
      const sum = context[name] + event[field] * unit;
      return Object.assign(release.isInPlace ? context : {}, { [name]: sum });
    });
  const on = (actionsOf: (counter: number) => unknown[]): any =>
    Object.fromEntries(
      events.entries().map(([n, type]) => [type, { actions: actionsOf(n) }]),
    );
  const child = createMachine({
    context: fieldsOf(release, 1, INITIAL),
    on: on((counter) => [adding(nameOf(counter, 1), 1)]),
  });
  const forward = enqueueActions(({ enqueue, event }: any) =>
    enqueue.sendTo("child", { type: event.type, [field]: event[field] })
  );
  const readChild = (reply as any)(({ self }: any) =>
    self.getSnapshot().children.child.getSnapshot().context
  );
  return setup({ actors: { child } }).createMachine({
    version,
    context: fieldsOf(release, major, INITIAL * unit),
    invoke: { id: "child", src: "child" },
    on: {
      child: { actions: readChild },
      ...on((counter) => [
        adding(nameOf(counter, major), unit),
        forward,
        (reply as any)(({ context }: any) =>
          context[nameOf(counter, major)] / unit
        ),
      ]),
    },
  });
}

/**
 * Only the last of its many rows counts, in place. An event with `isProbe` changes nothing, so that the steps look pure, and
 * one without an amount must fail.
 */
export function ledgerOf({ field }: Release): unknown {
  const book = assign(({ context, event }: any) => {
    if (!event.isProbe) context.rows.at(-1).sum += event[field];
    return {};
  });
  return createMachine({
    context: () => ({
      rows: Array.from({ length: 400 }, () => ({ sum: INITIAL })),
    }),
    on: {
      book: {
        actions: [
          book,
          (reply as any)(({ context }: any) => context.rows.at(-1).sum),
        ],
      },
    },
  } as any);
}
