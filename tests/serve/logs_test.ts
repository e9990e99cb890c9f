import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import type { ByKey } from "rookery";
import { type ClientLog, connect } from "rookery/client";
import { append, logOf } from "rookery/durable";
import { type Exposed, reauthorize, serve } from "rookery/serve";
import { assign, fromPromise, setup } from "xstate";
import { Replicas } from "../durable/replicas.ts";

interface Logs {
  messages: string;
  answer: string;
  secrets: string;
}

type Event =
  | { type: "say" | "give" | "hide"; text: string }
  | { type: "answer" };

/** Two replicas with a chat of Ann's, and clients that reach them in turn. */
async function chats(changes: object = {}) {
  let tokens!: ReadableStreamDefaultController<string>;
  const chat = setup({
    types: { context: {} as { owner: string }, events: {} as Event },
    actors: {
      think: fromPromise(({ self }) =>
        logOf<string>(self, "answer").pipe(
          new ReadableStream<string>({ start: (own) => void (tokens = own) }),
        )
      ),
    },
  }).createMachine({
    context: { owner: "ann" },
    initial: "idle",
    states: { idle: {}, thinking: { invoke: { src: "think" } } },
    on: {
      say: { actions: append("messages", ({ event }) => event.text) },
      hide: { actions: append("secrets", ({ event }) => event.text) },
      give: {
        actions: [
          assign({ owner: ({ event }) => event.text }),
          append("messages", ({ event }) => `for ${event.text}`),
        ],
      },
      answer: { target: ".thinking", reenter: true },
    },
  });
  const all = new Replicas<{ chat: ByKey<typeof chat, unknown, Logs> }>();
  const nodes = [await all.start(), await all.start()] as const;
  const { clock } = all.sim.host("10.0.0.9");
  const errors: unknown[] = [], clients: { close(): void }[] = [];
  const apis = nodes.map((node) => {
    node.host("chat", chat);
    return serve(node, {
      chat: {
        events: ["say"],
        authorize: async ({ caller, snapshot }) =>
          caller === "root" || caller === (await snapshot())?.context.owner,
        view: {
          snapshot: ({ value }) => ({ value }),
          logs: {
            messages: (text, { caller }) =>
              text.startsWith("#") && caller !== "root" ? undefined : text,
            answer: (token) => token,
          },
        },
        ...changes,
      },
    }, {
      identify: (request: Request) => request.headers.get("user"),
      onError: (error) => errors.push(error),
      clock,
    });
  });
  const own = nodes[0].actor("chat", "7");
  let requests = 0;
  const world = {
    nodes,
    own,
    store: all.store,
    errors,
    user: "ann",
    received: "",
    /** Changes the body of a request, or throws. */
    network: (body: string): string => body,
    /** Clients read nothing until it resolves. */
    reading: Promise.resolve(),
    arrived: (_text: string): unknown => undefined,
    settle: <Value>(work: Promise<Value>) => all.sim.settle(work),
    pass: (ms = 1_500) => all.sim.advanceAsync(ms),
    async ask(event: Event): Promise<void> {
      await world.settle(own.ask(event));
      await world.pass();
    },
    async say(...texts: string[]): Promise<void> {
      await world.settle(
        Promise.all(texts.map((text) => own.ask({ type: "say", text }))),
      );
      await world.pass();
    },
    async stream(...pieces: string[]): Promise<void> {
      for (const piece of pieces) tokens.enqueue(piece);
      await world.pass();
    },
    apis,
    client() {
      const client = connect<typeof apis[0]>("http://localhost/api", {
        clock,
        headers: () => ({ user: world.user }),
        async fetch(url, init) {
          const body = world.network(init.body as string);
          const response = await apis[requests++ % apis.length]!(
            new Request(url, { ...init, body }),
          );
          const recorder = new TransformStream({
            async transform(chunk, controller) {
              await world.reading;
              const text = new TextDecoder().decode(chunk);
              world.received += text;
              world.arrived(text);
              controller.enqueue(chunk);
            },
          });
          return new Response(response.body!.pipeThrough(recorder), response);
        },
      });
      clients.push(client);
      return client;
    },
    tab: () => world.client().actor("chat", "7"),
    async [Symbol.asyncDispose](): Promise<void> {
      for (const client of clients) client.close();
      await all[Symbol.asyncDispose]();
    },
  };
  return world;
}

/** Collects what a subscriber gets: the values of all entries together, or the code of an error. */
function follow(log: ClientLog<string>): string[] {
  const seen: string[] = [];
  log.subscribe({
    next: (entries) => seen.push(entries.map(({ value }) => value).join("")),
    error: ({ code }) => seen.push(code),
  });
  return seen;
}

const numbers = (length: number): string[] =>
  Array.from({ length }, (_, at) => `${at + 1}`);

Deno.test("a page follows the last entries of a log through its view, and a reload shows the same", async () => {
  await using world = await chats();
  const tab = world.tab(), log = tab.log("messages", { last: 3 });
  assert.equal(log, tab.log("messages", { last: 3 }));
  assert.deepEqual(log.getSnapshot(), []);
  const seen = follow(log), whole = follow(tab.log("messages"));
  await world.pass();
  for (const text of ["a", "b", "#private", "c"]) await world.say(text);
  await world.ask({ type: "hide", text: "private" });
  const reloaded = follow(world.tab().log("messages", { last: 3 }));
  await world.pass();
  assert.deepEqual(seen, ["", "a", "ab", "bc"]);
  assert.deepEqual([whole.at(-1), reloaded], ["abc", ["bc"]]);
  assert.deepEqual(log.getSnapshot(), [
    { n: 2, value: "b" },
    { n: 4, value: "c" },
  ]);
  assert.doesNotMatch(world.received, /private/);
  assert.throws(() => tab.log("messages", { last: 0.5 }), /last 0.5 entries/);
  await world.settle(world.own.delete());
  await world.pass();
  assert.deepEqual([seen.at(-1), whole.at(-1), world.errors], ["", "", []]);
});

Deno.test("an observer that reverses its entries gets the next ones in order", async () => {
  await using world = await chats();
  const log = world.tab().log("messages"), seen = follow(log);
  log.subscribe((entries) => (entries as unknown[]).reverse());
  await world.pass();
  for (const text of "abc") await world.say(text);
  assert.deepEqual(seen, ["", "a", "ab", "abc"]);
});

Deno.test("an answer goes on after a reload and on another replica, each token once, and the next answer replaces it", async () => {
  await using world = await chats();
  const log = world.tab().log("answer"), seen = follow(log);
  await world.ask({ type: "answer" });
  await world.stream("<one>");
  const reloaded = follow(world.tab().log("answer"));
  await world.stream("<two>");
  world.received = "";
  const { network } = world;
  world.network = () => assert.fail("offline");
  world.apis[0]!.close();
  await world.stream("<three>");
  world.network = network;
  await world.pass(20_000);
  const whole = "<one><two><three>";
  assert.deepEqual([seen.at(-1), reloaded.at(-1)], [whole, whole]);
  assert.deepEqual(world.received.match(/<\w+>/g), ["<three>", "<three>"]);
  await world.ask({ type: "answer" });
  assert.equal(seen.at(-1), "");
  await world.stream("<new>");
  assert.deepEqual(log.getSnapshot(), [
    { n: 4, value: "<new>", isFirst: true },
  ]);
});

Deno.test("a token costs a tab at most 100 bytes beyond its own, however long the answer and the transcript", async () => {
  await using world = await chats();
  const tab = world.tab();
  tab.subscribe(() => {});
  follow(tab.log("messages"));
  const seen = follow(tab.log("answer"));
  await world.say(...numbers(100));
  await world.ask({ type: "answer" });
  await world.stream(...numbers(2_500));
  world.received = "";
  await world.stream("!");
  assert.equal(seen.at(-1), `${numbers(2_500).join("")}!`);
  // HTTP adds up to 9 bytes to a chunk, and the numbers may get 12 digits longer.
  const { length } = world.received.replaceAll(": alive\n\n", "");
  assert.ok(length <= 1 + 100 - 9 - 12, world.received);
});

Deno.test("nothing queues up for a slow reader, which gets all entries once it reads again", async () => {
  let viewed = 0;
  const messages = (text: string) => (viewed++, text);
  await using world = await chats({
    view: { snapshot: () => ({}), logs: { messages } },
  });
  const seen = follow(world.tab().log("messages"));
  await world.pass();
  const { promise, resolve } = Promise.withResolvers<void>();
  world.reading = promise;
  // Quickly, since the client replaces a stream that is silent for 15 s.
  for (const text of numbers(15)) {
    await world.settle(world.own.ask({ type: "say", text }));
    await world.pass(500);
  }
  assert.ok(viewed < 10, `${viewed} entries were read`);
  resolve();
  await world.pass();
  assert.deepEqual([seen.at(-1), viewed], [numbers(15).join(""), 15]);
});

Deno.test("an entry that is longer than a line of the stream arrives whole, also if the stream ends within it", async () => {
  await using world = await chats();
  const tab = world.tab(), seen = follow(tab.log("messages"));
  const long = '"😀\n'.repeat(300_000);
  await world.pass();
  world.arrived = (text) => {
    if (text.includes('"part"')) world.reading = new Promise(() => {});
  };
  await world.say(long);
  assert.deepEqual(seen, [""]);
  world.arrived = () => {};
  world.reading = Promise.resolve();
  tab.subscribe(() => {}); // replaces the stream
  await world.say("end");
  assert.ok(seen.at(-1) === `${long}end`);
});

Deno.test("only listed logs are served, and only to those who may read", async () => {
  await using world = await chats();
  await world.say("private");
  await world.ask({ type: "hide", text: "private" });
  const refused = async (log: ClientLog<string>, code: string) => {
    const seen = follow(log);
    await assert.rejects(world.settle(log.read()), { code });
    await world.pass();
    assert.deepEqual(seen, [code]);
  };
  // @ts-expect-error: not listed
  await refused(world.tab().log("secrets"), "invalid");
  await refused(world.tab().log("toString" as "answer"), "invalid");
  world.user = "bob";
  await refused(world.tab().log("messages"), "forbidden");
  assert.doesNotMatch(world.received, /private/);
});

Deno.test("an entry doesn't reach the reader whom its own step has locked out", async () => {
  await using world = await chats();
  const log = world.tab().log("messages"), seen = follow(log);
  await world.say("a");
  await world.ask({ type: "give", text: "bob" });
  await world.pass();
  assert.deepEqual(
    [seen.slice(-3), log.getSnapshot()],
    [["a", "", "forbidden"], []],
  );
  assert.doesNotMatch(world.received, /for bob/);
});

Deno.test("a read is refused if the permission ends while it runs", async () => {
  let calls = 0;
  const authorize: Exposed<unknown>["authorize"] = async ({ snapshot }) =>
    Boolean(await snapshot()) && ++calls === 1;
  await using world = await chats({ authorize });
  await assert.rejects(world.settle(world.tab().log("messages").read()), {
    code: "forbidden",
  });
});

Deno.test("a quiet log is authorized again each minute, in the context of its request", async () => {
  const context = new AsyncLocalStorage<string>(), contexts = new Set();
  let isAllowed = true;
  const noted = <Value>(
    value: Value,
  ) => (contexts.add(context.getStore()), value);
  await using world = await chats({
    authorize: () => noted(isAllowed),
    view: { snapshot: () => ({}), logs: { messages: noted } },
  });
  world.apis.forEach((api, at) =>
    world.apis[at] = Object.assign(
      (request: Request) => context.run("ann", api, request),
      api,
    )
  );
  const seen = follow(world.tab().log("messages"));
  await world.pass(70_000);
  await world.say("a");
  isAllowed = false;
  await world.pass(70_000);
  assert.deepEqual(
    [seen, [...contexts]],
    [["", "a", "", "forbidden"], ["ann"]],
  );
});

Deno.test("no entry leaves while authorize runs again", async () => {
  let verdict: boolean | Promise<boolean> = true;
  await using world = await chats({ authorize: () => verdict });
  const seen = follow(world.tab().log("messages"));
  await world.pass();
  const { promise, resolve } = Promise.withResolvers<boolean>();
  verdict = promise;
  await world.pass(60_000);
  await world.say("a");
  assert.deepEqual(seen, [""]);
  resolve(true);
  await world.pass();
  assert.deepEqual(seen, ["", "a"]);
});

Deno.test("a log without subscribers leaves the stream, and forgets its entries at reconnect()", async () => {
  await using world = await chats();
  const client = world.client(),
    log = client.actor("chat", "7").log("messages");
  const { unsubscribe } = log.subscribe(() => {});
  await world.say("a");
  unsubscribe();
  await world.say("b");
  assert.equal(client.connection.getSnapshot().status, "idle");
  assert.equal(log.getSnapshot().length, 1);
  client.reconnect();
  assert.deepEqual(log.getSnapshot(), []);
});

Deno.test("after reconnect(), a log has the entries of the new user's view", async () => {
  await using world = await chats();
  await world.say("a", "#b");
  world.user = "root";
  const client = world.client();
  const seen = follow(client.actor("chat", "7").log("messages"));
  await world.pass();
  world.user = "ann";
  client.reconnect();
  await world.pass();
  assert.deepEqual(seen, ["a#b", "", "a"]);
});

Deno.test("reauthorize shows a whole log in the new role, and a loop repeats no entry", async () => {
  let isAdmin = true;
  const messages = (text: string) => isAdmin || text !== "#" ? text : undefined;
  await using world = await chats({
    view: { snapshot: () => ({}), logs: { messages } },
  });
  const rest = "a".repeat(20), log = world.tab().log("messages");
  await world.say("#", ...rest);
  const seen = follow(log), loop = log.follow({ after: 20 });
  await world.settle(loop.next());
  for (isAdmin of [false, true]) {
    await world.settle(
      Promise.all(world.nodes.map((node) => reauthorize(node, "ann"))),
    );
    await world.pass();
  }
  assert.deepEqual(seen, [`#${rest}`, rest, `#${rest}`]);
  await world.say("b");
  assert.equal((await world.settle(loop.next())).value?.value, "b");
});

Deno.test("a page reads in both directions, and hidden entries don't shorten the result", async () => {
  await using world = await chats();
  await world.say("a", "b", "#", "#", "#", "c", "d");
  const log = world.tab().log("messages");
  const read = async (range?: Parameters<typeof log.read>[0]) =>
    (await world.settle(log.read(range))).map(({ value }) => value).join("");
  assert.equal(await read(), "abcd");
  assert.equal(await read({ last: 3 }), "bcd");
  assert.equal(await read({ before: 7, limit: 2 }), "bc");
  assert.equal(await read({ after: 1, limit: 2 }), "bc");
  assert.equal(await read({ after: 1, before: 7, limit: 1 }), "b");
  assert.equal(await read({ after: 7 }), "");
  for (
    const range of [{ limit: 1_001 }, { after: -1 }, { last: 1, limit: 1 }]
  ) {
    await assert.rejects(read(range), { code: "invalid" });
  }
});

Deno.test("a view that throws skips no entry, and the server's log has its error", async () => {
  let isBroken = true;
  const messages = (text: string) => isBroken ? assert.fail("broken") : text;
  await using world = await chats({
    view: { snapshot: () => ({}), logs: { messages } },
  });
  await world.say("a");
  const seen = follow(world.tab().log("messages"));
  await world.pass();
  isBroken = false;
  await world.pass(10_000);
  assert.deepEqual(seen, ["internal", "a"]);
  assert.match(String(world.errors[0]), /broken/);
});

Deno.test("the entries before one that can't be shown arrive", async () => {
  for (const broken of [() => assert.fail("broken"), () => Promise.resolve()]) {
    let isBroken = true;
    const messages = (text: string) =>
      isBroken && text === "c" ? broken() : text;
    await using world = await chats({
      view: { snapshot: () => ({}), logs: { messages } },
    });
    await world.say("a", "b", "c", "d");
    const seen = follow(world.tab().log("messages"));
    await world.pass();
    isBroken = false;
    await world.pass(10_000);
    assert.deepEqual(seen, ["ab", "internal", "abcd"]);
  }
});

Deno.test("a page that was away drops the entries of an actor that has been forgotten", async () => {
  await using world = await chats();
  const log = world.tab().log("messages");
  const { unsubscribe } = log.subscribe(() => {});
  await world.say("a");
  unsubscribe();
  await world.settle(world.own.delete());
  const { seq } = (await world.store.load("chat/7"))!;
  await world.store.forget(
    [{ id: "chat/7", seq, receipt: "", lastSent: 0 }],
    100,
  );
  const seen = follow(log);
  await world.pass();
  await world.say("b");
  assert.deepEqual(seen, ["", "b"]);
});

Deno.test("serve refuses logs that can't exist", async () => {
  await using world = await chats();
  const serving = (logs: object, spawned = false) => () =>
    serve(world.nodes[0], {
      chat: {
        events: [],
        spawned,
        authorize: () => true,
        view: { snapshot: () => ({}), logs },
      },
    });
  assert.throws(serving({ "": String }), /no valid name for a log/);
  assert.throws(serving({ answer: true }), /answer.* must be a function/);
  assert.throws(serving({}, true), /only durable actors have logs/);
});
