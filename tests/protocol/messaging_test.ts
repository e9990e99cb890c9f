import assert from "node:assert/strict";
import { broadcastAddress } from "../../src/protocol/messaging/broadcast.ts";
import {
  Directory,
  directoryTerm,
} from "../../src/protocol/messaging/directory.ts";
import { LeastBusy } from "../../src/protocol/messaging/least_busy.ts";
import { Subject } from "../../src/protocol/messaging/outcome.ts";
import {
  WaitingRoom,
  type Wanted,
} from "../../src/protocol/messaging/waiting.ts";
import { Pid } from "../../src/wire/etf/mod.ts";
import { loneNode } from "./lone_node.ts";

Deno.test("the least busy member is next, and equally busy ones alternate", () => {
  const members = new LeastBusy<string>();
  for (const name of ["a", "b", "c"]) members.add(name, name.toUpperCase());
  const next = () => members.next(() => true);
  assert.deepEqual([next(), next(), next(), next()], ["A", "B", "C", "A"]);
  members.count("b", 1);
  assert.deepEqual([next(), next(), next()], ["C", "A", "C"]);
  members.count("a", 1);
  members.count("a", 1);
  members.count("c", 1);
  assert.deepEqual([next(), next(), next()], ["B", "C", "B"]);
  assert.equal(members.next((key) => key === "a"), "A");
  assert.equal(members.next(() => false), undefined);
  members.count("a", -1);
  members.count("a", -1);
  assert.equal(next(), "A");
  assert.equal(members.remove("a"), true);
  members.count("a", -1);
  assert.deepEqual(members.values(), ["B", "C"]);
});

Deno.test("a member that fails rests for twice as many rounds each time, up to eight", () => {
  const members = new LeastBusy<string>();
  members.add("a", "a");
  members.add("b", "b", "bad");
  members.count("a", 1);
  /** Requests until the failing member gets one. */
  const gap = () => {
    let turns = 1;
    while (turns < 99 && members.next(() => true) === "a") turns++;
    return turns;
  };
  const gaps = Array.from({ length: 5 }, () => {
    members.judge("b", false);
    return gap();
  });
  assert.deepEqual(gaps, [2, 4, 8, 16, 16]);
  assert.equal(gap(), 16, "it rests while the outcome is open");
  assert.equal(members.next((key) => key === "b"), "b", "nobody else is left");
  members.remove("b");
  members.add("b2", "b", "bad");
  assert.equal(gap(), 16, "a restart changes nothing");
  members.count("b2", 1);
  members.count("b2", -1);
  members.judge("b2", true);
  assert.deepEqual([gap(), gap()], [1, 1]);
});

Deno.test("only the latest 256 failing members that have left must rest when they return", () => {
  const members = new LeastBusy<string>();
  for (let n = 0; n <= 256; n++) {
    members.add(`m${n}`, `m${n}`);
    members.judge(`m${n}`, false);
    members.remove(`m${n}`);
  }
  members.add("busy", "busy");
  members.count("busy", 1);
  members.add("m1", "m1");
  assert.equal(members.next(() => true), "busy");
  members.add("m0", "m0");
  assert.equal(members.next(() => true), "m0");
});

/** Lets actors named `room` on these nodes join or leave the directory. */
function rooms(
  directory: Directory,
  type: "joined" | "left",
  ...nodes: string[]
): void {
  const members = nodes.map((node) => new Pid(node, 1, 0, 1));
  directory.changed({ type, group: directoryTerm("name", "room"), members });
}

Deno.test("a watcher of a name hears nothing once it has stopped, and stopping twice harms no other", () => {
  const directory = new Directory(), heard: string[] = [];
  const watch = (who: string) =>
    directory.watch("name", "room", () => heard.push(who));
  const stopFirst = watch("first");
  stopFirst();
  const stopSecond = watch("second");
  stopFirst();
  rooms(directory, "joined", "b@h");
  stopSecond();
  rooms(directory, "left", "b@h");
  assert.deepEqual(heard, ["second"]);
});

Deno.test("the directory forgets an empty group once nobody watches it", () => {
  const directory = new Directory();
  const stop = directory.watch("group", "jobs", () => {});
  stop();
  // A group that it keeps would be the same object each time.
  assert.notEqual(directory.group("jobs"), directory.group("jobs"));
});

Deno.test("messages go on waiting while their name is on the wrong node, and patient ones while two nodes have it", () => {
  const directory = new Directory(), outcomes: string[] = [];
  const room = new WaitingRoom(
    directory,
    ({ name, node }) => directory.isOn(name, node),
  );
  const add = (who: string, wanted: Wanted) =>
    room.add({
      wanted,
      kind: "event",
      deadlineMs: 1_000,
      run: ({ node }) => outcomes.push(`${who}: ${node}`),
      fail: (code) => outcomes.push(`${who}: ${code}`),
    });
  add("for d", { name: "room", node: "d@h" });
  add("patient", { anywhere: "room", isPatient: true });
  add("impatient", { anywhere: "room" });
  rooms(directory, "joined", "b@h", "c@h");
  assert.deepEqual(outcomes.splice(0), ["impatient: ambiguous"]);
  assert.equal(room.find({ anywhere: "room" }), undefined);
  assert.equal(room.dueMs, 1_000);
  rooms(directory, "left", "b@h");
  rooms(directory, "joined", "d@h");
  assert.deepEqual(outcomes, ["patient: c@h", "for d: d@h"]);
  assert.equal(room.dueMs, Infinity);
});

Deno.test("a message for a group doesn't wait behind a retry that has tried every member", () => {
  const directory = new Directory();
  const room = new WaitingRoom(directory, () => false);
  const pid = new Pid("b@h", 1, 0, 1);
  directory.changed({
    type: "joined",
    group: directoryTerm("group", "jobs"),
    members: [pid],
  });
  const wanted = { group: "jobs", tried: new Set<string>() };
  assert.equal(room.find(wanted), pid);
  room.add({
    wanted,
    kind: "call",
    deadlineMs: 1_000,
    run: () => assert.fail(),
    fail() {},
  });
  assert.equal(room.find({ group: "jobs", tried: new Set() }), pid);
  assert.equal(room.dueMs, 1_000);
});

Deno.test("messages leave in order once their node can be tried, without a change of the directory", () => {
  let mayBeOn = false;
  const room = new WaitingRoom(new Directory(), () => mayBeOn);
  const wanted = { name: "room", node: "b@h" }, sent: string[] = [];
  function send(text: string) {
    const run = () => {
      if (text === "first") send("caused by first");
      sent.push(text);
    };
    if (room.find(wanted)) run();
    else room.add({ wanted, kind: "event", deadlineMs: 1_000, run, fail() {} });
  }
  send("first");
  send("second");
  mayBeOn = true;
  send("last");
  assert.deepEqual(sent, ["first", "second", "caused by first", "last"]);
  assert.equal(room.dueMs, Infinity);
});

Deno.test("a delayed task runs once, and not before its time", async () => {
  const { messaging, pass, nowMs } = loneNode(), ranAtMs: number[] = [];
  messaging.after(1_000, () => ranAtMs.push(nowMs()));
  for (const ms of [999, 1, 1_000]) await pass(ms);
  assert.deepEqual(ranAtMs, [1_000]);
});

/** The report of a server that Ann is present in the room. */
const annIsPresent = [Subject.SNAPSHOT, 1, "room", 0, true, ["ann"]];

Deno.test("a node needs no more sweeps once nobody is present", async () => {
  const { messaging, pass, delivered } = loneNode();
  messaging.receive("b@h", annIsPresent, false);
  await pass(9_000);
  assert(messaging.isWaiting);
  await pass(1_000);
  assert.deepEqual(delivered.at(-1), { type: "rookery.presence", present: [] });
  assert(!messaging.isWaiting);
});

Deno.test("the next sweep is due at the first deadline, also of a request that has waited elsewhere", async () => {
  const { messaging, pass } = loneNode();
  const deadlineMs = messaging.deadline(300);
  messaging.after(5_000, () => {});
  assert.equal(messaging.dueMs, 300);
  await pass(100);
  assert.equal(messaging.dueMs, 5_000);
  messaging.request(
    { anywhere: "nobody" },
    {
      subject: Subject.SNAPSHOT,
      content: 0,
      deadlineMs,
      isWork: false,
      settle() {},
    },
  );
  assert.equal(messaging.dueMs, 300);
  messaging.close();
  messaging.deadline(0);
  assert.equal(messaging.dueMs, 300);
});

Deno.test("a paused actor at which somebody is present needs every sweep", async () => {
  const { messaging, room, pass, nowMs } = loneNode();
  messaging.receive("b@h", annIsPresent, false);
  await pass(3_000);
  assert.equal(messaging.dueMs, 10_000);
  Object.assign(room, { isPaused: true });
  await pass(100);
  assert(messaging.dueMs <= nowMs());
});

Deno.test("an actor that has completed isn't told who is present", () => {
  const { messaging, room, delivered } = loneNode();
  room.isCompleted = true;
  messaging.receive("b@h", annIsPresent, false);
  assert.deepEqual(delivered, []);
  assert(!messaging.isWaiting);
});

Deno.test("an actor that moves takes something along for observers only if it has had any", () => {
  const { messaging, room } = loneNode();
  assert.equal(messaging.observed(room), undefined);
  messaging.receive("b@h", annIsPresent, false);
  assert.deepEqual(messaging.observed(room)?.present, [["ann", 10_000]]);
});

Deno.test("a broadcast whose members have all ended is dropped once for each, and the next event arrives", () => {
  const { messaging, delivered, dropped } = loneNode();
  const ended = [2, 3].map((id) => new Pid("a@h", id, 0, 1));
  const broadcast = `[0,1,${broadcastAddress("jobs", ended)},{"type":"all"}]`;
  assert.equal(
    messaging.receive("b@h", JSON.parse(broadcast), false),
    undefined,
  );
  messaging.receive("b@h", [0, 2, "room", { type: "one" }], false);
  assert.deepEqual(dropped, Array(2).fill("all to group jobs: noproc"));
  assert.deepEqual(delivered, [{ type: "one" }]);
});
