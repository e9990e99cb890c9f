import assert from "node:assert/strict";
import type { ByKey } from "rookery";
import { connect } from "rookery/client";
import { append, logOf, MemoryStore } from "rookery/durable";
import { serve } from "rookery/serve";
import { fromPromise, setup } from "xstate";
import { ENDLESS } from "../../src/durable/format/logs.ts";
import { Replicas } from "../durable/replicas.ts";

/** A replica with a chat, and a client. The answer has the characters of the question: `!` throws, and `#` is hidden. */
async function served() {
  const all = new Replicas<{
    chat: ByKey<typeof chat, unknown, Record<"answer" | "messages", string>>;
  }>();
  const { clock } = all.sim.host("10.0.0.9");
  const sleep = (ms: number) =>
    new Promise((resolve) => clock.setTimeout(() => resolve(0), ms));
  const think = fromPromise<void, string>(({ self, input }) =>
    logOf(self, "answer").pipe(async function* () {
      for (const token of input) {
        await sleep(1_000);
        if (token === "!") throw new Error("The model has failed");
        yield token;
      }
    }())
  );
  const chat = setup({
    types: { events: {} as { type: "say" | "note"; text: string } },
    actors: { think },
  }).createMachine({
    initial: "idle",
    on: {
      say: { target: ".thinking", reenter: true },
      note: { actions: append("messages", ({ event }) => event.text) },
    },
    states: {
      idle: {},
      thinking: {
        invoke: {
          src: "think",
          input: ({ event }) => event.text,
          onDone: "idle",
          onError: "idle",
        },
      },
    },
  });
  const start = async (store = all.store) => {
    const node = await all.start(store);
    node.host("chat", chat, { logs: { answer: { pipedBy: "think" } } });
    const view = (text: string) => {
      world.viewed.push(text);
      assert.notEqual(text, world.throwsAt);
      return text.startsWith("#") ? undefined : text;
    };
    const api = serve(
      node,
      {
        chat: {
          events: ["say"],
          async authorize({ snapshot }): Promise<boolean> {
            await world.authorizing(snapshot);
            return world.isAllowed;
          },
          view: {
            snapshot: () => ({}),
            logs: { answer: view, messages: view },
          },
        },
      },
      { clock, onError: (error): void => void world.errors.push(error) },
    );
    return { node, api, own: node.actor("chat", "7") };
  };
  let replica = await start();
  const client = connect<typeof replica.api>("http://localhost/api", {
    clock,
    async fetch(url, init): Promise<Response> {
      const body = await world.network(init.body as string);
      return await replica.api(new Request(url, { ...init, body }));
    },
  });
  const page = client.actor("chat", "7");
  const world = {
    client,
    page,
    store: all.store,
    isAllowed: true,
    /** Runs at the start of `authorize`. */
    authorizing: (_snapshot: () => unknown): unknown => undefined,
    /** The entries that the view has got. */
    viewed: [] as string[],
    throwsAt: undefined as string | undefined,
    errors: [] as unknown[],
    network: (body: string): string | Promise<string> => body,
    settle: <Value>(work: Promise<Value>) => all.sim.settle(work),
    pass: (ms: number) => all.sim.advanceAsync(ms),
    say: (text: string) => world.settle(replica.own.ask({ type: "say", text })),
    async note(...texts: string[]) {
      for (const text of texts) {
        await world.settle(replica.own.ask({ type: "note", text }));
      }
    },
    /** What a loop gets, with `|` for `isFirst`, and then the code that it throws. */
    async answer(options: object = {}) {
      let text = "";
      try {
        for await (
          const { value, isFirst } of page.log("answer").follow({
            untilEnd: true,
            ...options,
          })
        ) {
          text += `${isFirst ? "|" : ""}${value}`;
        }
        return text;
      } catch (error) {
        return `${text} ${Object(error).code ?? error}`;
      }
    },
    /** Replaces the replica by one whose store has these messages. */
    async restore(...texts: string[]) {
      const old = replica, next = await start(new MemoryStore());
      for (const text of texts) {
        await world.settle(next.own.ask({ type: "note", text }));
      }
      replica = next;
      await world.settle(old.node.stop());
      await world.pass(10_000);
    },
    async [Symbol.asyncDispose]() {
      client.close();
      await all[Symbol.asyncDispose]();
    },
  };
  return world;
}

Deno.test("a page gets each answer to its end, or the reason why not", async () => {
  await using world = await served();
  assert.equal(await world.settle(world.answer()), " norun");
  const answers = {
    one: "|one",
    "": "",
    "#a#b#": "|ab",
    "a!": "|a failed",
    two: "|two",
  };
  for (const [text, expected] of Object.entries(answers)) {
    await world.settle(world.page.ask({ type: "say", text }));
    assert.equal(await world.settle(world.answer()), expected);
    assert.equal(await world.settle(world.answer()), expected);
  }
  assert.equal(await world.settle(world.answer({ after: 10 })), "wo");
  assert.equal(world.client.connection.getSnapshot().status, "idle");
});

Deno.test("a page's loop goes on in its run through new streams, and never in the next run", async () => {
  await using world = await served();
  await world.say("abcd");
  const whole = world.answer();
  for (let left = 4; left > 0; left--) {
    await world.pass(900);
    world.client.reconnect();
  }
  assert.equal(await world.settle(whole), "|abcd");

  await world.say("ef");
  const short = world.answer(), online = Promise.withResolvers<void>();
  await world.pass(1_500);
  world.network = (body) => online.promise.then(() => body);
  world.client.reconnect();
  await world.pass(2_000);
  await world.say("gh");
  await world.pass(3_000);
  online.resolve();
  assert.equal(await world.settle(short), "|e replaced");
});

Deno.test("a page's loop ends with its signal, its permission and its client", async () => {
  await using world = await served();
  await world.say("a".repeat(99));
  const stop = new AbortController();
  const endings = {
    enough: () => stop.abort("enough"),
    forbidden: () => (world.isAllowed = false, world.client.reconnect()),
    closed: () => world.client.close(),
  };
  for (const [code, end] of Object.entries(endings)) {
    world.isAllowed = true;
    const answer = world.answer(
      code === "enough" ? { signal: stop.signal } : {},
    );
    await world.pass(1_500);
    end();
    assert.match(await world.settle(answer), new RegExp(`^\\|a+ ${code}$`));
  }
  assert.match(await world.answer({ after: -1 }), /RangeError/);
  assert.match(await world.answer({ untilEnd: 1 }), /TypeError/);
});

Deno.test("without untilEnd, a page's loop yields each entry once", async () => {
  await using world = await served();
  await world.note("a", "b", "c");
  const loop = world.page.log("messages", { last: 2 }).follow();
  const next = async () => (await world.settle(loop.next())).value?.value;
  assert.deepEqual([await next(), await next()], ["b", "c"]);
  world.client.reconnect();
  await world.note("d", "e", "f");
  assert.deepEqual([await next(), await next(), await next()], ["d", "e", "f"]);
  await loop.return();
});

for (
  const restored of [
    ["a"],
    ["a", "x", "c"],
    ["a", "x", "y", "z"],
    [],
    ["a", "b", "c", "d"],
  ]
) {
  Deno.test(`after a restore, a page that had a,b,c shows [${restored}]`, async () => {
    await using world = await served();
    const log = world.page.log("messages");
    log.subscribe(() => {});
    await world.note("a", "b", "c");
    await world.pass(1_000);
    const [oldest] = log.getSnapshot();
    await world.restore(...restored);
    await world.note("new");
    await world.pass(1_000);
    assert.deepEqual(log.getSnapshot().map(({ value }) => value), [
      ...restored,
      "new",
    ]);
    assert.equal(log.getSnapshot()[0] === oldest, restored.includes("b"));
  });
}

Deno.test("a page reads large entries in parts, and another caller is refused beyond a limit", async () => {
  await using world = await served();
  const names = [..."a#bcd#efgh"], log = world.page.log("messages");
  await world.note(...names.map((name) => name.repeat(2_200_000)));
  let requests = 0;
  world.network = (body) => (requests++, body);
  const read = async (range: object) =>
    (await world.settle(log.read(range))).map(({ value }) => value[0]).join("");
  assert.equal(await read({}), "abcdefgh");
  assert.equal(requests, 9);
  assert.equal(await read({ last: 4 }), "efgh");
  assert.equal(await read({ before: 8, limit: 3 }), "cde");
  assert.equal(await read({ after: 1, limit: 2 }), "bc");
  world.network = (body) => body.replace(',"inParts":true', "");
  assert.equal(await read({ last: 5 }), "defgh");
  await assert.rejects(read({}), { code: "invalid", message: /Ask for fewer/ });
});

Deno.test("an open subscription drops the entries that the store has lost", async () => {
  await using world = await served();
  const log = world.page.log("messages"), other = new MemoryStore();
  log.subscribe(() => {});
  await world.note("a", "b", "c");
  await world.pass(1_000);
  const writes = [{ name: "messages", bodies: ['"a"', '"x"'], keep: ENDLESS }];
  const commit = { lease: "a", stamp: "a 1", claims: false, logs: { writes } };
  const row = {
    id: "chat/7",
    seq: 0,
    state: "{}",
    value: "",
    dueAtMs: null,
    writer: "",
    steps: [],
  };
  await other.append([{ ...row, status: "active", commit }]);
  world.store.readLogs = (queries) => other.readLogs(queries);
  await world.note("wakes the follower");
  await world.pass(1_000);
  assert.deepEqual(log.getSnapshot(), [
    { n: 1, value: "a" },
    { n: 2, value: "x" },
  ]);
});

Deno.test("a page's loop starts its answer again if the store has other entries", async () => {
  await using world = await served();
  await world.say("#abc");
  const answer = world.answer();
  await world.pass(3_500);
  world.network = (body) => body.replace(/("mark":\[\d+),-?\d+/, "$1,0");
  world.client.reconnect();
  assert.equal(await world.settle(answer), "|ab|abc");
});

Deno.test("a page's loop gets an entry that is too large for one update", async () => {
  await using world = await served();
  const texts = ["a".repeat(450_000), "b"];
  const loop = world.page.log("messages").follow();
  for (const text of texts) {
    await world.note(text);
    assert((await world.settle(loop.next())).value?.value === text);
  }
  await loop.return();
});

Deno.test("a page's loop goes on after an error of the server", async () => {
  await using world = await served();
  await world.say("ab");
  world.authorizing = () => {
    if (world.errors.length === 0) throw new Error("The database is away");
  };
  assert.equal(await world.settle(world.answer()), "|ab");
  assert.equal(world.errors.length, 1);
});

Deno.test("a page's loop that was refused gets no later entries, however slowly it reads", async () => {
  await using world = await served();
  await world.note("a");
  const loop = world.page.log("messages").follow();
  assert.equal((await world.settle(loop.next())).value?.value, "a");
  for (const isAllowed of [false, true]) {
    world.isAllowed = isAllowed;
    world.client.reconnect();
    await world.pass(100);
  }
  await world.note("b");
  await world.pass(100);
  await assert.rejects(world.settle(loop.next()), { code: "forbidden" });
});

Deno.test("the view doesn't get an entry whose step has taken the permission away", async () => {
  await using world = await served();
  world.authorizing = (snapshot) => snapshot();
  const log = world.page.log("messages");
  log.subscribe({});
  await world.note("a");
  await world.pass(100);
  world.isAllowed = false;
  await world.note("secret");
  await world.pass(2_000);
  assert.equal(log.error?.code, "forbidden");
  assert.deepEqual(world.viewed, ["a"]);
});

Deno.test("after a restore that has lost only hidden entries, a page gets those that take their numbers", async () => {
  await using world = await served();
  const log = world.page.log("messages");
  log.subscribe(() => {});
  await world.note("a", "#b", "#c");
  await world.pass(1_000);
  await world.restore("a");
  await world.note("new");
  await world.pass(1_000);
  assert.deepEqual(log.getSnapshot().map(({ value }) => value), ["a", "new"]);
});

Deno.test("a loop that has begun with the last entries skips none after a reconnect or a retry", async () => {
  for (const [before, expected] of [["", "abcd"], ["xyz", "yzabcd"]] as const) {
    for (const fault of ["network", "view"]) {
      await using world = await served();
      await world.note(...before);
      const loop = world.page.log("messages", { last: 2 }).follow();
      let text = "";
      const read = (async () => {
        for await (const { value } of loop) {
          if ((text += value).endsWith("d")) break;
        }
      })();
      await world.pass(1_000);
      const online = Promise.withResolvers<void>();
      world.network = (body) => online.promise.then(() => body);
      if (fault === "network") world.client.reconnect();
      else world.throwsAt = "a";
      await world.note(..."abcd");
      await world.pass(1_000);
      world.throwsAt = undefined;
      online.resolve();
      await world.settle(read);
      assert.equal(text, expected, fault);
    }
  }
});

Deno.test("a signal ends the subscription of a loop that nobody reads on", async () => {
  await using world = await served();
  await world.note("a", "b");
  const stop = new AbortController();
  const loop = world.page.log("messages").follow({ signal: stop.signal });
  await world.settle(loop.next());
  stop.abort();
  assert.equal(world.client.connection.getSnapshot().status, "idle");
  await assert.rejects(loop.next(), { name: "AbortError" });
});
