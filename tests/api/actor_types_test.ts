import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { root } from "../architecture/source.ts";

/** Mistakes, and the first line of what the compiler says. */
const mistakes: Readonly<Record<string, string>> = {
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

const program = `
  import { type Node, reply } from "rookery";
  import { t } from "rookery/erlang";
  import { setup } from "xstate";
  import * as logic from "${new URL("tests/processes/typed/actors.ts", root)}";
  declare const node: Node<Pick<logic.Actors, "counter" | "jobs" | "pinger">>;
  const types = { events: {} as { type: "close" } };
  const counter = node.actor("counter"), jobs = node.actor("jobs");
  const stock = node.process("stock@shop@10.0.0.1", { left: { article: t.text } });
`;

Deno.test("the compiler refuses wrong uses of actors, in words that people understand", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const file = `${folder}/mistakes.ts`;
    const code = Object.keys(mistakes).join("\n");
    await Deno.writeTextFile(file, `${program}\n${code}\n`);
    const cases = fileURLToPath(new URL("actor_types.ts", import.meta.url));
    const config = fileURLToPath(new URL("deno.json", root));
    const { stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["check", "--quiet", "--config", config, file, cases],
      env: { NO_COLOR: "1" },
      stdout: "null",
      stderr: "piped",
    }).output();
    const text = new TextDecoder().decode(stderr);
    // The message, more lines that explain it, the code, and a mark below that.
    const errors = text.matchAll(
      /^TS\d+ \[ERROR\]: (\S.*)\n(?: .*\n)*(\S.*)\n *[~^]/gm,
    );
    const found = [...errors].map(([, message, line]) => [line, message]);
    assert.deepEqual(Object.fromEntries(found), mistakes, text);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
