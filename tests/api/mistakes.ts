/**
 * The compiler refuses wrong uses of actors, in words that people understand. tests/check_types.ts compiles them.
 *
 * @module
 */
import { root } from "../architecture/source.ts";

const names = ['"counter"', '"jobs"', '"pinger"'];

/** A text, followed by a union of exactly these members. Deno orders them by their first use in any file of its run. */
function inAnyOrder(text: string, ...members: string[]): RegExp {
  const member = `(${members.join("|")})`;
  return new RegExp(
    `${text} '${member}( \\| ${member}){${members.length - 1}}'\\.`,
  );
}

/** Mistakes, and the first line of what the compiler says, or something in its whole text. */
export const mistakes: Readonly<Record<string, string | RegExp>> = {
  'counter.send({ type: "ad", n: 1 });':
    `Type '"ad"' is not assignable to type '"add"'.`,
  'counter.send({ type: "add", n: "1" });':
    "Type 'string' is not assignable to type 'number'.",
  'counter.send({ type: "get" });':
    /Type '"get"' is not assignable to type '"add"'[^]*SentUnlessItNeedsAsk/,
  'startNode({ overlays: { town: { symmetric_key: "key" } }, topologys: {} });':
    /'topologys' does not exist/,
  'counter.ask({ type: "gte" });':
    /Type '"gte"' is not assignable to type '("get" \| "add"|"add" \| "get")'\./,
  'jobs.send({ type: "square", n: 1 });':
    "Type '\"square\"' is not assignable to type '\"every event of this actor has a `reply`: use `ask`\"'.",
  'node.actor("countr");': inAnyOrder(
    `Argument of type '"countr"' is not assignable to parameter of type`,
    "Pid",
    "NamedProcess",
    ...names,
  ),
  'node.spawn("countr", logic.counter);': inAnyOrder(
    `Argument of type '"countr"' is not assignable to parameter of type`,
    ...names,
  ),
  'node.spawn("counter", logic.worker);':
    `Argument of type '"counter"' is not assignable to parameter of type '"counter" & { "its logic does not understand": { type: "add"; n: number; } | { type: "get"; reply: Reply<number>; }; }'.`,
  'node.spawn("pinger", logic.pinger);': "Expected 3 arguments, but got 2.",
  'node.spawn("jobs", logic.worker, { groups: ["job"] });': inAnyOrder(
    `Type '"job"' is not assignable to type`,
    ...names,
  ),
  'node.spawn("counter", logic.counter, { erlang: { add: { n: t.text } } });':
    "Type 'TermType<string>' is not assignable to type 'TermReader<number>'.",
  'node.spawn("counter", logic.counter, { erlang: { ad: { n: t.int } } });':
    `Object literal may only specify known properties, and 'ad' does not exist in type 'ErlangShapes<{ type: "add"; n: number; } | { type: "get"; reply: Reply<number>; }>'.`,
  'stock.ask({ type: "lefd", article: "tea" });':
    `Type '"lefd"' is not assignable to type '"left"'.`,
  'rooms.actor("room");': /"pass a key as the second argument for": "room"/,
  'rooms.actor("counter", "1");': /wrap its type in ByKey"/,
  'rooms.list("rom");': /^(?![^]*"counter").*check the name/,
  'rooms.list("counter");': /wrap its type in ByKey"/,
  'rooms.host("counter", sized);': /wrap its type in ByKey"/,
  'rooms.host("room", sized, { store: false });': /Property 'input' is missing/,
  'rooms.host("room", sized);': /needs the option requireCreate or input/,
  'rooms.host("room", sized, { replace: true });': /requireCreate: true"/,
  'builds.host("build", build, { logs: { outptu: { keep: 1 } } });':
    /"ByKey declares only": ("output" \| "tests"|"tests" \| "output")/,
  'builds.host("build", build, { index: { comit: () => "" } });':
    /"ByKey declares only": "commit"/,
  'builds.host("build", build, misspelt);':
    /"ByKey declares only": ("output" \| "tests"|"tests" \| "output")/,
  'builds.host("build", build, { migrate: (old: StoredState<{ sha: string }>) => old });':
    /Property 'commit' is missing/,
  'builds.host("report", report, { logs: { txet: { keep: 1 } } });':
    /"ByKey declares only": "text"/,
  'builds.host("report", report, { index: { onwer: () => "" } });':
    /"ByKey declares only": "owner"/,
  "serve(rooms, { counter: { events: [], authorize: () => true, view: () => ({}) } });":
    /SpawnedUnlessDeclaredByKey/,
  'serve(rooms, { room: { events: [], authorize: () => true, view: () => ({ status: "paid" }) } });':
    /rename your field/,
  'void ({ bye: "ann" } satisfies Partial<EventOf<typeof sized>>);':
    /'bye' does not exist/,
  "setup({ types }).createMachine({ on: { close: { actions: reply(() => 1) } } });":
    "Type 'number' is not assignable to type '\"this event has no `reply`\"'.",
};

/**
 * What TypeScript 7 says instead. It reports only the last overload. docs/guides/actors.md explains the
 * messages that mislead.
 */
export const wordingOfTypeScript7: typeof mistakes = {
  'rooms.host("room", sized, { store: false });':
    /Property 'requireCreate' is missing/,
  'rooms.host("room", sized, { replace: true });':
    /Property 'requireCreate' is missing/,
};

/** A program with all the mistakes, each on a line of its own. */
export const mistakenProgram = `
  import { type ByKey, type EventOf, type Node, reply, startNode } from "rookery";
  import { fromSteps, type StoredState } from "rookery/durable";
  import { t } from "rookery/erlang";
  import { serve } from "rookery/serve";
  import { setup } from "xstate";
  import * as logic from "${new URL("tests/processes/typed/actors.ts", root)}";
  declare const node: Node<Pick<logic.Actors, "counter" | "jobs" | "pinger">>;
  const types = { events: {} as { type: "close" } };
  const sized = setup({ types: { input: 0, events: {} as { type: "move"; by: string } } }).createMachine({});
  declare const rooms: Node<{ room: ByKey<typeof sized>; counter: typeof sized }>;
  const build = setup({ types: { context: {} as { commit: string } } }).createMachine({ context: { commit: "" } });
  const report = fromSteps(async () => "");
  const misspelt = { logs: { output: { keep: 1 }, test: { keep: 1 } } };
  declare const builds: Node<{
    build: ByKey<typeof build, { commit: string }, { output: string; tests: string }>;
    report: ByKey<typeof report, { owner: string }, { text: string }>;
  }>;
  const counter = node.actor("counter"), jobs = node.actor("jobs");
  const stock = node.process("stock@shop@10.0.0.1", { left: { article: t.text } });
${Object.keys(mistakes).join("\n")}
`;
