import assert from "node:assert/strict";
import {
  assign,
  createMachine,
  emit,
  fromCallback,
  fromPromise,
  fromTransition,
  not,
  raise,
} from "xstate";
import { connectOverlay } from "rookery";
import { fromSteps } from "rookery/durable";
import {
  A,
  bus,
  fail,
  kinds,
  multicast,
  Scene,
  symmetric_key,
} from "./scene.ts";
import { someOf } from "../support/sim_scenario.ts";

/** The top frame is the runtime's. */
function bug(): never {
  return JSON.parse("{") as never;
}

async function lateBug(): Promise<never> {
  await Promise.resolve();
  return bug();
}

function assertPlace({ log }: Scene, subject: string, event: string): void {
  const place =
    `^\\w+: .*${subject}.*\\n +at \\S*bug .*places_test\\.ts:\\d+:\\d+\\)${event}`;
  assert.match(log.join("\n"), new RegExp(place, "m"));
  assert.doesNotMatch(log.join(), /xstate\/|src\/(otp|statecharts)/);
}

/** The state that `print` enters, and the event that the log must name. */
const faults: Record<string, readonly [object, string]> = {
  "an action": [{ entry: bug }, "print"],
  "an async action": [{ entry: lateBug }, "print"],
  "assign": [{ entry: assign(bug) }, "print"],
  "a guard": [{ always: { guard: bug, target: "idle" } }, "print"],
  "the guard of an event": [{
    entry: raise({ type: "check" }),
    on: { check: { guard: not(bug) } },
  }, "print"],
  "a timer": [{ after: { 100: { actions: assign(bug) } } }, "xstate.after.100"],
  "a promise": [
    { invoke: { id: "job", src: fromPromise(lateBug) } },
    "xstate.error.actor.job",
  ],
  "a callback": [
    { invoke: { id: "job", src: fromCallback(bug) } },
    "xstate.error.actor.job",
  ],
  "a step": [{
    invoke: { id: "job", src: fromSteps(({ step }) => step("one", lateBug)) },
  }, "xstate.error.actor.job"],
  "a child's timer": [{
    invoke: { src: createMachine({ after: { 7: { guard: bug } } }) },
  }, "xstate.after.7"],
};

for (const kind of kinds) {
  for (const [name, [busy, event]] of Object.entries(faults)) {
    if (!someOf(name, kinds).includes(kind)) continue;
    Deno.test(`${kind}: an error in ${name} shows its place, actor and event`, async () => {
      const s = new Scene();
      const desk = await s.desk(
        kind,
        createMachine({
          initial: "idle",
          states: { idle: { on: { print: "busy" } }, busy },
        }),
      );
      desk.send({ type: "print" });
      await s.pass(10);
      assertPlace(s, "desk", `, on "${event}`);
    });
  }

  Deno.test(`${kind}: errors of listeners and observers show their place and actor`, async () => {
    const s = new Scene();
    const desk = await s.desk(
      kind,
      createMachine({ on: { print: { actions: emit({ type: "printed" }) } } }),
    );
    await s.sim.settle(desk.ask({ type: "print" }));
    const observer = desk.subscribe(bug);
    desk.on("printed", lateBug);
    await s.pass(10);
    assertPlace(s, "listener", ", from desk");
    observer.unsubscribe();
    await s.pass(600); // the same error isn't written again before that
    desk.send({ type: "print" });
    await s.pass(10);
    assertPlace(s, "listener", ', on "printed" from desk');
  });
}

for (const owner of ["node", "client"]) {
  Deno.test(`an error in an overlay's listener shows its place and event: ${owner}`, async () => {
    const s = new Scene(), node = await s.start(A, multicast(A));
    const world = {
      ...s.sim.host(A),
      warn: (line: string) => void s.members[0]!.logged.push(line),
    };
    const client = await s.sim.settle(
      connectOverlay({ port: 7007, symmetric_key }, world),
    );
    bus.via(owner === "node" ? node : client).on("price", bug);
    s.often(() => bus.via(node).publish({ type: "price" }));
    await s.pass(20);
    assertPlace(s, "listener", ', on "price"');
  });
}

Deno.test("an error in a listener of the node shows its place and event", async () => {
  const s = new Scene(), node = await s.start(A);
  node.events.subscribe(({ type }) => type === "node_started" && bug());
  await s.pass(10);
  assertPlace(s, "listener", ', on "node_started"');
});

Deno.test("a durable actor logs an error class of the program only if no caller gets it", async () => {
  class TooLow extends Error {}
  const guard = (): never => {
    throw new TooLow("too low");
  };
  const s = new Scene(),
    desk = await s.desk("durable", createMachine({ on: { bid: { guard } } }));
  await assert.rejects(s.sim.settle(desk.ask({ type: "bid" })), /too low/);
  assert.equal(s.log.length, 0);
  desk.send({ type: "bid" });
  await s.pass(10);
  assert.match(s.log.join(), /too low\n.*places_test.*on "bid"/);
});

Deno.test("control characters in an error, a key or an event stay text", async () => {
  const s = new Scene(),
    node = await s.start(A),
    odd = "\x1b[2J\r\x9b\u202e\n    at forged (a.ts:1:1)";
  node.host(
    "desk",
    createMachine({ on: { "*": { actions: () => fail(odd) } } }),
    { store: false },
  );
  node.actor("desk", "\x1b[2J").send({ type: odd });
  await s.pass(10);
  const { lines } = s.members[0]!;
  assert.match(lines[0]!, /desk\/\\u001b.*: .*\\u001b/);
  assert.match(lines[1]!, /^ +at fail .* on "\\u001b/);
  assert.doesNotMatch(lines.join(""), /[\p{Cc}\u202e]/u);
});

Deno.test("odd errors are logged, leave no timer, and add nothing to events", async () => {
  const s = new Scene(), node = await s.start(A, { distribution: undefined });
  const loop = new Error("loop"),
    shy = Object.defineProperty(new Error("shy"), "stack", { get: bug });
  loop.cause = loop;
  const fields = new Set<PropertyKey>();
  node.events.subscribe((event) => {
    if (event.type === "actor_crashed") {
      Reflect.ownKeys(event).forEach((key) => fields.add(key));
    }
  });
  for (const [text, error] of Object.entries({ text: "text", loop, shy })) {
    node.spawn(
      text,
      fromTransition((): null => {
        throw error;
      }, null),
    ).send({ type: "print" });
    await s.pass(20);
    assert.match(
      s.log.join("\n"),
      new RegExp(`crashed ${text}\n.*on "print"`),
    );
  }
  assert.equal(s.sim.clock.timersWaiting, 0);
  assert.deepEqual([...fields], ["atMs", "type", "actor", "reason"]);
});
