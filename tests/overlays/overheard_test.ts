/**
 * Recipients share frames while they pause, lose packets and have their events dropped. Each gets only its own events, once
 * and in order, and a gap exactly where some are missing.
 *
 * @module
 */
import assert from "node:assert/strict";
import { Receiver } from "../../src/protocol/overlay/streams/receiver.ts";
import { Sender } from "../../src/protocol/overlay/streams/sender.ts";
import { simulation } from "../../src/sim/mod.ts";
import { scenario } from "../support/sim_scenario.ts";

/** A sender and three recipients, whose frames take the time that `travel` chooses, or get lost. */
function group(
  seed: number,
  travel: (to: number, kind: "data" | "ack") => number | undefined,
) {
  const sim = simulation({ seed }), now = () => sim.clock.nowMs();
  const after = (ms: number | undefined, task: () => void) => {
    if (ms !== undefined) sim.clock.setTimeout(task, ms);
  };
  const sender: Sender = new Sender({
    session: () => 9,
    isMulticast: () => true,
    frameBytesMax: () => 900,
    dropped() {},
    send(frame) {
      for (const recipient of frame.recipients) {
        const { receiver } = members[recipient.to]!;
        after(
          travel(recipient.to, "data"),
          () => receiver.receive(frame, recipient, now()),
        );
      }
    },
  });
  const members = [0, 1, 2].map((session) => {
    const stream = sender.open(session);
    const wanted: string[] = [], got: string[] = [];
    const receiver = new Receiver({
      session: () => session,
      arrived: ({ id }) => void got.push(id),
      missed: () => void got.push("gap"),
      send: (ack) =>
        after(
          travel(session, "ack"),
          () => sender.acknowledge(stream, ack, now()),
        ),
    });
    return { stream, receiver, wanted, got };
  });
  let published = 0;
  function publish(bytes: number, to = members) {
    const id = String(published++), payload = new Uint8Array(bytes);
    const streams = to.map(({ stream }) => stream);
    sender.add({ id, payloadType: "price", payload }, streams, now());
    for (const { wanted } of to) wanted.push(id);
  }
  function run(ms: number) {
    for (const untilMs = now() + ms; now() < untilMs; sim.advance(5)) {
      sender.run(now());
    }
  }
  return { sim, now, sender, members, publish, run };
}

function assertGapsMarkLosses(
  { wanted, got }: { wanted: string[]; got: string[] },
) {
  const all = [...wanted, "end"];
  let next = 0, hasGap = false;
  for (const id of [...got, "end"]) {
    if (id !== "gap") {
      const at = all.indexOf(id, next);
      assert(at >= 0, `${id} is repeated, late or not for this recipient`);
      assert.equal(hasGap, at > next, `${at - next} are missing before ${id}`);
      next = at + 1;
    }
    hasGap = id === "gap";
  }
}

Deno.test("a dropped event that is later sent to others doesn't replace the gap", () => {
  let isCutOff = true;
  const { now, sender, members, publish, run } = group(1, (to, kind) => {
    // The first recipient's answers arrive last, so it overhears frames before it gets its own.
    if (to === 0 && kind === "data") return isCutOff ? undefined : 1;
    return kind === "data" ? 1 : to === 0 ? 5_000 : 900;
  });
  for (let n = 0; n < 300; n++) publish(600);
  run(2_500);
  // Only the silent recipient loses these events. The others haven't been sent the last ones yet.
  sender.makeRoom(1, now());
  isCutOff = false;
  publish(600);
  run(20_000);
  assert.deepEqual(members[0]!.got, ["gap", "300"]);
  members.forEach(assertGapsMarkLosses);
});

scenario("shared frames neither hide nor invent a gap", (seed) => {
  const { sim, now, sender, members, publish, run } = group(
    seed,
    (to, kind) => {
      const { lagMs, data, ack } = paths[to]!;
      const isCutOff = now() < (kind === "data" ? data : ack);
      if (isCutOff || random() < lossRate) return undefined;
      return 1 + (kind === "data" ? 3 * random() : lagMs);
    },
  );
  const random = () => sim.random.next();
  const lossRate = seed % 2 * random() / 10;
  const paths = members.map(() => ({ lagMs: random() * 400, data: 0, ack: 0 }));
  for (let round = 0; round < 20; round++) {
    const path = paths[Math.floor(random() * 12)];
    if (path) {
      const pauseMs = random() * 6_000;
      path.ack = now() + pauseMs;
      path.data = now() + pauseMs * random();
    }
    for (let n = random() * 400; n > 0; n--) {
      if (!sender.makeRoom(1_500_000, now())) break;
      const to = members.filter(() => random() < 0.9);
      publish(random() < 0.9 ? 600 : 2_500, to);
    }
    run(random() * 1_000);
  }
  for (let n = 0; n < 300 && !sender.isIdle; n++) run(1_000);
  assert(sender.isIdle);
  members.forEach(assertGapsMarkLosses);
}, { count: 60, known: [438304543] });
