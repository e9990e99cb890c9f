import assert from "node:assert/strict";
import FakeTimers from "@sinonjs/fake-timers";
import { failureOf, shop } from "../explore/shop.ts";

Deno.test("explore works under fake timers, unless they stop the event loop", async () => {
  const timers = FakeTimers.install({
    toFake: ["setTimeout", "clearTimeout", "Date"],
  });
  const found = await failureOf(shop(), { faults: ["drop"] }).finally(() =>
    timers.uninstall()
  );
  assert.match(found, /^Failed after one fault/);
  const microtasks = FakeTimers.install({ toFake: ["queueMicrotask"] });
  const refusal = failureOf(shop());
  microtasks.uninstall();
  assert.match(await refusal, /can't run while fake timers/);
});
