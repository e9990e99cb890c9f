import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { type ByKey, type Node, startNode } from "rookery";
import {
  append,
  type DurableStore,
  type HostOptions,
  type Log,
  type LogEntry,
  logOf,
  MemoryStore,
} from "rookery/durable";
import { simulation } from "rookery/sim";
import {
  type AnyActorRef,
  assign,
  createActor,
  createMachine,
  enqueueActions,
  fromPromise,
  setup,
  SimulatedClock,
  waitFor,
} from "xstate";
import type { LogReader } from "../../src/durable/logs/reader.ts";
import { StoreAccess } from "../../src/durable/store/store_access.ts";
import { connecting } from "../support/sim_distribution.ts";
import { intercepted } from "../support/store_link.ts";
import { Replicas } from "./replicas.ts";
import { minimalStore } from "./world.ts";

type Work = (
  given: { self: AnyActorRef; signal: AbortSignal },
) => Promise<unknown>;

function chatOf(work: Work = () => Promise.resolve()) {
  return setup({
    types: {
      context: {} as { error?: string },
      events: {} as
        | { type: "say" | "break" | "think"; text?: unknown }
        | { type: "stop" | "note" },
    },
    actors: { think: fromPromise(work) },
    actions: { note: append("answer", "note") },
  }).createMachine({
    context: {},
    initial: "idle",
    on: {
      say: { actions: append("messages", ({ event }) => event.text) },
      note: { actions: "note" },
      break: {
        actions: [
          append("messages", "undone"),
          assign(() => assert.fail("broken")),
        ],
      },
    },
    states: {
      idle: {
        on: {
          think: {
            target: "thinking",
            actions: enqueueActions(({ enqueue, event }) => {
              if (event.text) enqueue(append("messages", () => event.text));
            }),
          },
        },
      },
      thinking: {
        on: { stop: "idle" },
        invoke: {
          src: "think",
          onDone: "idle",
          onError: {
            target: "idle",
            actions: assign({ error: ({ event }) => String(event.error) }),
          },
        },
      },
    },
  });
}

type Actors = {
  chat: ByKey<
    ReturnType<typeof chatOf>,
    unknown,
    { messages: unknown; answer: string }
  >;
};

class Chats extends Replicas<Actors> {
  work: Work = () => Promise.resolve();
  readonly machine = chatOf((given) => this.work(given));

  async open(options: HostOptions = {}, store?: DurableStore) {
    const node = await this.start(store);
    node.host("chat", this.machine, options as never);
    const chat = node.actor("chat", "1"), { sim } = this;
    const ask = (type: string, text?: unknown) =>
      sim.settle(chat.ask({ type: type as "say", text }));
    return {
      node,
      chat,
      ask,
      values: async (name: "messages" | "answer") =>
        (await sim.settle(chat.log(name).read())).map(({ value }) => value),
      /** Resolves to the error of the work. */
      think: async (text?: unknown) => {
        await ask("think", text);
        const idle = chat.waitFor(({ value }) => value === "idle");
        return (await sim.settle(idle)).context.error;
      },
    };
  }

  sleep(ms: number) {
    return new Promise<void>((resolve) =>
      this.sim.clock.setTimeout(resolve, ms)
    );
  }

  async *tokens(text: string, ms = 20) {
    for (const token of text) {
      await this.sleep(ms);
      yield token;
    }
  }
}

/** Collects what a follower gets, until its node stops. */
function followed(log: Log, options?: Parameters<Log["follow"]>[0]) {
  const entries: LogEntry[] = [];
  const ended = (async () => {
    for await (const entry of log.follow(options)) entries.push(entry);
  })().catch((error) => error);
  const text = () =>
    entries.map(({ value, isFirst }) => `${isFirst ? "|" : ""}${value}`).join(
      "",
    );
  return { entries, ended, text };
}

Deno.test("an entry is stored with its step, before the work of that step starts", async () => {
  await using chats = new Chats();
  const { chat, ask, think } = await chats.open();
  let seen;
  chats.work = async ({ self }) => seen = await logOf(self, "messages").read();
  await ask("say", new Map([[1n, new Date(5)]]));
  await assert.rejects(ask("break"), /broken/);
  await think("b");
  const stored = [
    { n: 1, value: new Map([[1n, new Date(5)]]) },
    { n: 2, value: "b" },
  ];
  assert.deepEqual(seen, stored);
  assert.deepEqual(await chats.sim.settle(chat.log("messages").read()), stored);
});

Deno.test("append is reported if a custom action calls it", async () => {
  await using replicas = new Replicas();
  const node = await replicas.start();
  node.host(
    "chat",
    createMachine({
      on: {
        call: {
          actions: [
            (args) => append("called", 1)(args, undefined),
            () => append("returned", 1),
            () => void append("dropped", 1),
          ],
        },
      },
    }),
  );
  await replicas.sim.settle(node.actor("chat", "1").ask({ type: "call" }));
  for (const name of ["called", "returned", "dropped"]) {
    assert.match(
      JSON.stringify(replicas.events),
      RegExp(`${name}.. in a custom action`),
    );
  }
});

Deno.test("messages of one turn append once, although one of them fails and an answer gets lost", async () => {
  await using chats = new Chats();
  let losses = 0;
  const { chat, values } = await chats.open(
    {},
    intercepted(chats.store, async (call, method) => {
      const result = await call();
      if (method === "append" && losses++ < 4) throw new Error("lost");
      return result;
    }),
  );
  await chats.sim.settle(Promise.allSettled([
    chat.ask({ type: "say", text: "a" }),
    chat.ask({ type: "break" }),
    chat.ask({ type: "say", text: "b" }),
  ]));
  assert.deepEqual(await values("messages"), ["a", "b"]);
});

Deno.test("entries don't count as state, and one that can't be stored fails its step", async () => {
  await using chats = new Chats();
  const { ask, values } = await chats.open();
  const large = "x".repeat(4_000_000);
  await ask("say", large);
  await ask("say", large);
  await assert.rejects(
    ask("say", "ü".repeat(2_100_000)),
    /log "messages": Cannot store more than 4194304 bytes/,
  );
  assert.deepEqual(await values("messages"), [large, large]);
  assert.ok((await chats.store.load("chat/1"))!.state.length < 1_000);
});

Deno.test("large entries of many actors are piped and read in several calls of the store", async () => {
  await using chats = new Chats();
  const large = "x".repeat(3 * 2 ** 20), most = new Map<string, number>();
  const { node } = await chats.open(
    {},
    intercepted(chats.store, async (call, method, given) => {
      const result = await call(), name = String(method);
      if (name.endsWith("Logs")) {
        const carried = name === "readLogs" ? result : given[0];
        const { length } = (carried as { bodies: string[] }[])
          .flatMap(({ bodies }) => bodies);
        most.set(name, Math.max(most.get(name) ?? 0, length));
      }
      return result;
    }),
  );
  const go = Promise.withResolvers<string>();
  chats.work = ({ self }) => logOf(self, "answer").pipe([go.promise]);
  const all = [..."1234567"].map((key) => node.actor("chat", key));
  for (const chat of all) await chats.sim.settle(chat.ask({ type: "think" }));
  await chats.sim.advanceAsync(10);
  go.resolve(large);
  await chats.sim.advanceAsync(10);
  const read = await chats.sim.settle(
    Promise.all([...all, ...all].map((chat) => chat.log("answer").read())),
  );
  assert.ok(read.every(([entry]) => entry!.value === large));
  assert.deepEqual(Object.fromEntries(most), { writeLogs: 3, readLogs: 3 });
});

Deno.test("large messages are relayed in several calls of the store", async () => {
  const sizes: number[] = [], body = "x".repeat(3 * 2 ** 20);
  const store = intercepted(new MemoryStore(), (call, method, given) => {
    if (method === "relayLetters") sizes.push((given[0] as unknown[]).length);
    return call();
  });
  const access = new StoreAccess(store, () => 0);
  await Promise.all([..."1234567"].map((to) => access.relay({ to, body })));
  assert.deepEqual(sizes, [3, 3, 1]);
});

Deno.test("a log is read in both directions, across pages", async () => {
  await using chats = new Chats();
  const { node, chat, think } = await chats.open();
  const all = Array.from({ length: 2_500 }, (_, at) => at + 1);
  chats.work = ({ self }) => logOf(self, "answer").pipe(all);
  await think();
  const log = chat.log("answer");
  for (
    const [range, expected] of [
      [{}, all],
      [{ last: 1_200 }, all.slice(1_300)],
      [{ after: 10, limit: 1_100 }, all.slice(10, 1_110)],
      [{ before: 10, limit: 2 }, [8, 9]],
      [{ before: 10, last: 2 }, [8, 9]],
      [{ after: 2, before: 10, limit: 2 }, [3, 4]],
      [{ after: 2_498, last: 9 }, [2_499, 2_500]],
      [{ after: 9_999 }, []],
      [{ before: 1 }, []],
      [{ limit: 0 }, []],
      [{ last: 0 }, []],
    ] as const
  ) {
    const entries = await chats.sim.settle(log.read(range));
    assert.deepEqual(entries.map(({ n }) => n), expected);
    assert.deepEqual(entries.map(({ value }) => value), expected);
  }
  await assert.rejects(log.read({ last: -1 }), /last must be a whole number/);
  await assert.rejects(log.read({ after: "1" as never }), /but is "1"/);
  assert.throws(() => chat.log("rookery.x" as never), /Invalid name/);
  const absent = node.actor("chat", "2").log("answer");
  assert.deepEqual(await chats.sim.settle(absent.read()), []);
  assert.equal(await chats.store.load("chat/2"), undefined);
});

Deno.test("followers on any replica get each token at once, without a step of the machine", async () => {
  await using chats = new Chats();
  const here = await chats.open(), there = await chats.open();
  chats.work = ({ self }) =>
    logOf(self, "answer").pipe(chats.tokens("abc", 1_000));
  const both = [here, there].map(({ chat }) => followed(chat.log("answer")));
  const said = [here, there].map(({ chat }) => followed(chat.log("messages")));
  await here.ask("think", "hi");
  const { seq } = (await chats.store.load("chat/1"))!;
  await chats.sim.advanceAsync(2_400);
  assert.deepEqual(both.map(({ text }) => text()), ["|ab", "|ab"]);
  assert.deepEqual(said.map(({ text }) => text()), ["hi", "hi"]);
  assert.equal((await chats.store.load("chat/1"))!.seq, seq);
  const resumed = followed(there.chat.log("answer"), { after: 1 });
  const latest = followed(there.chat.log("answer"), { last: 0 });
  await chats.sim.advanceAsync(1_000);
  await here.think();
  await chats.sim.advanceAsync(400);
  assert.deepEqual(
    [...both, resumed, latest].map(({ text }) => text()),
    ["|abc|abc", "|abc|abc", "bc|abc", "c|abc"],
  );
  assert.deepEqual(await there.values("answer"), [..."abc"]);
  await chats.sim.settle(there.node.stop());
  assert.equal((await resumed.ended).code, "stopped");
});

Deno.test("after a crash, the log has one clean answer, and a follower sees where it starts", async () => {
  await using chats = new Chats();
  const first = await chats.open();
  chats.work = ({ self }) =>
    logOf(self, "answer").pipe(chats.tokens("abcd", 1_000));
  await first.ask("think");
  const second = await chats.open();
  const { entries, text } = followed(second.chat.log("answer"));
  await chats.sim.advanceAsync(2_500);
  chats.kill(first.node);
  await chats.sim.advanceAsync(30_000);
  assert.equal(text(), "|ab|abcd");
  assert.deepEqual(entries.map(({ n }) => n), [1, 2, 3, 4, 5, 6]);
  assert.deepEqual(await second.values("answer"), [..."abcd"]);
});

Deno.test("a pipe whose lease was revoked writes no more, and its work runs again instead of failing", async () => {
  await using chats = new Chats();
  const { chat, ask, values } = await chats.open();
  const ends: unknown[] = [];
  chats.work = ({ self }) =>
    logOf(self, "answer").pipe(chats.tokens("abc", 100)).catch((error) => {
      ends.push(error.cause);
      throw error;
    });
  const { text } = followed(chat.log("answer"));
  await ask("think");
  await chats.sim.advanceAsync(150);
  await chats.store.endLease((await chats.store.load("chat/1"))!.head!.holder!);
  await chats.sim.advanceAsync(5_000);
  assert.deepEqual(ends, ["handover"]);
  assert.equal(text(), "|a|abc");
  assert.deepEqual(await values("answer"), [..."abc"]);
  assert.deepEqual((await chats.sim.settle(chat.snapshot())).context, {});
});

Deno.test("a pipe is refused as soon as its run is stopped, even if its source hangs", async () => {
  await using chats = new Chats();
  const { ask, values } = await chats.open();
  const ends: unknown[] = [];
  chats.work = async ({ self }) => {
    const log = logOf(self, "answer");
    for (const source of [chats.tokens("abc", 1_000), ["late"]]) {
      await log.pipe(source).catch(({ name }) => ends.push(name));
    }
  };
  await ask("think");
  await chats.sim.advanceAsync(1_500);
  await ask("stop");
  await chats.sim.advanceAsync(1);
  assert.deepEqual(ends, ["AbortError", "AbortError"]);
  await chats.sim.advanceAsync(5_000);
  assert.deepEqual(await values("answer"), ["a"]);
});

Deno.test("a pipe that is stopped cancels a silent source, and leaves no stream locked", async () => {
  await using chats = new Chats();
  const { ask, think } = await chats.open();
  const ended: string[] = [];
  const web = new ReadableStream({ cancel: () => void ended.push("web") });
  const node = new Readable({ read() {} });
  const iterator: AsyncIterableIterator<never> = {
    [Symbol.asyncIterator]: () => iterator,
    next: () => new Promise(() => {}),
    return() {
      ended.push("iterator");
      return Promise.reject(new Error("must not end the process"));
    },
  };
  for (const source of [web, node, iterator]) {
    chats.work = ({ self }) => logOf(self, "answer").pipe(source);
    for (const type of ["think", "stop"]) {
      await ask(type);
      await chats.sim.advanceAsync(10);
    }
  }
  assert.deepEqual(ended, ["web", "iterator"]);
  assert.deepEqual([web.locked, node.destroyed], [false, true]);

  const whole = new ReadableStream({ start: (out) => out.close() });
  chats.work = ({ self }) => logOf(self, "answer").pipe(whole);
  assert.deepEqual([await think(), whole.locked], [undefined, false]);
});

Deno.test("timers fire while a pipe copies a source that never waits", async () => {
  await using chats = new Chats();
  const { think, values } = await chats.open();
  chats.work = ({ self }) =>
    logOf(self, "answer").pipe(function* () {
      let hasFired = false;
      chats.sim.clock.setTimeout(() => hasFired = true, 0);
      for (let n = 0; n < 2_000 && !hasFired; n++) yield n;
    }());
  await think();
  assert.ok((await values("answer")).length < 1_000);
});

Deno.test("a long pipe doesn't wait for a clock that a test moves by hand", async () => {
  const machine = chatOf(({ self }) =>
    logOf(self, "answer").pipe("x".repeat(1_000))
  );
  const actor = createActor(machine, { clock: new SimulatedClock() }).start();
  actor.send({ type: "think" });
  await waitFor(actor, ({ value }) => value === "idle");
  assert.equal((await logOf(actor, "answer").read()).length, 1_000);
});

Deno.test("an attempt that has timed out adds nothing to the answer of the next one", async () => {
  await using chats = new Chats();
  const work = { think: { attempts: 2, timeoutMs: 250, pauseMs: 1 } };
  const { think, values } = await chats.open({ work });
  const sources = [chats.tokens("abcdef", 100), chats.tokens("xyz", 70)];
  chats.work = ({ self }) => logOf(self, "answer").pipe(sources.shift()!);
  assert.equal(await think(), undefined);
  assert.deepEqual(await values("answer"), [..."xyz"]);
});

Deno.test("a pipe waits for a store that fails, holds its source back, and repeats nothing", async () => {
  await using chats = new Chats();
  let pulled = 0, writes = 0, largest = 0, isDown = false;
  const { chat, ask, values } = await chats.open(
    {},
    intercepted(chats.store, async (call, method, given) => {
      const result = await call();
      if (String(method) === "writeLogs") {
        const [batch] = given[0] as { bodies: string[] }[];
        largest = Math.max(largest, batch!.bodies.length);
        isDown ||= ++writes === 2;
      }
      if (String(method).endsWith("Logs") && isDown) throw new Error("down");
      return result;
    }),
  );
  const all = Array.from({ length: 10_000 }, (_, at) => at);
  chats.work = ({ self }) =>
    logOf(self, "answer").pipe(all.values().map(() => pulled++));
  const { entries } = followed(chat.log("answer"));
  await ask("think");
  await assert.rejects(
    chats.sim.settle(chat.log("answer").read({ timeoutMs: 3_000 })),
    { code: "timeout", message: /log "answer" of chat\/1.*down/ },
  );
  assert.ok(pulled <= 1_001);
  assert.match(JSON.stringify(chats.events), /down/);
  isDown = false;
  await chats.sim.advanceAsync(3_000);
  assert.deepEqual(await values("answer"), all);
  assert.deepEqual(entries.map(({ value }) => value), all);
  assert.equal(largest, 1_000);
});

Deno.test("a source that throws, or yields what can't be stored, fails the pipe after the entries before", async () => {
  await using chats = new Chats();
  const { think, values } = await chats.open();
  chats.work = ({ self }) =>
    logOf(self, "answer").pipe(function* () {
      yield* "ab";
      throw new Error("cut off");
    }());
  assert.equal(await think(), "Error: cut off");
  assert.deepEqual(await values("answer"), ["a", "b"]);
  chats.work = ({ self }) => logOf(self, "answer").pipe(["c", { f() {} }]);
  assert.match((await think())!, /log "answer": Cannot store.*function/);
  assert.deepEqual(await values("answer"), ["c"]);
  chats.work = ({ self }) => logOf(self, "answer").pipe(5 as never);
  assert.match((await think())!, /pass an async iterable/);
  assert.deepEqual(await values("answer"), ["c"]);
});

Deno.test("two pipes at once, and piping and appending, are refused", async () => {
  await using chats = new Chats();
  const { ask, think, values } = await chats.open();
  chats.work = ({ self }) =>
    Promise.all(["a", "b"].map((text) => logOf(self, "answer").pipe([text])));
  assert.match((await think())!, /another pipe is writing/);
  chats.work = ({ self }) => logOf(self, "messages").pipe(["x"]);
  assert.match((await think("a"))!, /both pipe and append/);
  await ask("say", "b");
  assert.deepEqual(await values("messages"), ["a", "b"]);

  chats.work = ({ self }) => logOf(self, "answer").pipe(["x"]);
  await think();
  await assert.rejects(ask("note"), {
    name: "TypeError",
    message: /both pipe/,
  });
  // Once the actor has left the memory, only the store knows.
  await chats.sim.advanceAsync(60_000);
  await assert.rejects(ask("note"), /both pipe and append/);
  assert.deepEqual(await values("answer"), ["x"]);
});

Deno.test("a timer or a result that appends to a log that only the store knows as piped parks its actor", async () => {
  await using replicas = new Replicas();
  const mixes = { target: "idle", actions: append("answer", "late") };
  const pipes = fromPromise(({ self }) => logOf(self, "answer").pipe("a"));
  const machine = createMachine({
    initial: "piping",
    states: {
      piping: { invoke: { src: pipes, onDone: "idle" } },
      idle: { on: { timer: "timer", result: "result" } },
      timer: { after: { 10: mixes } },
      result: { invoke: { src: fromPromise(async () => {}), onDone: mixes } },
    },
  });
  const node = await replicas.start(), { sim } = replicas;
  node.host("chat", machine);
  for (const type of ["timer", "result"]) {
    const chat = node.actor("chat", type);
    await sim.settle(chat.create(undefined));
    await sim.advanceAsync(120_000); // it leaves the memory
    await sim.settle(chat.ask({ type }));
    await sim.advanceAsync(3_600_000);
    await assert.rejects(sim.settle(chat.ask({ type: "any" })), {
      code: "parked",
      message: /both pipe and append/,
    });
  }
  assert.deepEqual(replicas.reported("store_warning"), []);
});

Deno.test("keep bounds a log, and a follower that has lost the start of a pipe still learns of it", async () => {
  await using chats = new Chats();
  const logs = { answer: { keep: 2 }, messages: { keep: 1 } };
  const { chat, think, values } = await chats.open({ logs });
  chats.work = ({ self }) => logOf(self, "answer").pipe("abcd");
  await think("a");
  await think("b");
  assert.deepEqual(await values("messages"), ["b"]);
  assert.deepEqual(await values("answer"), ["c", "d"]);
  const { text } = followed(chat.log("answer"), { after: 3 });
  await chats.sim.advanceAsync(1);
  assert.equal(text(), "|cd");
  await assert.rejects(
    chats.open({ logs: { answer: { keep: 0 }, "": {} } }),
    /logs.answer.keep: expected a whole number[^]*Invalid name for a log/,
  );
});

Deno.test("delete removes all logs, and their numbers grow on", async () => {
  await using chats = new Chats();
  const { chat, ask, values } = await chats.open();
  chats.work = ({ self }) => logOf(self, "answer").pipe(chats.tokens("abc"));
  const { entries } = followed(chat.log("messages"));
  await ask("think", "a");
  await chats.sim.advanceAsync(30);
  await chats.sim.settle(Promise.all([
    chat.delete(),
    chat.ask({ type: "say", text: "b" }),
  ]));
  await chats.sim.advanceAsync(100);
  assert.deepEqual(await values("answer"), []);
  assert.deepEqual(await values("messages"), ["b"]);
  assert.deepEqual(entries, [{ n: 1, value: "a" }, { n: 2, value: "b" }]);
});

Deno.test("a reader of pages learns at once that entries are gone", async () => {
  await using chats = new Chats();
  const { chat, ask } = await chats.open();
  await ask("say", "a");
  const pages = (chat.log("messages") as LogReader).pages({ last: 0 });
  const next = async () => (await chats.sim.settle(pages.next())).value;
  assert.deepEqual(await next(), { first: 1, entries: [] });
  const emptied = next();
  void chat.delete();
  assert.deepEqual(await emptied, { first: 2, entries: [] });
  await pages.return();
});

Deno.test("a read of several pages mixes no two answers", async () => {
  await using chats = new Chats();
  let between = () => Promise.resolve<unknown>(undefined);
  const { chat, think, values } = await chats.open(
    {},
    intercepted(chats.store, async (call, method) => {
      const result = await call();
      if (String(method) === "readLogs") await between();
      return result;
    }),
  );
  chats.work = ({ self }) => logOf(self, "answer").pipe("x".repeat(1_001));
  await think();
  chats.work = ({ self }) => logOf(self, "answer").pipe("new");
  between = async () => {
    between = () => Promise.resolve();
    await chat.ask({ type: "think" });
    await chat.waitFor(({ value }) => value === "idle");
  };
  assert.deepEqual(await values("answer"), [..."new"]);
});

Deno.test("sealText covers appended and piped entries", async () => {
  await using chats = new Chats();
  const store = Object.assign(new MemoryStore(), {
    sealText: (text: string) => Promise.resolve(btoa(text)),
    unsealText: (text: string) => Promise.resolve(atob(text)),
  });
  const { chat, think, values } = await chats.open({}, store);
  const { text } = followed(chat.log("answer"));
  chats.work = ({ self }) => logOf(self, "answer").pipe(["secret"]);
  await think("secret");
  assert.equal(text(), "|secret");
  for (const name of ["messages", "answer"] as const) {
    assert.deepEqual(await values(name), ["secret"]);
    const query = {
      id: "chat/1",
      name,
      after: 0,
      before: 9,
      tail: 9,
      limit: 9,
    };
    const [page] = await store.readLogs([query]);
    assert.deepEqual(page!.bodies, [btoa('"secret"')]);
  }
});

Deno.test("readers wait while unsealText fails, and the node warns once", async () => {
  await using chats = new Chats();
  let isDown = true;
  const store = Object.assign(new MemoryStore(), {
    sealText: (text: string) => Promise.resolve(text),
    unsealText: (text: string) =>
      isDown ? Promise.reject(new Error("no key")) : Promise.resolve(text),
  });
  const { chat, ask } = await chats.open({}, store);
  const { text } = followed(chat.log("messages"));
  await ask("say", "a");
  await assert.rejects(chats.sim.settle(chat.log("messages").read()), {
    code: "timeout",
    message: /no key/,
  });
  const warnings = chats.reported("store_warning");
  assert.equal(
    warnings.filter((each) => /chat.1.*no key/.test(each)).length,
    1,
  );
  isDown = false;
  await chats.sim.advanceAsync(2_000);
  assert.equal(text(), "a");
});

Deno.test("another store refuses logs", async () => {
  await using chats = new Chats();
  const store = minimalStore(chats.store),
    lacks = /doesn't support logs/;
  const { ask, think, values } = await chats.open({}, store);
  chats.work = ({ self }) => logOf(self, "answer").pipe([]);
  await assert.rejects(ask("say", "a"), lacks);
  await assert.rejects(values("messages"), lacks);
  assert.match((await think())!, lacks);
  await assert.rejects(chats.open({ logs: { a: {} } }, store), lacks);
});

Deno.test("a node without a store reads and follows through a connected one", async () => {
  const sim = simulation({ seed: 1 });
  const start = (at: number, more = {}) =>
    sim.settle(startNode<Actors>(
      { ...connecting(), name: `n@10.0.0.${at}`, ...more },
      sim.host(`10.0.0.${at}`),
    ));
  const web = await start(1), log = web.actor("chat", "1").log("answer");
  const stop = new AbortController();
  const { text, ended } = followed(log, { signal: stop.signal });
  const host = await start(2, { durable: { store: new MemoryStore() } });
  host.host("chat", chatOf(({ self }) => logOf(self, "answer").pipe("ab")));
  await sim.advanceAsync(20_000);
  await sim.settle(web.actor("chat", "1").ask({ type: "think" }));
  await sim.advanceAsync(100);
  assert.equal(text(), "|ab");
  assert.deepEqual(await sim.settle(log.read({ last: 1 })), [
    { n: 2, value: "b" },
  ]);
  stop.abort("enough");
  assert.equal(await ended, "enough");
  await sim.settle(Promise.all([web.stop(), host.stop()]));
});

Deno.test("a node with another store follows a log from before its host starts, and through a restart", async () => {
  const sim = simulation({ seed: 1 }), shared = new MemoryStore();
  const start = (at: number, store: MemoryStore) =>
    sim.settle(startNode<Actors>(
      { ...connecting(), name: `n@10.0.0.${at}`, durable: { store } },
      sim.host(`10.0.0.${at}`),
    ));
  const web = await start(1, new MemoryStore()), chat = web.actor("chat", "1");
  const { text } = followed(chat.log("messages"));
  for (const [at, expected] of [[2, "2"], [3, "23"]] as const) {
    const host = await start(at, shared);
    host.host("chat", chatOf());
    await sim.advanceAsync(20_000);
    await sim.settle(chat.ask({ type: "say", text: at }));
    await sim.advanceAsync(100);
    assert.equal(text(), expected);
    await sim.settle(host.stop());
    await sim.advanceAsync(3_000);
    await assert.rejects(sim.settle(chat.log("messages").read()), {
      code: "timeout",
    });
  }
  await sim.settle(web.stop());
});

Deno.test("under createActor, each actor has its logs in memory", async () => {
  const machine = chatOf(async ({ self }) => {
    const said = await logOf<string>(self, "messages").read();
    await logOf(self, "answer").pipe(said.map(({ value }) => `${value}!`));
  });
  const [one, other] = [1, 2].map(() => createActor(machine).start());
  const following = logOf(one!, "answer").follow().next();
  one!.send({ type: "think", text: "a" });
  await waitFor(one!, ({ value }) => value === "idle");
  assert.deepEqual((await following).value, {
    n: 1,
    value: "a!",
    isFirst: true,
  });
  await assert.rejects(logOf(one!, "answer").pipe([]), /only work can/);

  other!.subscribe({ error() {} });
  other!.send({ type: "break" });
  assert.deepEqual(await logOf(other!, "messages").read(), []);
});

Deno.test("under spawn too, and leaving the state refuses the pipe", async () => {
  await using chats = new Chats();
  const node = await chats.start() as unknown as Node;
  const seen: unknown[] = [];
  chats.work = async ({ self }) => {
    seen.push(await logOf(self, "messages").read());
    await logOf(self, "answer").pipe(chats.tokens("abc", 1_000))
      .catch(({ name }) => seen.push(name));
  };
  for (const text of ["a", "b"]) {
    const chat = node.spawn(text, chats.machine);
    assert.throws(() => logOf(chat as never, "a"), /handle of a spawned actor/);
    for (const event of [{ type: "think", text }, { type: "stop" }] as const) {
      await chats.sim.settle(chat.ask(event));
      await chats.sim.advanceAsync(10);
    }
  }
  assert.deepEqual(seen, [
    [{ n: 1, value: "a" }],
    "AbortError",
    [{ n: 1, value: "b" }],
    "AbortError",
  ]);
});

Deno.test("a listener on the same node gets all events of a step, although the state keeps only some", async () => {
  await using replicas = new Replicas();
  const node = await replicas.start();
  const machine = createMachine({
    types: {
      events: {} as { type: "show"; lengths: number[] },
      emitted: {} as { type: "part"; text: string },
    },
    on: {
      show: {
        actions: enqueueActions(({ event, enqueue }) => {
          for (const length of event.lengths) {
            enqueue.emit({ type: "part", text: "x".repeat(length) });
          }
        }),
      },
    },
  });
  node.host("chat", machine);
  const chat = node.actor("chat", "1"), got: number[] = [];
  chat.on("part", ({ text }) => got.push(text.length), {
    onMissed: assert.fail,
  });
  const steps = [[1], [70_000, 2], Array(30).fill(4_000), Array(1_500).fill(3)];
  for (const lengths of steps) {
    await replicas.sim.advanceAsync(10);
    await replicas.sim.settle(chat.ask({ type: "show", lengths }));
    assert.ok((await replicas.store.load("chat/1"))!.state.length < 75_000);
  }
  await replicas.sim.advanceAsync(10);
  assert.deepEqual(got, steps.flat());
});

Deno.test("an actor that is parked for its size points to logs", async () => {
  await using replicas = new Replicas();
  const node = await replicas.start();
  const machine = createMachine({
    context: { text: "" },
    invoke: {
      src: fromPromise(() => Promise.resolve("x".repeat(300_000))),
      onDone: { actions: assign({ text: ({ event }) => event.output }) },
    },
  });
  node.host("chat", machine);
  const chat = node.actor("chat", "1");
  await replicas.sim.settle(chat.create(undefined));
  await replicas.sim.advanceAsync(1_000);
  await assert.rejects(replicas.sim.settle(chat.ask({ type: "any" })), {
    code: "parked",
    message: /would take \d+ bytes.*into a log with append/,
  });
});

/** Only compiled. */
export async function types(node: Node<Actors & { plain: ByKey<never> }>) {
  const [entry] = await node.actor("chat", "1").log("answer").read();
  entry!.value satisfies string;
  createMachine({
    on: { say: { actions: append("a", ({ event }) => event.x) } },
  });
  setup({ types: { events: {} as { type: "say" } } }).createMachine({
    // @ts-expect-error the event has no such field
    on: { say: { actions: append("a", ({ event }) => event.x) } },
  });
  createMachine({
    entry: [append("a", entry!), append("a", new Date(0)), append("a", 1n)],
    exit: append("a", { call: 1 }),
  });
  // @ts-expect-error a function gets the arguments of an action
  append("a", (text: string) => text);
  // @ts-expect-error no such log
  node.actor("chat", "1").log("other");
  // @ts-expect-error it declares no logs
  node.actor("plain", "1").log("answer");
}
