/**
 * Subscriptions to logs arrive in pieces, and retry by themselves. The test plays the client.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { append } from "rookery/durable";
import { serve } from "rookery/serve";
import { createMachine } from "xstate";
import { Replicas } from "../durable/replicas.ts";
import { openSocket } from "./raw_client.ts";

async function chat(texts: readonly string[]) {
  const all = new Replicas<any>(), node: any = await all.start(), { sim } = all;
  node.host(
    "chat",
    createMachine({
      on: {
        say: {
          actions: append(
            "lines",
            ({ event }) => ({ text: event.text, ip: "private" }),
          ),
        },
      },
    }),
  );
  for (const text of texts) {
    await sim.settle(node.actor("chat", "1").ask({ type: "say", text }));
  }
  const lines = (line: { text: string; ip?: string }) => {
    assert.notEqual(line.text, world.throwsAt);
    // A retry must not take this for a change in the store.
    delete line.ip;
    return line.text;
  };
  const exposed = {
    events: [],
    authorize: () => world.isAllowed,
    view: { snapshot: () => ({}), logs: { lines } },
  };
  const world: any = {
    isAllowed: true,
    apis: [
      serve(node, { chat: exposed } as any, {
        clock: sim.clock,
        socket: true,
        publicSocket: true,
        onError() {},
      }),
    ],
    pass: (ms: number) => sim.advanceAsync(ms),
    async follow(after?: number) {
      const ann = await openSocket(world, "ann");
      const log = { name: "lines", after, mark: [] };
      ann.got.length = 0;
      ann.say(1, "stream", {
        revision: 4,
        subscriptions: [{ type: "chat", key: "1", log }],
      });
      /** A word for each message in that time: its failure, or the numbers of its entries. */
      return async (
        ms: number,
      ) => (await world.pass(ms), ann.got.splice(0).map(wordOf).join(" "));
    },
    [Symbol.asyncDispose]: () => all[Symbol.asyncDispose](),
  };
  return world;
}

function wordOf(message: any): string {
  if (message === "bye") return message;
  const { failure, part, isAnew, upTo, entries = [{ n: upTo }] } = message[1];
  return failure?.code ??
    (part
      ? "part"
      : `${isAnew ? "anew:" : ""}${entries.map(({ n }: any) => n)}`);
}

Deno.test("a page of a log leaves in pieces of whole entries, and a long entry in parts", async () => {
  await using world = await chat(
    [5, 5, 5, 5, 20, 1].map((kB) => "x".repeat(kB * 1_000)),
  );
  assert.equal(
    await (await world.follow())(1_000),
    "1,2 3,4 part part part 5 6",
  );
});

Deno.test("a log that has failed goes on after its last entry, unless its credentials may be old by then", async () => {
  for (const [isAllowed, expected] of [[true, "3,4"], [false, "bye"]]) {
    await using world = await chat([..."abcd"]);
    world.throwsAt = "c";
    const next = await world.follow();
    assert.equal(await next(10_000), "1,2 internal");
    Object.assign(world, { throwsAt: undefined, isAllowed });
    assert.equal(await next(6_000), expected);
  }
});

Deno.test("a log that was refused starts anew once it is allowed, since its client has dropped the entries", async () => {
  await using world = await chat([..."abc"]);
  world.isAllowed = false;
  const next = await world.follow(2);
  assert.equal(await next(1_000), "forbidden");
  world.isAllowed = true;
  assert.equal(await next(60_000), "anew:1,2,3");
});
