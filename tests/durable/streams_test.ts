import assert from "node:assert/strict";
import { type ByKey, startNode } from "rookery";
import {
  append,
  fromSteps,
  type HostOptions,
  type Log,
  logOf,
} from "rookery/durable";
import {
  type AnyActorRef,
  createActor,
  createMachine,
  fromPromise,
  setup,
  spawnChild,
} from "xstate";
import { connecting } from "../support/sim_distribution.ts";
import { Replicas } from "./replicas.ts";

type Work = (given: { self: AnyActorRef; input: string }) => Promise<unknown>;

const pipedBy = { logs: { answer: { pipedBy: "think" } } };

function chatOf(work: Work) {
  const input = ({ event }: { event: object }) => Object(event).text as string;
  const think = { src: "think", input, onDone: "idle" } as const;
  return setup({
    types: { events: {} as { type: string; text?: string } },
    actors: {
      think: fromPromise(work),
      other: fromPromise(({ self }) => logOf(self, "answer").pipe("x")),
    },
  }).createMachine({
    initial: "idle",
    on: {
      say: { target: ".thinking", reenter: true },
      risk: ".risking",
      stop: ".idle",
      intrude: ".intruding",
      fork: {
        actions: spawnChild("think", { id: ({ event }) => event.text!, input }),
      },
      note: { actions: append("answer", "note") },
      ping: { actions: append("pings", 1) },
    },
    states: {
      idle: {},
      thinking: { invoke: { ...think, onError: "idle" } },
      risking: { invoke: think },
      intruding: { invoke: { src: "other", onError: "refused" } },
      refused: {},
    },
  });
}

type Actors = {
  chat: ByKey<ReturnType<typeof chatOf>, unknown, { answer: string }>;
};

class Chats extends Replicas<Actors> {
  /** Pipes the characters of the question. A `!` throws, and a `.` waits for ever. */
  work: Work = ({ self, input }) =>
    logOf(self, "answer").pipe(this.tokens(input));
  readonly machine = chatOf((given) => this.work(given));

  async open(options: HostOptions = pipedBy) {
    const node = await this.start();
    node.host("chat", this.machine, options as never);
    const chat = node.actor("chat", "1"), log = chat.log("answer");
    const ask = (type: string, text = "") =>
      this.sim.settle(chat.ask({ type, text }));
    return {
      node,
      chat,
      log,
      ask,
      answer: () => this.sim.settle(answerOf(log)),
    };
  }

  sleep(ms: number) {
    return new Promise((resolve) =>
      this.sim.clock.setTimeout(() => resolve(0), ms)
    );
  }

  async *tokens(text: string) {
    for (const token of text) {
      await (token === "." ? new Promise(() => {}) : this.sleep(200));
      if (token === "!") throw new Error("The model has failed");
      yield token;
    }
  }
}

/** What a loop gets, with `|` for `isFirst`, and then the code that it throws. */
async function answerOf(log: Log<unknown>, options: object = {}) {
  let text = "";
  try {
    for await (
      const { value, isFirst } of log.follow({ untilEnd: true, ...options })
    ) {
      text += `${isFirst ? "|" : ""}${value}`;
    }
    return text;
  } catch (error) {
    return `${text} ${Object(error).code ?? error}`;
  }
}

Deno.test("each question gets its own answer on any replica, also long afterwards and without entries", async () => {
  await using chats = new Chats();
  const [one, other] = [await chats.open(), await chats.open()];
  for (const text of ["one", "two", "", "three"]) {
    await one.ask("say", text);
    const answers = Promise.all([answerOf(one.log), answerOf(other.log)]);
    const expected = text && `|${text}`;
    assert.deepEqual(await chats.sim.settle(answers), [expected, expected]);
    assert.equal((await chats.sim.settle(one.chat.snapshot())).value, "idle");
    await one.ask("ping");
    await chats.sim.advanceAsync(60_000);
    assert.equal(await other.answer(), expected);
  }
  assert.equal(await chats.sim.settle(answerOf(one.log, { last: 2 })), "ee");
  assert.equal(await chats.sim.settle(answerOf(one.log, { after: 8 })), "ree");
});

Deno.test("an answer of many pages arrives whole", async () => {
  await using chats = new Chats();
  const { ask, answer } = await chats.open();
  const text = "0123456789".repeat(1_000);
  chats.work = ({ self }) => logOf(self, "answer").pipe(text);
  await ask("say");
  await chats.sim.advanceAsync(5_000);
  assert.equal(await answer(), `|${text}`);
});

Deno.test("the log is empty while its work waits for a limit", async () => {
  await using chats = new Chats();
  const { node, log, ask } = await chats.open({
    ...pipedBy,
    work: { think: { concurrency: 1 } },
  });
  await ask("say", "old");
  assert.equal(await chats.sim.settle(answerOf(log)), "|old");
  const busy = node.actor("chat", "2");
  await chats.sim.settle(busy.ask({ type: "say", text: "." }));
  await chats.sim.advanceAsync(2_000);
  await ask("say", "new");
  const answer = answerOf(log);
  await chats.sim.advanceAsync(5_000);
  assert.deepEqual(await chats.sim.settle(log.read()), []);
  await chats.sim.settle(busy.ask({ type: "stop" }));
  assert.equal(await chats.sim.settle(answer), "|new");
});

type Opened = Awaited<ReturnType<Chats["open"]>>;

const endings: [string, string, string, (chat: Opened) => Promise<unknown>][] =
  [
    ["failed", "say", "ab!", () => Promise.resolve()],
    ["parked", "risk", "ab!", () => Promise.resolve()],
    ["cancelled", "say", "ab.", ({ chat }) => chat.ask({ type: "stop" })],
    ["deleted", "say", "ab.", ({ chat }) => chat.delete()],
  ];

for (const [code, type, text, end] of endings) {
  Deno.test(`a loop throws ${code}, during the run and afterwards`, async () => {
    await using chats = new Chats();
    const options = { ...pipedBy, work: { think: { attempts: 1 } } };
    const [one, other] = [await chats.open(options), await chats.open(options)];
    await one.ask(type, text);
    const answers = Promise.all([answerOf(one.log), answerOf(other.log)]);
    await chats.sim.advanceAsync(2_000);
    await chats.sim.settle(end(one));
    const startMs = chats.sim.clock.nowMs();
    assert.deepEqual(
      await chats.sim.settle(answers),
      Array(2).fill(`|ab ${code}`),
    );
    assert.ok(chats.sim.clock.nowMs() - startMs < 1_500);
    assert.equal(
      await other.answer(),
      `${code === "deleted" ? "" : "|ab"} ${code}`,
    );
    await assert.rejects(
      chats.sim.settle(Array.fromAsync(one.log.follow({ untilEnd: true }))),
      {
        name: "ActorError",
        message: /^Cannot follow the log "answer" of chat\/1 to its end/,
      },
    );
  });
}

Deno.test("after retry, the run of a parked actor goes on", async () => {
  await using chats = new Chats();
  const { chat, ask, answer } = await chats.open({
    ...pipedBy,
    work: { think: { attempts: 1 } },
  });
  await ask("risk", "a!");
  assert.equal(await answer(), "|a parked");
  chats.work = ({ self }) => logOf(self, "answer").pipe(chats.tokens("ok"));
  await chats.sim.settle(chat.retry());
  assert.match(await answer(), /^(\|a)?\|ok$/);
});

Deno.test("a loop never goes on into the next run, and returns only if it has missed nothing", async () => {
  await using chats = new Chats();
  const { log, chat, ask } = await chats.open();
  const paused = async (count: number) => {
    const loop = log.follow({ untilEnd: true });
    while (count-- > 0) await chats.sim.settle(loop.next());
    return () =>
      chats.sim.settle(Array.fromAsync(loop).catch(({ code }) => code));
  };
  await ask("say", "ab");
  const [short, late, whole] = [
    await paused(1),
    await paused(1),
    await paused(2),
  ];
  await chats.sim.advanceAsync(2_000);
  await ask("say", "c.");
  assert.equal(await short(), "replaced");
  const stopped = await paused(1);
  assert.deepEqual(await whole(), []);
  await ask("say", "d.");
  assert.equal(await stopped(), "cancelled");
  assert.equal(await late(), "replaced");
  const deleted = await paused(1);
  await chats.sim.settle(chat.delete());
  await ask("say", "e");
  assert.equal(await deleted(), "deleted");
});

Deno.test("work that one append asks for and stops is the latest run", async () => {
  await using chats = new Chats();
  const { chat, ask, answer } = await chats.open();
  await ask("say", "old");
  await answer();
  const events = [
    { type: "ping" },
    { type: "say", text: "new" },
    { type: "stop" },
  ];
  await chats.sim.settle(Promise.all(events.map((event) => chat.ask(event))));
  assert.equal(await answer(), " cancelled");
});

Deno.test("a further attempt begins with isFirst, also after a crash", async () => {
  await using chats = new Chats();
  const options = {
    ...pipedBy,
    work: { think: { attempts: 2, pauseMs: 1_000 } },
  };
  const one = await chats.open(options), texts = ["a!", "b.", "c"];
  chats.work = ({ self }) =>
    logOf(self, "answer").pipe(chats.tokens(texts.shift()!));
  await one.ask("say");
  const other = await chats.open(options), answer = answerOf(other.log);
  await chats.sim.advanceAsync(5_000);
  chats.kill(one.node);
  assert.equal(await chats.sim.settle(answer), "|a|b|c");
});

Deno.test("a loop that has entries of an earlier attempt throws if the last one has none", async () => {
  await using chats = new Chats();
  const { ask, answer } = await chats.open({
    ...pipedBy,
    work: { think: { attempts: 2 } },
  });
  const texts = ["a!", ""];
  chats.work = ({ self }) =>
    logOf(self, "answer").pipe(chats.tokens(texts.shift()!));
  await ask("say");
  assert.equal(await answer(), "|a replaced");
  assert.equal(await answer(), "");
});

Deno.test("of two runs that overlap, the later one has the log", async () => {
  await using chats = new Chats();
  const { log, ask, answer } = await chats.open();
  const errors: unknown[] = [];
  chats.work = async ({ self, input }) => {
    if (input === "late") await chats.sleep(1_000);
    await logOf(self, "answer").pipe(chats.tokens(input)).catch((error) =>
      errors.push(error)
    );
  };
  await ask("fork", "first");
  const first = answerOf(log);
  await chats.sim.advanceAsync(300);
  await ask("fork", "late");
  await ask("fork", "the latest");
  assert.equal(await answer(), "|the latest");
  assert.equal(await first, "|f replaced");
  assert.deepEqual(errors.map((error) => /a later run/.test(String(error))), [
    true,
    true,
  ]);
});

Deno.test("untilEnd throws before the first run and without pipedBy", async () => {
  await using chats = new Chats();
  const { log, ask, answer } = await chats.open({});
  assert.equal(await answer(), " norun");
  await ask("say", "ab");
  await chats.sim.advanceAsync(2_000);
  const all = (log: Log) => Array.fromAsync(log.follow({ untilEnd: true }));
  await assert.rejects(chats.sim.settle(all(log)), /pipedBy/);
  await assert.rejects(
    all(logOf(createActor(chats.machine), "answer")),
    /pipedBy/,
  );
  assert.match(
    await answerOf(log, { untilEnd: "yes" }),
    /TypeError.*true or false/,
  );
});

Deno.test("only the named work can write to the log", async () => {
  await using chats = new Chats();
  const { node, chat, ask } = await chats.open();
  await assert.rejects(ask("note"), /both pipe and append/);
  await ask("intrude");
  await chats.sim.settle(chat.waitFor(({ value }) => value === "refused"));
  for (
    const [name, problem] of [
      ["thonk", /pipedBy: .*It has: think, other/],
      [1, /pipedBy/],
    ] as const
  ) {
    const logs = { answer: { pipedBy: name as string } };
    assert.throws(
      () =>
        node.host("other" as never, chats.machine as never, { logs } as never),
      problem,
    );
  }
});

Deno.test("pipedBy doesn't empty a log with appended entries", async () => {
  await using chats = new Chats();
  const before = await chats.open({});
  await before.ask("note");
  await chats.sim.settle(before.node.stop());
  const { log, ask } = await chats.open();
  await assert.rejects(ask("say", "a"), /both pipe and append/);
  assert.deepEqual(await chats.sim.settle(log.read()), [{
    n: 1,
    value: "note",
  }]);
});

Deno.test("pipedBy can be added and removed while work runs", async () => {
  await using chats = new Chats();
  const before = await chats.open({});
  await before.ask("say", "a.");
  chats.kill(before.node);
  const during = await chats.open();
  await chats.sim.advanceAsync(30_000);
  assert.equal(await during.answer(), " norun");
  await during.ask("say", "b.");
  const reader = await chats.start(),
    log = reader.actor("chat", "1").log("answer");
  const answer = answerOf(log);
  await chats.sim.advanceAsync(3_000);
  chats.kill(during.node);
  const after = await chats.open({});
  assert.equal(await chats.sim.settle(answer), "|b unrecorded");
  await after.ask("say", "c");
  await chats.sim.advanceAsync(2_000);
  assert.deepEqual(
    (await chats.sim.settle(log.read())).map(({ value }) => value),
    ["c"],
  );
});

Deno.test("a function of fromSteps keeps its stream through a crash", async () => {
  await using chats = new Chats();
  const report = fromSteps(async ({ self, step }) => {
    await step("write", () => logOf(self, "text").pipe(chats.tokens("abc")));
    await step("mail", () => chats.sleep(5_000));
    return 1;
  });
  const open = async () => {
    const node = await chats.start() as unknown as Awaited<
      ReturnType<
        typeof startNode<{
          report: ByKey<typeof report, unknown, { text: string }>;
        }>
      >
    >;
    node.host("report", report, { logs: { text: { pipedBy: "report" } } });
    return [node, node.actor("report", "1")] as const;
  };
  const [node, first] = await open();
  await chats.sim.settle(first.create());
  const [, second] = await open(), answer = answerOf(second.log("text"));
  await chats.sim.advanceAsync(2_000);
  chats.kill(node as never);
  assert.equal(await chats.sim.settle(answer), "|abc");
  assert.equal((await chats.sim.settle(second.snapshot())).status, "done");
  assert.equal(await chats.sim.settle(answerOf(second.log("text"))), "|abc");
});

Deno.test("work that the first state asks for has a run, also in a child machine", async () => {
  const think = fromPromise(({ self }) => logOf(self, "answer").pipe("ab"));
  const inner = createMachine(
    { invoke: { src: "think" } },
    { actors: { think } },
  );
  const outer = createMachine({ invoke: { src: inner } });
  await using replicas = new Replicas<
    { job: ByKey<typeof outer, unknown, { answer: string }> }
  >();
  const node = await replicas.start(), job = node.actor("job", "1");
  node.host("job", outer, pipedBy);
  await replicas.sim.settle(job.snapshot());
  assert.equal(
    await replicas.sim.settle(answerOf(job.log("answer"))),
    " norun",
  );
  await replicas.sim.settle(job.create(undefined as never));
  assert.equal(await replicas.sim.settle(answerOf(job.log("answer"))), "|ab");
});

Deno.test("a node without a store follows a run through a connected one", async () => {
  await using chats = new Chats();
  const { sim, store, machine } = chats;
  const start = (at: number, more = {}) =>
    sim.settle(startNode<Actors>(
      { ...connecting(), name: `n@10.0.0.${at}`, ...more },
      sim.host(`10.0.0.${at}`),
    ));
  const [host, guest] = [
    await start(1, { durable: { store } }),
    await start(2),
  ];
  host.host("chat", machine, pipedBy);
  await sim.advanceAsync(20_000);
  const chat = guest.actor("chat", "1");
  for (
    const [text, expected] of [
      ["ab", "|ab"],
      ["", ""],
      ["c!", "|c failed"],
    ] as const
  ) {
    await sim.settle(chat.ask({ type: "say", text }));
    const startMs = sim.clock.nowMs();
    assert.equal(await sim.settle(answerOf(chat.log("answer"))), expected);
    assert.ok(sim.clock.nowMs() - startMs < 1_000);
  }
  await sim.settle(Promise.all([host.stop(), guest.stop()]));
});
