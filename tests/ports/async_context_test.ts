import assert from "node:assert/strict";
import { createHook } from "node:async_hooks";
import { currentContext } from "../../src/ports/async_context.ts";

// Only Node calls the hook. On Deno and Bun, such tools see no context at all.
Deno.test("a captured context is no open handle by the rule of Jest's --detectOpenHandles", () => {
  const open: string[] = [];
  const hook = createHook({
    init(_id, type, _trigger, resource: { hasRef?(): boolean }): void {
      if (resource.hasRef?.() ?? true) open.push(type);
    },
  }).enable();
  currentContext();
  hook.disable();
  assert.deepEqual(open, []);
});
