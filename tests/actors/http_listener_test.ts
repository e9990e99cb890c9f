import assert from "node:assert/strict";
import { type AnyActorLogic, createActor, SimulatedClock } from "xstate";
import {
  httpListenerMachine,
  type HttpListenerNotification,
} from "../../actors/http_listener.ts";
import { type AnyRef, fromPort } from "../../src/otp/mod.ts";
import { backoffMsMax } from "../../src/protocol/general/backoff.ts";
import { pauses } from "./chart.ts";

Deno.test("a listener serves on its port and reports it", () => {
  const { listener, servers, events } = started();
  assert.deepEqual(servers.map(({ port }) => port), [8_080]);
  assert.deepEqual(listener.getSnapshot().value, { open: "binding" });
  servers[0]!.up({ type: "http.bound", address: "127.0.0.1", port: 8_080 });
  assert.deepEqual(listener.getSnapshot().value, { open: "serving" });
  assert.deepEqual(events, [
    { type: "http.bound", address: "127.0.0.1", port: 8_080 },
  ]);
});

Deno.test("a listener skips ports in use at once, and after the last one waits and starts over", () => {
  const { listener, servers, events, clock } = started();
  const taken = {
    type: "http.refused",
    reason: "address_in_use",
    message: "taken",
  };
  for (let i = 0; i < 3; i++) servers.at(-1)!.up(taken);
  assert.deepEqual(servers.map(({ port }) => port), [8_080, 8_081, 8_082]);
  assert.equal(listener.getSnapshot().value, "backoff");
  assert.deepEqual(events.map(({ type }) => type), ["http.refused"]);
  clock.increment(backoffMsMax);
  assert.equal(servers.at(-1)!.port, 8_080);
  assert.deepEqual(servers.map(({ isOpen }) => isOpen), [
    ...[false, false, false],
    true,
  ]);
});

Deno.test("after other refusals, a listener waits longer each time", () => {
  const { servers, events, clock } = started();
  for (let i = 0; i < 4; i++) {
    servers.at(-1)!.up({
      type: "http.refused",
      reason: "permission_denied",
      message: "no",
    });
    clock.increment(backoffMsMax);
  }
  assert.deepEqual(servers.map(({ port }) => port), Array(5).fill(8_080));
  const waits = events.map((event) =>
    event.type === "http.refused" ? event.retryInMs : 0
  );
  assert.deepEqual(waits, pauses(4));
});

Deno.test("a server that stops accepting is restarted on the same port", () => {
  const { servers, clock } = started();
  const refused = { type: "http.refused", message: "no" };
  servers[0]!.up({ ...refused, reason: "address_in_use" });
  servers[1]!.up({ type: "http.bound", address: "127.0.0.1", port: 8_081 });
  servers[1]!.up({ ...refused, reason: "not_accepting" });
  clock.increment(backoffMsMax);
  assert.deepEqual(servers.map(({ port }) => port), [8_080, 8_081, 8_081]);
});

Deno.test("a server that fails while serving is restarted", () => {
  const { listener, servers, clock } = started();
  servers[0]!.up({ type: "http.bound", address: "127.0.0.1", port: 8_080 });
  servers[0]!.up({ type: "http.refused", reason: "unknown", message: "lost" });
  assert.equal(listener.getSnapshot().value, "backoff");
  assert.equal(servers[0]!.isOpen, false);
  clock.increment(backoffMsMax);
  assert.deepEqual(listener.getSnapshot().value, { open: "binding" });
});

interface Server {
  readonly port: number;
  readonly up: (event: object) => void;
  isOpen: boolean;
}

/** A listener for three ports, whose servers the test controls. */
function started() {
  const servers: Server[] = [];
  const server = fromPort<never, { readonly port: number }, object>(
    ({ input: { port }, up }) => {
      const opened: Server = { port, up, isOpen: true };
      servers.push(opened);
      return { [Symbol.dispose]: () => void (opened.isOpen = false) };
    },
  );
  const machine = httpListenerMachine.provide({
    actors: { server: server as AnyActorLogic },
  });
  const clock = new SimulatedClock();
  const listener = createActor(machine, {
    clock,
    input: {
      ports: { first: 8_080, last: 8_082 },
      ambient: {
        nowMs: () => clock.now(),
        wallMs: () => clock.now(),
        random: () => 0.5,
      },
    },
  });
  const events: HttpListenerNotification[] = [];
  (listener as AnyRef).on(
    "*",
    (event: HttpListenerNotification) => events.push(event),
  );
  listener.start();
  return { listener, servers, events, clock };
}
