import assert from "node:assert/strict";
import {
  epmdMachine,
  makingRoomMs,
  registeringMs,
} from "../../../actors/distribution/epmd.ts";
import { listenerMachine } from "../../../actors/distribution/listener.ts";
import {
  after,
  assertCompleteChart,
  fixedAmbient,
  timerFired,
} from "../chart.ts";

// These tests have no listener.
const isolatedMachine = epmdMachine.provide({
  actions: { askListener: () => {} },
});
const input = {
  name: "a",
  hidden: false,
  listener: "distribution/listener",
  ambient: { ...fixedAmbient(), challenge: () => 7 },
};
const listening = { type: "listener.listening", port: 5_000 };
const absent = { type: "epmd.absent" };
const serving = [listening, absent, { type: "epmd.serving" }];
const inUse = { type: "epmd.unserved", reason: "address_in_use" };
const kill = { type: "epmd.kill", client: "x" };

const table: Record<string, [object[], string, string[]]> = {
  "without a port it is unlisted": [[], "unlisted", ["askListener"]],
  "a port is registered": [
    [listening],
    "registering.asking",
    ["starts registration", `waits ${registeringMs}`],
  ],
  "reports a registration": [
    [listening, { type: "epmd.registered" }],
    "registering.registered",
    ["emits epmd.registered"],
  ],
  "registers a new port instead of the old one": [
    [listening, { type: "epmd.registered" }, { ...listening, port: 9_999 }],
    "registering.asking",
    ["stops a child", "starts registration", `waits ${registeringMs}`],
  ],
  "keeps the registration of an unchanged port": [
    [listening, { type: "epmd.registered" }, listening],
    "registering.registered",
    [],
  ],
  "registers again after the registration ends": [
    [
      listening,
      { type: "epmd.registered" },
      { type: "epmd.refused", reason: "epmd_closed" },
    ],
    "backingOff",
    ["stops a child", "emits epmd.refused", "waits 250"],
  ],
  "retries if EPMD doesn't answer": [
    [listening, timerFired("answer", "epmd.registering.asking")],
    "backingOff",
    ["stops a child", "emits epmd.refused", "waits 250"],
  ],
  "after a pause": [
    [
      listening,
      { type: "epmd.refused", reason: "name_taken" },
      timerFired("retry", "epmd.backingOff"),
    ],
    "registering.asking",
    ["starts registration", `waits ${registeringMs}`],
  ],
  "serves EPMD if the host has none": [
    [listening, absent],
    "serving.binding",
    ["stops a child", "openRegistry", "starts server"],
  ],
  "reports that it serves": [serving, "serving.bound", ["emits epmd.serving"]],
  "answers requests": [
    [...serving, {
      type: "epmd.asked",
      client: "x",
      request: { type: "names" },
    }],
    "serving.bound",
    ["answer"],
  ],
  "binds its port again when it stops accepting": [
    [...serving, { type: "epmd.rebinding" }],
    "serving.binding",
    ["emits epmd.refused"],
  ],
  "registers at once with another EPMD that took the port": [
    [listening, absent, inUse],
    "registering.asking",
    ["stops a child", "starts registration", `waits ${registeringMs}`],
  ],
  "also if that happens again after a registration": [
    [
      listening,
      absent,
      inUse,
      { type: "epmd.registered" },
      absent,
      inUse,
    ],
    "registering.asking",
    ["stops a child", "starts registration", `waits ${registeringMs}`],
  ],
  "pauses if the port is in use and no EPMD answers there": [
    [listening, absent, inUse, absent, inUse],
    "backingOff",
    ["stops a child", "emits epmd.refused", "waits 250"],
  ],
  "frees the port after `epmd -kill`": [
    [...serving, kill],
    "makingRoom",
    ["stops a child", `waits ${makingRoomMs}`],
  ],
  "and registers with the EPMD that took it": [
    [...serving, kill, timerFired("room", "epmd.makingRoom")],
    "registering.asking",
    ["starts registration", `waits ${registeringMs}`],
  ],
  "without its port it is unlisted again": [
    [...serving, { type: "listener.lost" }],
    "unlisted",
    ["stops a child", "askListener"],
  ],
};

for (const [name, [events, state, effects]] of Object.entries(table)) {
  Deno.test(`EPMD: ${name}`, () => {
    const step = after(isolatedMachine, input, events);
    assert.equal(step.state, state);
    assert.deepEqual(step.effects, effects);
  });
}

const bound = { type: "listener.bound", address: "0.0.0.0", port: 5_000 };
const refused = {
  type: "listener.refused",
  reason: "address_in_use",
  message: "no",
};
const listenerTable: Record<string, [object[], string, string[]]> = {
  "binds the port": [[], "open.binding", ["starts tcp"]],
  "reports the bound port": [
    [bound],
    "open.listening",
    ["emits listener.bound", "notifyListening"],
  ],
  "reports a refused port, and retries": [
    [refused],
    "backoff",
    ["stops a child", "emits listener.refused", "waits 250"],
  ],
  "after a pause": [
    [refused, timerFired("retry", "listener.backoff")],
    "open.binding",
    ["starts tcp"],
  ],
  "reports a port that the system took back": [
    [bound, refused],
    "backoff",
    ["notifyLost", "stops a child", "emits listener.refused", "waits 250"],
  ],
};

for (const [name, [events, state, effects]] of Object.entries(listenerTable)) {
  Deno.test(`listener: ${name}`, () => {
    const given = { follower: "distribution/epmd", ambient: fixedAmbient() };
    const step = after(listenerMachine, given, events);
    assert.equal(step.state, state);
    assert.deepEqual(step.effects, effects);
  });
}

for (const machine of [epmdMachine, listenerMachine]) {
  Deno.test(`the chart of the ${machine.id} machine is complete`, () => {
    assertCompleteChart(machine, ["healthy", "waiting", "troubled"]);
  });
}
