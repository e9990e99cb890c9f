/**
 * Test doubles and wrappers that passed the type check of the second release.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  type Actor,
  type ByKey,
  type DurableActor,
  type Group,
  type Member,
  type MemberView,
  type Node,
  type PeerView,
  type SpawnedActor,
  startNode,
  type StateOf,
} from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { createMachine } from "xstate";

type Open = { type: "open" };

const door = createMachine({
  types: { events: {} as Open },
  initial: "closed",
  on: { open: ".open" },
  states: { closed: {}, open: {} },
});

type State = StateOf<typeof door>;

/** Lists the events that it sends. */
class Logged implements Actor<Open, State> {
  readonly sent: string[] = [];
  readonly name: string;
  readonly ref: Actor<Open, State>["ref"];

  constructor(readonly inner: Actor<Open, State>) {
    this.name = inner.name;
    this.ref = inner.ref;
  }

  send: Actor<Open, State>["send"] = (event) => this.inner.send(event);

  ask: Actor<Open, State>["ask"] = (event) => {
    this.sent.push(event.type);
    return this.inner.ask(event);
  };

  snapshot = (): Promise<State> => this.inner.snapshot();

  subscribe: Actor<Open, State>["subscribe"] = (observer) =>
    this.inner.subscribe((state: State) =>
      typeof observer === "function" ? observer(state) : observer.next?.(state)
    );

  waitFor: Actor<Open, State>["waitFor"] = (predicate) =>
    this.inner.waitFor((state: State) => predicate(state));
}

interface Named<Event extends Open> extends DurableActor<Event, State> {
  readonly label: string;
}

Deno.test("wrappers of the second release implement the types of handles", async () => {
  const sim = simulation({ seed: 1 });
  await using store = new MemoryStore();
  const node = await sim.settle(
    startNode<{ door: typeof door; doors: ByKey<typeof door> }>(
      { name: "a@10.0.0.1", topologies: {}, durable: { store } },
      sim.host("10.0.0.1"),
    ),
  );
  node.host("doors", door);
  const own: SpawnedActor<Open, State> = node.spawn("door", door);
  const kept: DurableActor<Open, State> = node.actor("doors", "front");
  const real: Group<Open, State> = node.group("door");

  const first = new Logged(own), second = new Logged(kept);
  const spawned: SpawnedActor<Open, State> = { ...first, stop: () => false };
  const member: Member<Open, State> = { ...first, node: node.name };
  const durable: Named<Open> = {
    ...second,
    label: "front",
    retry: () => kept.retry(),
    delete: () => kept.delete(),
  };
  const group: Group<Open, State> = {
    name: real.name,
    send: member.send,
    ask: member.ask,
    broadcast: member.send,
    members: [member],
    async *changes() {
      yield [member];
    },
  };

  const states = await sim.settle(Promise.all([
    spawned.ask({ type: "open" }),
    group.ask({ type: "open" }),
    durable.ask({ type: "open" }),
  ]));
  assert.deepEqual(states.map(({ value }) => value), ["open", "open", "open"]);
  assert.deepEqual([first.sent, second.sent], [["open", "open"], ["open"]]);
  await sim.settle(node.stop());
});

// Only the type check reads these.
const seen = { port: 1, local: false, lastSeenAtMs: 0 };
({ ...seen, name: "a", state: "reachable", ip: "::1" }) satisfies MemberView;
const peer: PeerView = {
  topology: "gossip",
  node: "a@10.0.0.1",
  address: "10.0.0.1",
  state: "alive",
  lastSeenAtMs: 0,
};
({ peers: () => [peer] }) satisfies Pick<Node, "peers">;

// A variable without a type gets that of the whole handle, which a wrapper doesn't have. docs/upgrading.md says to write this.
export function wrap(
  node: Node<{ door: typeof door; doors: ByKey<typeof door> }>,
  other: DurableActor<Open, State>,
): Actor<Open, State>[] {
  let target: Actor<Open, State> = node.actor("door");
  target = new Logged(target);
  const doors: DurableActor<Open, State>[] = [node.actor("doors", "front")];
  doors.push(other);
  return [target, ...doors];
}
