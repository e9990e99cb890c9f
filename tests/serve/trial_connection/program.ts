/**
 * The machines, `authorize` and `view` of the trial, with switches for their faults.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { reply } from "rookery";
import { append } from "rookery/durable";
import { assign, createMachine, emit } from "xstate";
import { randomOf } from "../trial/values.ts";
import type { Trial } from "./trial.ts";

const dice = randomOf(0),
  word = () => (36 ** 4 + dice(35 * 36 ** 4)).toString(36);

/** Notes of 1 kB each. They compress badly, need escapes, and have characters that a careless cut would break. */
const NOTES = Array.from(
  { length: 4_000 },
  () =>
    Array.from({ length: 71 }, () => `${word()}${word()}🐦`).join("") + '"x',
);

export const notesOf = (kB: number, from: number) =>
  Array.from({ length: kB }, (_, n) => NOTES[(from + n) % NOTES.length]!);

export type Program = ReturnType<typeof programOf>;

export function programOf({ random, now, sleep, check }: Trial) {
  // A board's key ends with its size in kB. An edit changes the length of the note at its `place`, or in the middle.
  const ran: string[] = [],
    revs = new Map<string, number>(),
    first = random(NOTES.length);
  const edit = assign(
    (
      {
        context: { key, rev, notes, counted },
        event: { name, grow = 0, place },
      }: any,
    ) => {
      if (name) ran.push(name);
      revs.set(key, rev + 1);
      const edited = notes.map((note: string, at: number) =>
        at === (place ?? notes.length >> 1) ? "!".repeat(rev % 7) + rev : note
      );
      return {
        rev: rev + 1,
        notes: [...edited, ...notesOf(grow, first + notes.length)],
        counted: name ? [...counted, name] : counted,
      };
    },
  );
  const board = createMachine({
    context: ({ input: key }: any) => ({
      key,
      rev: 0,
      hidden: 0,
      counted: [],
      notes: notesOf(Number(key.split("-")[1]), first),
    }),
    initial: "open",
    states: {
      open: { on: { finish: { target: "over", actions: edit } } },
      over: { type: "final" },
    },
    on: {
      edit: { actions: edit },
      say: {
        actions: [
          append("chat", ({ event }: any) => event.text),
          emit(({ event }: any) => ({ type: "said", n: event.n })),
        ],
      },
      hide: {
        actions: assign({ hidden: ({ context }: any) => context.hidden + 1 }),
      },
      leave: {
        actions: [
          edit,
          ({ context }: any) => void faults.set(context.key, "refuses"),
        ],
      },
      export: { actions: reply((({ event }: any) => event.kB) as never) },
    },
  } as any);
  // The client can't repeat a call to an actor with a name.
  const clerk = createMachine({
    on: {
      work: {
        actions: (
          { event: { name, reply } }: any,
        ) => (ran.push(name), void sleep(400).then(() => reply(name))),
      },
    },
  });

  // A token is "user expiry role".
  const faults = new Map<string, string>(), given = new Map<string, string[]>();
  const reads: string[] = [], viewed: string[] = [];
  /** The users that `identify` no longer knows. */
  const revoked = new Set<string>();
  const hooks = {
    identify: (_user: string): any => {},
    authorize: (_user: string): any => {},
    expired: (): undefined => {},
  };
  const after = (wait: any, value: unknown) =>
    wait ? wait.then(() => value) : value;
  function tokenIn({ headers }: Request) {
    const [user, expiry, role] =
      (headers.get("authorization") ?? headers.get("cookie") ?? "").split(" ");
    return Number(expiry) > now() ? { user: user!, role } : hooks.expired();
  }
  function authorize({ request, operation, caller, key, event }: any) {
    const token = tokenIn(request),
      fault = operation === "read" && faults.get(key);
    if (operation === "read") reads.push(key);
    if (fault === "hangs") return new Promise(() => {});
    check(
      !event?.name || event.name.startsWith(`${caller}:`),
      0,
      "an event came in the name of another user",
    );
    const isAllowed = token && fault !== "refuses" &&
      (!event?.needs || event.needs === token.role);
    return after(hooks.authorize(caller), Boolean(isAllowed));
  }
  function snapshot(
    { context: { key, rev, notes, counted } }: any,
    { caller: user, request }: any,
  ) {
    viewed.push(key);
    if (faults.get(key) === "throws") throw new Error("A faulty view");
    if (faults.get(key) === "swells") return { text: "x".repeat(9 * 2 ** 20) };
    given.set(`${user} ${key} ${rev}`, notes);
    const role = request.headers.get("authorization")?.split(" ")[2];
    return {
      user,
      role,
      rev,
      last: counted.findLast((name: string) => name.startsWith(`${user}:`)),
      notes,
    };
  }
  function checkView(key: string, { user, rev, notes }: any) {
    const real = given.get(`${user} ${key} ${rev}`);
    check(
      real && real.length === notes?.length &&
        real.every((note, at) => note === notes[at]),
      0,
      "a page got what no view gave",
    );
  }
  function identify(request: Request) {
    const user = tokenIn(request)?.user;
    return user &&
      after(hooks.identify(user), revoked.has(user) ? undefined : user);
  }
  function entry(text: string) {
    if (faults.get("chat") === "throws") throw new Error("A faulty view");
    return text;
  }
  const change = (node: any, key: string, more = {}) =>
    node.actor("board", key).ask({ type: "edit", ...more }).catch(() => {});
  return {
    board,
    clerk,
    ran,
    revs,
    faults,
    reads,
    viewed,
    revoked,
    hooks,
    identify,
    authorize,
    snapshot,
    entry,
    checkView,
    change,
  };
}
