import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { chartOf } from "../../../src/inspector/chart/chart.ts";
import { crashTestText } from "../../../src/inspector/page/actor/crash_test_text.ts";
import {
  placeText,
  stackLine,
} from "../../../src/inspector/page/actor/stack.ts";
import type { CrashReport } from "../../../src/inspector/watch/frame.ts";
import { ovenMachine } from "../../../src/demo/oven.ts";
import { root } from "../../architecture/source.ts";

const crash: CrashReport = {
  sequence: 1,
  atMs: 1,
  path: "actors/oven",
  value: "burning",
  context: {
    celsius: 333,
    loaves: 6,
    chance: { $: "function" },
    "strange key": { "Map(1)": { a: [{ $: "12n" }, {}, []] } },
    seen: { "Set(1)": ["x"] },
  },
  event: { type: "xstate.after.second.oven.burning" },
  causes: ["The oven burnt out"],
  stack: [`burnOut (${new URL("src/demo/oven.ts", root)}:47:13)`],
};

Deno.test("a crash can be copied as a test, which type-checks and fails with the same error", async () => {
  const test = crashTestText(crash, chartOf(ovenMachine)!.id)!;
  const folder = await Deno.makeTempDir();
  try {
    const file = `${folder}/crash_test.ts`;
    await Deno.writeTextFile(file, test);
    const config = fileURLToPath(new URL("deno.json", root));
    const { success, stdout, stderr } = await new Deno.Command(
      Deno.execPath(),
      {
        args: ["test", "--config", config, "--check", "--allow-env", file],
        env: { NO_COLOR: "1" },
      },
    ).output();
    const output = [stdout, stderr]
      .map((bytes) => new TextDecoder().decode(bytes)).join("\n");
    assert(!success, output);
    assert.match(output, /oven handles after second \.\.\. FAILED/);
    assert.match(output, /The oven burnt out at 333 °C/);
    assert.doesNotMatch(output, /TS\d+/);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("there is no test without an event, or for an actor that isn't a machine", () => {
  const { event: _event, ...started } = crash;
  assert.equal(crashTestText(started, "oven"), undefined);
  const { value: _value, ...port } = crash;
  assert.equal(crashTestText(port, "oven"), undefined);
});

Deno.test("the lines of a stack have a function, a place, and whether they are of a library", () => {
  const texts = [
    "burnOut (file:///app/demo/oven.ts:47:13)",
    "file:///app/main.ts:3:1",
    "executeAction (file:///app/node_modules/xstate/dist/core.js:9:2)",
    "Array.forEach (<anonymous>)",
  ].map(stackLine).map((line) =>
    `${line.name} ${line.file && placeText(line)} ${line.isLibrary}`
  );
  assert.deepEqual(texts, [
    "burnOut demo/oven.ts:47 false",
    "undefined app/main.ts:3 false",
    "executeAction dist/core.js:9 true",
    "Array.forEach undefined true",
  ]);
});
