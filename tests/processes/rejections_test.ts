import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { markHarmless } from "../../src/ports/rejections.ts";

/** Other runtimes don't let a test replace their globals. */
const ignore = !navigator.userAgent.startsWith("Deno");

/** Gives these properties other values until the end of the scope. Undefined removes one. */
function replaced(owner: object, values: object): Disposable {
  const stack = new DisposableStack();
  for (const key of Reflect.ownKeys(values)) {
    const before = Object.getOwnPropertyDescriptor(owner, key);
    const value = Reflect.get(values, key);
    stack.defer(() => {
      Reflect.deleteProperty(owner, key);
      if (before) Object.defineProperty(owner, key, before);
    });
    Reflect.deleteProperty(owner, key);
    if (value !== undefined) Reflect.set(owner, key, value);
  }
  return stack;
}

/** Removes the errors that other tests have marked, so that the next mark is the first. */
const unmarked = { [Symbol.for("rookery.harmless")]: undefined };

function wrapped(error: Error, times: number): Error {
  return times === 0
    ? error
    : new Error("", { cause: wrapped(error, times - 1) });
}

Deno.test({
  name:
    "on Deno, only a rejection with a harmless error, or with a wrapper around one, counts as handled",
  ignore,
}, () => {
  const target = new EventTarget(), harmless = new Error("stopped");
  using _ = replaced(globalThis, {
    ...unmarked,
    addEventListener: target.addEventListener.bind(target),
  });
  markHarmless(harmless);
  const isHandled = (reason: unknown) =>
    !target.dispatchEvent(
      Object.assign(new Event("unhandledrejection", { cancelable: true }), {
        reason,
      }),
    );
  const circular = new Error("circular");
  circular.cause = circular;
  const among = new AggregateError([new Error("other"), harmless]);
  for (const reason of [harmless, wrapped(harmless, 8), among]) {
    assert(isHandled(reason));
  }
  const others = [new Error("bug"), wrapped(harmless, 9), { cause: harmless }];
  for (const reason of [...others, circular, "text", undefined]) {
    assert(!isHandled(reason));
  }
});

/** Imitates Node, or Bun, in which an error has been marked as harmless. */
function runtime(globals: object = {}) {
  const ticks: (() => void)[] = [], timers: (() => void)[] = [];
  const process = Object.assign(new EventEmitter(), {
    nextTick: (task: () => void) => ticks.push(task),
  });
  const repeated: unknown[] = [], stack = new DisposableStack();
  stack.use(replaced(globalThis, {
    ...unmarked,
    ...globals,
    Deno: undefined,
    process,
    setTimeout: (task: () => void) => timers.push(task),
  }));
  stack.use(
    replaced(Promise, { reject: (why: unknown) => repeated.push(why) }),
  );
  const harmless = new Error("stopped");
  markHarmless(harmless);
  const run = (tasks: (() => void)[]) => {
    for (const task of tasks.splice(0)) task();
  };
  return {
    process,
    harmless,
    /** The rejections that were made again, for the runtime to handle as usual. */
    repeated,
    reject: (reason: unknown) => process.emit("unhandledRejection", reason),
    listeners: () => process.listenerCount("unhandledRejection"),
    runTicks: () => run(ticks),
    runTimers: () => run(timers),
    [Symbol.dispose]: () => stack.dispose(),
  };
}

Deno.test({
  name:
    "on Node, rejections that aren't harmless are repeated without a listener, which then returns once",
  ignore,
}, () => {
  using node = runtime();
  for (const reason of ["first", node.harmless, "second"]) node.reject(reason);
  assert.equal(node.listeners(), 1, "it stays for the rest of the turn");
  node.runTicks();
  assert.deepEqual([node.repeated, node.listeners()], [["first", "second"], 0]);
  node.runTimers();
  assert.equal(node.listeners(), 1);
});

Deno.test({
  name: "on Node, a program with its own listener gets each rejection once",
  ignore,
}, () => {
  using node = runtime();
  const heard: unknown[] = [];
  node.process.on("unhandledRejection", (reason) => heard.push(reason));
  node.reject("bug");
  node.runTicks();
  assert.deepEqual([heard, node.repeated], [["bug"], []]);
});

Deno.test({
  name: "on Bun, a rejection that isn't harmless is repeated at once",
  ignore,
}, () => {
  using bun = runtime({ Bun: {} });
  bun.reject("bug");
  assert.deepEqual([bun.repeated, bun.listeners()], [["bug"], 0]);
});
