/**
 * A replay works as people paste it from a terminal, a log or a chat.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  type Plan,
  planOfText,
  textOfPlan,
  withoutSpaces,
} from "../../src/explore/plan.ts";
import { failureOf, outputOf, shop } from "./shop.ts";

const plan: Plan = {
  seed: 1017,
  faults: [
    { kind: "jitter", victim: "all", ms: 500, step: "from start #1" },
    {
      kind: "kill",
      victim: "@node12",
      ms: 20_000,
      step: "after call bank #12",
    },
    {
      kind: "drop",
      victim: "this",
      ms: 1.5,
      step: 'after order/"a\\b" pay #1',
    },
  ],
};
const text = textOfPlan(plan), literal = JSON.stringify(text);
const line = `Replay: explore(test, { limitMs: 5000, replay: ${literal} })`;

function assertMeansPlan(pasted: string): void {
  const comparable = ({ seed, faults }: Plan) => ({
    seed,
    faults: faults.map((it) => ({ ...it, step: withoutSpaces(it.step) })),
  });
  assert.deepEqual(comparable(planOfText(pasted)), comparable(plan), pasted);
}

Deno.test("a replay may have quotes, colours and the rest of its line", () => {
  const forms = [
    literal,
    `${text}"`,
    `'${literal.slice(1, -1)}'`,
    `“${literal.slice(1, -1)}”`,
    `replay: ${literal},`,
    line,
    `  ${line};\r\n`,
    `\`${line}\``,
    `Failed after one fault: No "seed" in 2\n\n${line}`,
    `\x1b[31m${line}\x1b[39m`,
    text.replace("bank", "\x1b[1;33mbank\x1b[0m"),
    text.replaceAll(" ", "\u00a0"),
  ];
  for (const form of forms) assertMeansPlan(form);
});

Deno.test("a replay may be broken at any character, and wrapped at any width", () => {
  for (const whole of [text, line]) {
    for (let at = 1; at < whole.length; at++) {
      const [start, end] = [whole.slice(0, at), whole.slice(at)];
      assertMeansPlan(`${start}\n${end}`);
      assertMeansPlan(`${start.trimEnd()}\r\n    ${end.trimStart()}`);
      if (at < 20) continue;
      assertMeansPlan(whole.replace(new RegExp(`.{${at}}`, "g"), "$&\n"));
    }
  }
});

Deno.test("a replay that is cut off within a fault is refused", () => {
  for (const end of ["; ", "; jit", "500ms", "from start", "start #"]) {
    for (const whole of [text, line]) {
      const cut = whole.slice(0, whole.indexOf(end) + end.length);
      assert.throws(() => planOfText(cut), /Cannot replay/, cut);
    }
  }
});

Deno.test("a pasted line leads to the same error, with the same limitMs", async () => {
  const replay = "seed 1; drop this 20000ms after call bank #1";
  const message = await failureOf(shop(), { replay, limitMs: 5_000 });
  const pasted = message.split("\n").at(-1)!.replace(
    "call ba",
    "call\u00a0ba\n",
  );
  const options = { replay: pasted, runs: 1, faults: ["pause"] };
  assert.equal(await failureOf(shop(), options), message);
  assert.match(
    await outputOf(shop({ isFixed: true }), options),
    /replay passed/,
  );
});
