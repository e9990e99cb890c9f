import assert from "node:assert/strict";
import {
  governSteps,
  stepHostOf,
} from "../../src/durable/actor/step_policy.ts";
import type { Run } from "../../src/statecharts/run.ts";

Deno.test("a step that waits for an unsure lease asks for its renewal, and one that waits for a drain doesn't", () => {
  for (const isLeaseSure of [false, true]) {
    const run = {} as Run, doubted: string[] = [];
    governSteps("ship/1", run, "ship", {
      isLeaseSure,
      mayClaim: !isLeaseSure,
      leaseWatchers: new Set(),
      typeOf: () => ({}),
      logs: { doubt: (id: string) => doubted.push(id) },
    } as never);
    stepHostOf(run).whenMayStart(() => assert.fail("it may not start"));
    assert.deepEqual(doubted, isLeaseSure ? [] : ["ship/1"]);
  }
});
