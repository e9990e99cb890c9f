import assert from "node:assert/strict";
import { AsyncLocalStorage, createHook } from "node:async_hooks";
import { currentContext, startContext } from "../../src/ports/async_context.ts";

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

Deno.test("enterWith within the start's context doesn't reach the next use of that context", () => {
  const tenant = new AsyncLocalStorage<string>(),
    withinStart = tenant.run("start", startContext);
  const seen = ["ann", "bob"].map((by) =>
    withinStart(() => {
      const before = tenant.getStore();
      tenant.enterWith(by);
      return before;
    })
  );
  assert.deepEqual(seen, ["start", "start"]);
});
