/**
 * What the types of actors accept and refuse. Nothing here runs: `deno task check` compiles it.
 *
 * @module
 */
import {
  type ActorRef,
  assign,
  enqueueActions,
  fromCallback,
  fromPromise,
  fromTransition,
  sendTo,
  setup,
  type Snapshot,
} from "xstate";
import * as v from "valibot";
import {
  type ByKey,
  type Node,
  type Reply,
  reply,
  type SpawnOptions,
  startNode,
} from "rookery";
import { type ErlangEvents, t } from "rookery/erlang";
import { counter, worker } from "../processes/typed/actors.ts";

/** `true` if both types are the same. */
type Is<A, B> = (<T>() => T extends A ? 1 : 2) extends
  (<T>() => T extends B ? 1 : 2) ? true : never;

interface Post {
  from: string;
  text: string;
  at: Date;
}

const chatter = fromTransition(
  (posts: Post[], { post }: { type: "post"; post: Post }) => [...posts, post],
  [],
);

interface Actors {
  counter: typeof counter;
  chat: typeof chatter;
  jobs: typeof worker;
  order: ByKey<typeof counter>;
}

declare const node: Node<Actors>;
const actor = node.actor("counter");
const jobs = node.group("jobs");

export async function replies() {
  const count = await actor.ask({ type: "get" });
  true satisfies Is<typeof count, number>;
  const square = await jobs.ask({ type: "square", n: 7 }, { retries: 1 });
  true satisfies Is<typeof square, number>;
  // @ts-expect-error: the reply is a number
  const text: string = await actor.ask({ type: "get" });

  // An event without `reply` resolves to the snapshot.
  const after = await actor.ask({ type: "add", n: 1 });
  true satisfies Is<typeof after.context, { count: number }>;
  return [text];
}

export function events() {
  true satisfies Is<ReturnType<typeof actor.send<"add">>, boolean>;
  // @ts-expect-error: a typo in the type
  actor.send({ type: "ad", n: 1 });
  // @ts-expect-error: a payload of another type
  actor.send({ type: "add", n: "1" });
  // @ts-expect-error: `n` is missing
  actor.send({ type: "add" });
  // @ts-expect-error: a field that the event doesn't have
  actor.send({ type: "add", n: 1, m: 2 });
  // @ts-expect-error: nobody would get the reply
  actor.send({ type: "get" });
  // @ts-expect-error: the node makes the `reply`
  void actor.ask({ type: "get", reply: () => {} });
  // @ts-expect-error: no such event
  void actor.ask({ type: "got" });
  // @ts-expect-error: only groups retry
  void actor.ask({ type: "get" }, { retries: 1 });
}

export function names() {
  // @ts-expect-error: no actor has that name
  node.actor("countr");
  // @ts-expect-error: no group has that name
  node.group("job");
  // @ts-expect-error: that name is for other logic
  node.spawn("counter", chatter);
}

/** Events of every shape that XState allows. */
type Wide =
  | { type: "add"; n: number }
  | { type: "reset" }
  | { type: "up" | "down"; by: number }
  | { type: `order.${string}`; id: number }
  | { type: "find"; id?: number; reply?: Reply<string> };
declare const wide: Node<{ it: Wide }>;

export async function unionsAndTemplates() {
  const it = wide.actor("it");
  const either = { type: "add", n: 1 } as
    | { type: "add"; n: number }
    | { type: "reset" };
  it.send(either);
  it.send({ type: "up", by: 1 });
  it.send({ type: "order.paid", id: 1 });
  // @ts-expect-error: `by` is missing
  it.send({ type: "up" });
  // @ts-expect-error: `id` is missing
  it.send({ type: "order.paid" });
  // @ts-expect-error: no such event
  it.send({ type: "orders.paid", id: 1 });

  // With an optional reply, both are right.
  it.send({ type: "find" });
  const found = await it.ask({ type: "find", id: 1 });
  true satisfies Is<typeof found, string>;
}

export async function snapshots() {
  actor.subscribe(({ context }) => context.count + 1);
  actor.subscribe({ next: ({ context }) => context.count + 1 });
  // @ts-expect-error: no such field in the context
  actor.subscribe(({ context }) => context.total);

  const { context, status } = await actor.waitFor(
    (snapshot) => snapshot.context.count > 3 && snapshot.status === "active",
    { timeoutMs: 100, signal: AbortSignal.timeout(50) },
  );
  true satisfies Is<typeof context.count, number>;
  status satisfies "active" | "done" | "error" | "stopped";
  // @ts-expect-error: a snapshot of another node has no children
  (await actor.snapshot()).children;

  const light = setup({ types: { events: {} as { type: "turn" } } })
    .createMachine({ initial: "red", states: { red: {}, green: {} } });
  const lamp = (node as Node).spawn("light", light);
  await lamp.waitFor((snapshot) => snapshot.matches("green"));
  // @ts-expect-error: no such state
  await lamp.waitFor((snapshot) => snapshot.matches("blue"));
}

export async function groups() {
  const post: Post = { from: "ada", text: "hi", at: new Date() };
  node.group("chat").broadcast({ type: "post", post });
  // @ts-expect-error: no such event
  node.group("chat").broadcast({ type: "posts", post });
  // @ts-expect-error: a broadcast has no reply
  jobs.broadcast({ type: "square", n: 7 });
  for await (const members of jobs.changes()) {
    members.map((member) => member.node satisfies string);
    await members[0]?.ask({ type: "square", n: 7 });
  }
  node.spawn("jobs", worker, { groups: ["jobs"] });
  // @ts-expect-error: no such group
  node.spawn("jobs", worker, { groups: ["job"] });
}

type Client = ActorRef<Snapshot<unknown>, { type: "hello" }>;

/** A machine with input, requests and references to other actors. */
const desk = setup({
  types: {
    context: {} as { sold: number; printer: Client },
    input: {} as { stock: number; printer: Client },
    events: {} as
      | { type: "sold"; reply: Reply<number> }
      | { type: "close" }
      | { type: "join"; client: Client },
  },
  actions: { report: reply(({ context }) => context.sold) },
}).createMachine({
  context: ({ input }) => ({ sold: 0, printer: input.printer }),
  on: {
    sold: {
      actions: [
        "report",
        reply(({ context }) => Promise.resolve(context.sold)),
        enqueueActions(({ enqueue }) =>
          enqueue(reply(({ context }) => context.sold))
        ),
      ],
    },
    join: {
      actions: sendTo(({ event }) => event.client, { type: "hello" }),
    },
    close: {
      actions: [
        sendTo(({ context }) => context.printer, { type: "hello" }),
        // @ts-expect-error: this event has no reply
        reply(() => 1),
      ],
    },
  },
});

export const wrongReplies = [
  setup({
    types: {
      context: {} as { sold: number },
      events: {} as { type: "sold"; reply: Reply<number> },
    },
  }).createMachine({
    context: { sold: 0 },
    // @ts-expect-error: the reply is a number
    on: { sold: { actions: reply(({ context }) => `${context.sold}`) } },
  }),
  setup({
    types: { events: {} as { type: "sold"; reply: Reply<number> } },
    // @ts-expect-error: no event has such a reply
    actions: { report: reply(() => "many") },
  }),
];

/** Understands "hello" and says it to others. */
const greeter = setup({
  types: {
    context: {} as { friend?: Client },
    events: {} as { type: "hello" } | { type: "meet"; friend: Client },
  },
}).createMachine({
  context: {},
  on: { meet: { actions: assign({ friend: ({ event }) => event.friend }) } },
});

const mail = fromCallback<{ type: "post"; to: string; reply: Reply<boolean> }>(
  ({ receive }) => receive(({ reply }) => reply(true)),
);
const job = fromPromise<number, { n: number }>(
  ({ input }) => Promise.resolve(input.n),
);

declare const shop: Node<{
  desk: typeof desk;
  mail: typeof mail;
  job: typeof job;
  greeter: typeof greeter;
}>;

export async function inputAndReferences() {
  const printer = shop.actor("greeter").ref;
  shop.spawn("desk", desk, { input: { stock: 1, printer } });
  shop.actor("desk").send({ type: "join", client: printer });
  shop.actor("greeter").send({ type: "meet", friend: printer });
  // @ts-expect-error: the machine needs input
  shop.spawn("desk", desk);
  // @ts-expect-error: `stock` is a number
  shop.spawn("desk", desk, { input: { stock: "1", printer } });
  // @ts-expect-error: a counter doesn't understand "hello"
  shop.actor("desk").send({ type: "join", client: actor.ref });

  const sent = await shop.actor("mail").ask({ type: "post", to: "ada" });
  true satisfies Is<typeof sent, boolean>;
  const { output } = await shop.spawn("job", job, { input: { n: 1 } })
    .waitFor(({ status }) => status === "done");
  true satisfies Is<typeof output, number | undefined>;
}

export function spawnOptions() {
  node.spawn("counter", counter.provide({}));
  node.spawn("counter", counter, {
    restart: "permanent",
    intensity: { restarts: 3, withinMs: 5_000 },
  });
  // @ts-expect-error: no such restart
  node.spawn("counter", counter, { restart: "always" });
  // @ts-expect-error: `withinMs` is missing
  node.spawn("counter", counter, { intensity: { restarts: 3 } });

  const Square = v.object({ type: v.literal("square"), n: v.number() });
  const Text = v.object({ type: v.literal("square"), n: v.string() });
  node.spawn("jobs", worker, { accepts: Square });
  // @ts-expect-error: `n` is a number
  node.spawn("jobs", worker, { accepts: Text });
  return { accepts: Square } satisfies SpawnOptions<Actors, typeof worker>;
}

/** An interface that lists events alone imports nothing of the logic. */
declare const far: Node<{ counter: { type: "add"; n: number } }>;

export async function eventsAlone() {
  far.actor("counter").send({ type: "add", n: 1 });
  far.spawn("counter", counter);
  const snapshot = await far.actor("counter").snapshot();
  true satisfies Is<typeof snapshot, unknown>;
  // @ts-expect-error: it doesn't understand "add"
  far.spawn("counter", worker);
}

/** Described once, and used for the machine's events, for `spawn` and for a process of Elixir. */
const quotes = {
  quote: { item: t.text, reply: t.union(t.int, t.atom("sold_out")) },
  set: { item: t.text, price: t.int },
};
const prices = setup({ types: { events: {} as ErlangEvents<typeof quotes> } })
  .createMachine({ on: { quote: { actions: reply(() => 250) } } });
declare const market: Node<{ prices: typeof prices }>;

export async function erlang() {
  market.spawn("prices", prices, { erlang: quotes });
  // Only some events, whose terms allow more answers.
  const reply = t.union(t.int, t.atom("sold_out", "unknown"));
  market.spawn("prices", prices, {
    erlang: { quote: { item: t.text, reply } },
  });
  market.spawn("prices", prices, {
    // @ts-expect-error: `item` is a text
    erlang: { quote: { item: t.int, reply } },
  });
  market.spawn("prices", prices, {
    // @ts-expect-error: the actor also answers "sold_out"
    erlang: { quote: { item: t.text, reply: t.int } },
  });
  market.spawn("prices", prices, {
    // @ts-expect-error: `price` is missing
    erlang: { set: { item: t.text } },
  });
  market.spawn("prices", prices, {
    // @ts-expect-error: no such event
    erlang: { sell: { item: t.text } },
  });

  const far = market.process("Elixir.Shop.Prices@shop@10.0.0.1", quotes);
  const price = await far.ask({ type: "quote", item: "tea" });
  true satisfies Is<typeof price, number | "sold_out">;
  far.cast({ type: "set", item: "tea", price: 1 });
  // @ts-expect-error: `price` is a number
  far.send({ type: "set", item: "tea", price: "1" });
  // @ts-expect-error: nobody would get the reply
  far.cast({ type: "quote", item: "tea" });
}

export async function unchecked() {
  const loose = await startNode({ name: "a@127.0.0.1", topologies: {} });
  loose.spawn("anything", counter).send({ type: "add", n: 1 });
  loose.actor("anybody").send({ type: "anything", n: 1 });
  const { n } = await loose.group("anybody").ask({ type: "anything" });
  // A typed node is one, too.
  (await startNode<Actors>()) satisfies Node;

  // deno-lint-ignore no-explicit-any
  const partly = await startNode<{ counter: typeof counter; rest: any }>();
  partly.actor("rest").send({ type: "anything" });
  // @ts-expect-error: this one has types
  partly.actor("counter").send({ type: "anything" });
  return n;
}
