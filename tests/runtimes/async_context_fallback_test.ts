/**
 * Async contexts on a version of Deno that lacks the undocumented functions which `async_context.ts` prefers.
 *
 * @module
 */
import assert from "node:assert/strict";
import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";

type Contexts = typeof import("../../src/ports/async_context.ts");

/** Loads a second copy of the module while those functions are hidden. */
async function withoutCore(): Promise<Contexts> {
  const url = new URL("../../src/ports/async_context.ts", import.meta.url);
  const internal = Object(Deno)[Object(Deno).internal], { core } = internal;
  internal.core = { ...core };
  delete internal.core.getAsyncContext;
  try {
    return await import(`${url}?fallback`);
  } finally {
    internal.core = core;
  }
}

Deno.test("without Deno's internal functions, a host's context still hides the caller's, and restores it", async () => {
  const { currentContext, hostContext } = await withoutCore();
  assert.ok(currentContext() instanceof AsyncResource);
  const tenant = new AsyncLocalStorage<string>();
  const outside = hostContext(), host = tenant.run("host", hostContext);
  const read = (): string | undefined => tenant.getStore();
  await tenant.run("caller", async () => {
    assert.equal(outside.run(read), undefined);
    assert.equal(await host.run(() => Promise.resolve().then(read)), "host");
    assert.throws(() => host.run(() => assert.fail("thrown")), /thrown/);
    host.run(() => tenant.enterWith("entered"));
    assert.deepEqual([host.run(read), read()], ["host", "caller"]);
  });
});
