/**
 * The compiler refuses wrong uses of actors, in words that people understand. tests/check_types.ts compiles them.
 *
 * @module
 */
import { root } from "../architecture/source.ts";

/** Mistakes, and the first line of what the compiler says. */
export const mistakes: Readonly<Record<string, string>> = {
  'counter.send({ type: "ad", n: 1 });':
    `Type '"ad"' is not assignable to type '"add"'.`,
  'counter.send({ type: "add", n: "1" });':
    "Type 'string' is not assignable to type 'number'.",
  'counter.ask({ type: "gte" });':
    `Type '"gte"' is not assignable to type '"get" | "add"'.`,
  'jobs.send({ type: "square", n: 1 });':
    "Type '\"square\"' is not assignable to type '\"every event of this actor has a `reply`: use `ask`\"'.",
  'node.actor("countr");':
    `Argument of type '"countr"' is not assignable to parameter of type 'Pid | NamedProcess | "counter" | "jobs" | "pinger"'.`,
  'node.spawn("countr", logic.counter);':
    `Argument of type '"countr"' is not assignable to parameter of type '"counter" | "jobs" | "pinger"'.`,
  'node.spawn("counter", logic.worker);':
    `Argument of type '"counter"' is not assignable to parameter of type '"counter" & { "its logic does not understand": { type: "add"; n: number; } | { type: "get"; reply: Reply<number>; }; }'.`,
  'node.spawn("pinger", logic.pinger);': "Expected 3 arguments, but got 2.",
  'node.spawn("jobs", logic.worker, { groups: ["job"] });':
    `Type '"job"' is not assignable to type '"counter" | "jobs" | "pinger"'. Did you mean '"jobs"'?`,
  'node.spawn("counter", logic.counter, { erlang: { add: { n: t.text } } });':
    "Type 'TermType<string>' is not assignable to type 'TermReader<number>'.",
  'node.spawn("counter", logic.counter, { erlang: { ad: { n: t.int } } });':
    `Object literal may only specify known properties, and 'ad' does not exist in type 'ErlangShapes<{ type: "add"; n: number; } | { type: "get"; reply: Reply<number>; }>'.`,
  'stock.ask({ type: "lefd", article: "tea" });':
    `Type '"lefd"' is not assignable to type '"left"'.`,
  "setup({ types }).createMachine({ on: { close: { actions: reply(() => 1) } } });":
    "Type 'number' is not assignable to type '\"this event has no `reply`\"'.",
};

/** A program with all the mistakes, each on a line of its own. */
export const mistakenProgram = `
  import { type Node, reply } from "rookery";
  import { t } from "rookery/erlang";
  import { setup } from "xstate";
  import * as logic from "${new URL("tests/processes/typed/actors.ts", root)}";
  declare const node: Node<Pick<logic.Actors, "counter" | "jobs" | "pinger">>;
  const types = { events: {} as { type: "close" } };
  const counter = node.actor("counter"), jobs = node.actor("jobs");
  const stock = node.process("stock@shop@10.0.0.1", { left: { article: t.text } });
${Object.keys(mistakes).join("\n")}
`;
