import assert from "node:assert/strict";
import {
  type AnyActorRef,
  type Observer,
  type Snapshot,
  toPromise,
} from "xstate";
import { ActorHandle } from "../../../src/processes/typed/actor_handle.ts";
import { ActorReference } from "../../../src/processes/typed/actor_reference.ts";
import { Listeners } from "../../../src/processes/typed/listeners.ts";
import { waitForCount } from "../../../src/processes/typed/waits.ts";
import type { Target } from "../../../src/protocol/messaging/messaging_host.ts";
import { loneNode } from "../../protocol/lone_node.ts";

/** A node with handles. `errors` has what it would report as failures of listeners. */
function withHandles() {
  const node = loneNode(), errors: unknown[] = [];
  const handles = {
    ...node,
    listenerFailed: (error: unknown) => void errors.push(error),
    unreachable: () => "",
    keyAdvice: () => undefined,
    passRefusal: (refuse: () => void) => refuse(),
    listeners: new Listeners(() => () => {}),
  };
  const handleOf = (name: string, target: Target = { name, node: "a@h" }) =>
    new ActorHandle(name, target, handles);
  return { ...node, errors, handleOf };
}

Deno.test("a subscriber follows an actor that is known only by its pid", async () => {
  const { handleOf, pid, pass, change } = withHandles(), seen: number[] = [];
  const { unsubscribe } = handleOf("<1.0>", pid)
    .subscribe(({ context }) => seen.push(context));
  await pass();
  change(1);
  await pass();
  unsubscribe();
  assert.deepEqual(seen, [0, 1]);
});

Deno.test("an observer doesn't take an actor for missing while the queue to its node is full", async () => {
  const { handleOf, queue, pass, change } = withHandles();
  const observations = handleOf("room")
    .observations("snapshots", Infinity, undefined, 5_000);
  await observations.next();
  queue.isFull = true;
  const next = observations.next().then(({ value }) => value?.snapshot, String);
  for (let second = 0; second < 10; second++) await pass(1_000);
  queue.isFull = false;
  change(1);
  await pass(1_000);
  assert.deepEqual(await next, { status: "active", context: 1 });
});

Deno.test("a subscriber without a function for errors isn't reported when its own node stops", async () => {
  const { handleOf, messaging, pass, errors } = withHandles();
  const codes: unknown[] = [];
  handleOf("room").subscribe(() => {});
  handleOf("room").subscribe({
    error: (error) => codes.push(Object(error).code),
  });
  await pass();
  messaging.close();
  await pass();
  assert.deepEqual([codes, errors], [["stopped"], []]);
});

Deno.test("a report of who is present turns to the subscribers' node only if the name is ambiguous", async () => {
  const { handleOf, pass } = withHandles(), codes: string[] = [];
  handleOf("hall", { anywhere: "hall" })
    .reportPresent(["ann"], { node: "b@h", timeoutMs: 1_000 })
    .catch(({ code }) => codes.push(code));
  await pass(1_000);
  assert.deepEqual(codes, ["noproc"]);
});

/** A reference, and a function that ends its actor with a snapshot of the status `error`. */
function failing(error: Error) {
  let observer: Observer<Snapshot<unknown>>;
  const ref = new ActorReference({
    name: "order/1",
    target: { type: "order", key: "1" },
    send: () => true,
    follow: (given) => (observer = given, { unsubscribe() {} }),
  });
  function end(): void {
    observer.next!({ status: "error", error, output: undefined });
    observer.complete!();
  }
  return { ref, end };
}

Deno.test("toPromise of a reference rejects if the last snapshot has an error", async () => {
  const error = new Error("no bank"), { ref, end } = failing(error);
  const output = toPromise(ref as unknown as AnyActorRef);
  end();
  await assert.rejects(output, error);
});

Deno.test("the error in a last snapshot is thrown if the subscriber of a reference has no function for it", () => {
  const error = new Error("no bank"), { ref, end } = failing(error);
  ref.subscribe(() => {});
  assert.throws(end, error);
});

Deno.test("a wait for members without a time limit needs no sweeps", async () => {
  const { messaging } = loneNode();
  let count = 0, changed = () => {};
  const waiting = waitForCount(
    1,
    {
      subject: "members",
      count: () => count,
      watch: (onChange) => (changed = onChange, () => {}),
    },
    {},
    messaging,
  );
  assert(!messaging.isWaiting);
  count++;
  changed();
  await waiting;
});
