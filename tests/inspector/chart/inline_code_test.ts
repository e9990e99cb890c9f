import assert from "node:assert/strict";
import { and, not, or } from "xstate";
import { actionsOf, actionsText } from "../../../src/inspector/chart/action.ts";
import { guardOf, guardText } from "../../../src/inspector/chart/guard.ts";
import { inlineCode } from "../../../src/inspector/chart/inline_code.ts";

/** From text, because each runtime formats the functions of a TypeScript file in its own way. */
const compiled = (source: string): unknown =>
  new Function(`return ${source}`)();

Deno.test("an anonymous function is labelled with its body, without literals", () => {
  const table: [string, string | undefined][] = [
    ["({ context }) =>\n  context.a &&\n  context.b", "context.a && context.b"],
    ["x=>x.some((y)=>y)", "x.some((y)=>y)"],
    ["async ({ a = () => f(1) }) => { await a(); }", "await a()"],
    ["function (a) {\n  // it's so\n  return a /* ) */ > 1;\n}", "a > …"],
    ["({ guard(a) { returned(a); } }).guard", "returned(a)"],
    ["(a) => a === 'x \\' // y' || b", "a === '…' || b"],
    ['(a1) => f(a1, "it\'s", 1234, 0xff, .5, 1_0n)', 'f(a1, "…", …, …, …, …)'],
    ["(a) => { return a && /'/.test('pin'); }", "a && …"],
    [`(a) => a !== "" && a !== " "`, 'a !== "" && a !== "…"'],
    ["(a) => a === `x${`pin`}`", "a === …"],
    ["(a = /pin/) => a", undefined],
    [`() => ${"a".repeat(500)}`, `${"a".repeat(159)}…`],
    ["() => {}", undefined],
    ["(() => 1).bind()", undefined],
  ];
  for (const [source, code] of table) {
    assert.equal(inlineCode(compiled(source)).code, code, source);
  }
});

Deno.test("actions and nested guards show their code, unless an earlier release sent none", () => {
  assert.equal(
    actionsText(actionsOf([compiled("() => f(1)"), "g"])),
    "f(…), g",
  );
  const guard = { type: "inline", code: "a || b" } as const;
  assert.equal(guardText({ type: "not", guard }), "not (a || b)");
  assert.equal(guardText({ type: "inline" }), "unnamed guard");
});

Deno.test("not, or and and keep their meaning after a bundler has renamed them", () => {
  const texts = [not("a"), or(["a", "b"]), and(["a", "b"])].map((guard) =>
    guardText(guardOf(Object.defineProperty(guard, "name", { value: "t" })))
  );
  assert.deepEqual(texts, ["not a", "a or b", "a and b"]);
});
