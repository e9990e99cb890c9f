import assert from "node:assert/strict";
import { unicastMachine } from "../../../actors/overlay/unicast.ts";
import {
  noSocket,
  presence,
  received,
  startActor,
  unicast,
} from "./overlay_actor.ts";

const logic = unicastMachine.provide({ actors: { socket: noSocket } });

function started() {
  const harness = startActor("unicast", logic, unicast, {
    seeds: () => ["10.0.0.9"],
    ownAddresses: () => ["10.0.0.1"],
  });
  harness.ready();
  return harness;
}

Deno.test("unicast: sends a digest to a seed every round if it has no members", () => {
  const { advance } = started();
  assert.deepEqual(advance(4_000), [
    "sends digest to 10.0.0.9:6666",
    "sends digest to 10.0.0.9:6666",
  ]);
});

Deno.test("unicast: answers a digest at once, and sends its own to the new member from then on", () => {
  const { send, advance } = started();
  assert.deepEqual(send(received(presence("b"))), [
    "sends digestAck to 10.0.0.2:6666",
    "members receives member.alive b",
  ]);
  // No seed has answered yet, so one is tried as well.
  assert.deepEqual(advance(2_000), [
    "sends digest to 10.0.0.2:6666",
    "sends digest to 10.0.0.9:6666",
  ]);
});

Deno.test("unicast: treats a client on this host as local and sends it no digests", () => {
  const { send, advance, state } = started();
  send(received(presence("c", 7), "127.0.0.1", 7));
  assert.equal(state.registry.table.get("c")?.kind, "local");
  assert.deepEqual(advance(2_000), ["sends digest to 10.0.0.9:6666"]);
});

Deno.test("unicast: announces to each node, but to no client, that it leaves", () => {
  const { send } = started();
  send(received(presence("b")), received(presence("c", 7), "127.0.0.1", 7));
  assert.deepEqual(send({ type: "overlay.leave" }), [
    "sends digestExit to 10.0.0.2:6666",
  ]);
});
