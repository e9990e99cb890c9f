/**
 * What a client sees of a saved key whose only server stops or dies, or that is deleted or throws.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import { assign, createMachine } from "xstate";
import { SavingNodes } from "./nodes.ts";

/** One server at a time, and a client that sends in batches. */
class Site extends SavingNodes {
  /** The texts of the edits whose action has run. */
  acted = "";
  node: any;
  /** While this is true, the server's answers don't reach the client. */
  losesAnswers = false;
  isOffline = false;
  readonly #clock = this.sim.host("10.0.0.99").clock;
  #api: ((request: Request) => Promise<Response>) | undefined;
  readonly client: any = connect("http://localhost/api", {
    clock: this.#clock,
    fetch: async (url, init) => {
      const api = this.isOffline ? undefined : this.#api;
      const response = await api?.(new Request(url, init));
      if (response && !this.losesAnswers) return response;
      void response?.text();
      throw new TypeError("No connection");
    },
  });
  readonly room: any = this.client.actor("room", "1");
  readonly #machine = createMachine({
    context: { text: "", present: [] },
    on: {
      edit: {
        actions: [
          ({ event }) => this.acted += event.text || assert.fail("No text"),
          assign({ text: ({ context, event }) => context.text + event.text }),
        ],
      },
      "rookery.presence": {
        actions: assign({ present: ({ event }) => event.present }),
      },
    },
  });

  async open(served: object = {}, options: object = {}): Promise<void> {
    const store = { everyMs: 60_000 };
    this.node = await this.saving(
      this.#machine,
      { store, ...options },
      { drain_ms: 500 },
    );
    const room = {
      events: ["edit"],
      authorize: () => true,
      view: () => ({}),
      ...served,
    };
    const settings = { clock: this.#clock, batches: true, onError: () => {} };
    this.#api = serve(this.node, { room } as never, settings);
    this.losesAnswers = false;
  }

  async close(): Promise<void> {
    await this.settle(this.node.stop());
    this.#api = undefined;
  }

  async subscribe(): Promise<void> {
    this.room.subscribe({});
    await this.pass(1_000);
  }

  edit(text: string): Promise<string> {
    return this.room.send({ type: "edit", text }, { timeoutMs: 50_000 }).then(
      () => "done",
      (error: any) =>
        error.isUncertain ? "uncertain" : `${error.code}: ${error.message}`,
    );
  }

  /** Resolves when the edit has run. Its answer is lost. */
  async editUnanswered(text: string): Promise<[Promise<string>]> {
    this.losesAnswers = true;
    const outcome = this.edit(text);
    await this.until(() => this.acted.endsWith(text));
    return [outcome];
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    this.client.close();
    await super[Symbol.asyncDispose]();
  }
}

Deno.test("edits count once across orderly restarts, also through a copy that was only read", async () => {
  await using site = new Site();
  await site.open();
  await site.subscribe();
  const edits = [...await site.editUnanswered("a")];
  await site.close();
  edits.push(site.edit("b"), site.edit("c"));
  const between = await site.saving(createMachine({}));
  await site.contextOf(between, "1");
  await site.settle(between.stop());
  await site.open();
  assert.deepEqual(await site.settle(Promise.all(edits)), [
    "done",
    "done",
    "done",
  ]);
  const { text } = await site.contextOf(site.node, "1");
  assert.deepEqual([text, site.acted], ["abc", "abc"]);
});

Deno.test("an edit that misses the idle stop of its key counts once", async () => {
  await using site = new Site();
  await site.open({}, { idleMs: 500 });
  await site.settle(site.room.ask({ type: "edit", text: "a" }));
  site.isOffline = true;
  const edits = Promise.all([site.edit("b"), site.edit("c")]);
  await site.until(() => site.node.keyed.count("room") === 0);
  site.isOffline = false;
  assert.deepEqual(
    [await site.settle(edits), site.acted],
    [["done", "done"], "abc"],
  );
});

Deno.test("the first edit of a key without a row outlasts a restart", async () => {
  await using site = new Site();
  await site.open();
  await site.subscribe();
  await site.close();
  const edit = site.edit("a");
  await site.pass(1_000);
  await site.open();
  assert.deepEqual([await site.settle(edit), site.acted], ["done", "a"]);
});

for (const hasRow of [true, false]) {
  Deno.test(`an edit that a key ${hasRow ? "with" : "without"} a row has lost doesn't run again`, async () => {
    await using site = new Site();
    await site.open();
    await site.subscribe();
    if (hasRow) await site.settle(site.edit("-"));
    site.cut.add(site.node);
    await site.until(() => site.seen("store_failed").length > 0);
    assert.equal(await site.settle(site.edit("a")), "done");
    const [edit] = await site.editUnanswered("b");
    await site.close();
    await site.open();
    assert.equal(await site.settle(edit), "uncertain");
    assert.match(site.acted, /^-?ab$/);
  });
}

Deno.test("an unanswered edit doesn't run again in the key that follows a deleted one", async () => {
  await using site = new Site();
  await site.open();
  await site.subscribe();
  const [edit] = await site.editUnanswered("a");
  await site.close();
  const between = await site.saving();
  await site.settle(between.actor("room", "1").delete());
  await site.settle(between.stop());
  await site.open();
  assert.deepEqual([await site.settle(edit), site.acted], ["uncertain", "a"]);
});

Deno.test("presence doesn't bring a deleted key back, even at a stop, but an event does", async () => {
  await using site = new Site();
  const served = { presence: () => "ann" };
  await site.open(served);
  await site.subscribe();
  await site.settle(site.edit("a"));
  await site.settle(site.node.actor("room", "1").delete());
  await site.pass(5_000);
  assert.deepEqual((await site.contextOf(site.node, "1")).present, ["ann"]);
  await site.close();
  await site.open(served);
  await site.pass(10_000);
  assert.deepEqual([await site.storedOf("1"), site.losses], [undefined, []]);
  await site.settle(site.edit("b"));
  await site.close();
  assert.deepEqual(await site.storedOf("1"), { text: "b", present: ["ann"] });
});

Deno.test("a client learns why its event has thrown only through view.error", async () => {
  for (const error of [({ message }: Error) => message, undefined]) {
    await using site = new Site();
    await site.open({ view: { snapshot: () => ({}), error } });
    const outcome = await site.settle(site.edit(""));
    assert.match(outcome, /^exit: /);
    assert.equal(outcome.includes("No text"), error !== undefined);
  }
});
