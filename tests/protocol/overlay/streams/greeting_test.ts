import assert from "node:assert/strict";
import { Greeting } from "../../../../src/protocol/overlay/streams/greeting.ts";
import { eventOf } from "./frames.ts";
import { LoneNode } from "./lone_node.ts";

function greeted() {
  const unwanted: string[] = [];
  const greeting = new Greeting({
    greet() {},
    unwanted: ({ id }) => void unwanted.push(id),
  }, 0);
  return { greeting, unwanted };
}

Deno.test("early events are kept for ten greetings, however late these are, and reported if nobody got them", () => {
  const { greeting, unwanted } = greeted();
  greeting.keep(eventOf("alone"), [], 0);
  greeting.keep(eventOf("taken"), ["a"], 0);
  for (let n = 1; n <= 10; n++) greeting.run(n * 1_000);
  assert(greeting.isEarly);
  assert.deepEqual([greeting.run(11_000), unwanted], [Infinity, ["alone"]]);
});

Deno.test("a subscriber gets each early event of its types once", () => {
  const { greeting } = greeted();
  const [subscriber] = new LoneNode().node("a", 1, "t").link.subscribers;
  greeting.keep(eventOf("wanted"), [], 0);
  greeting.keep({ ...eventOf("other"), payloadType: "u" }, [], 0);
  const take = () => greeting.takeFor(subscriber!).map(({ event }) => event.id);
  assert.deepEqual([take(), take()], [["wanted"], []]);
});

Deno.test("early events are kept only up to 32 MiB", () => {
  const { greeting } = greeted();
  const event = eventOf("e", 2 ** 20);
  for (let n = 0; n < 32; n++) greeting.keep(event, [], 0);
  assert(!greeting.isEarly);
});
