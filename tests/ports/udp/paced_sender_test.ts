import assert from "node:assert/strict";
import process from "node:process";
import { clearTimeout, setImmediate, setTimeout } from "node:timers";
import {
  PacedSender,
  SENDS_WAITING_MAX,
  type WaitingSend,
} from "../../../src/ports/udp/paced_sender.ts";
import type { NetworkFailure } from "../../../src/ports/world.ts";

const onDeno = "deno" in process.versions;

const TO = { address: "127.0.0.1", port: 1 };

function datagram(number: number): WaitingSend {
  return { bytes: new Uint8Array([number & 0xff, number >> 8]), to: TO };
}

function numberOf({ bytes }: WaitingSend): number {
  return bytes[0]! | bytes[1]! << 8;
}

function numbers(from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, index) => from + index);
}

/** A sender on a platform that completes each send in a microtask, as Deno does. */
function start(): {
  sender: PacedSender;
  transmitted: number[];
  failures: NetworkFailure[];
} {
  const transmitted: number[] = [];
  const failures: NetworkFailure[] = [];
  const sender = new PacedSender({
    transmit(send, sent) {
      transmitted.push(numberOf(send));
      queueMicrotask(sent);
    },
    overloaded: (failure) => failures.push(failure),
  });
  return { sender, transmitted, failures };
}

async function turns(until: () => boolean): Promise<void> {
  while (!until()) {
    await new Promise<void>((resolve) => void setImmediate(resolve));
  }
}

Deno.test("a sender queues datagrams until it starts, and then sends them in order", async () => {
  const { sender, transmitted } = start();
  for (const number of numbers(0, 10)) sender.send(datagram(number));
  assert.deepEqual(transmitted, []);
  sender.start();
  await turns(() => transmitted.length === 10);
  assert.deepEqual(transmitted, numbers(0, 10));
});

Deno.test("a sender yields to the event loop after a few sends", async () => {
  const { sender, transmitted } = start();
  sender.start();
  const sendsInTurn = onDeno ? 2 : 32;
  for (const number of numbers(0, 500)) sender.send(datagram(number));
  const atTurns: number[] = [];
  await turns(() => atTurns.push(transmitted.length) > 5);
  for (const [index, count] of atTurns.entries()) {
    assert(count <= sendsInTurn * (index + 2), `${atTurns}`);
  }
  assert(atTurns.at(-1)! >= 5 * sendsInTurn, `${atTurns}`);
  sender.stop();
});

Deno.test({
  name:
    "after 64 sends in a row, a sender waits for a datagram or a timer, so that Deno reads its sockets",
  ignore: !onDeno,
  async fn() {
    const { sender, transmitted } = start();
    sender.start();
    let sentAtTimer = 0;
    const timer = setTimeout(() => sentAtTimer = transmitted.length, 0);
    for (const number of numbers(0, 200)) sender.send(datagram(number));
    await turns(() => transmitted.length > 64);
    clearTimeout(timer);
    assert(sentAtTimer > 0 && sentAtTimer <= 64, `${sentAtTimer}`);

    await turns(() => transmitted.length >= 128);
    sender.received();
    let passed = 0;
    await turns(() => passed++ === 2);
    assert(transmitted.length > 128);
    await turns(() => transmitted.length === 200);
    assert.deepEqual(transmitted, numbers(0, 200));
  },
});

Deno.test("a sender yields sooner after large datagrams", async () => {
  const { sender, transmitted } = start();
  sender.start();
  const large = { bytes: new Uint8Array(40_000), to: TO };
  for (let n = 0; n < 10; n++) sender.send(large);
  for (let n = 0; n < 10; n++) await undefined;
  assert.equal(transmitted.length, 2);
  sender.stop();
});

Deno.test("if too many datagrams wait, the oldest are dropped and counted", async () => {
  const { sender, transmitted, failures } = start();
  const sent = SENDS_WAITING_MAX + 100;
  for (const number of numbers(0, sent)) sender.send(datagram(number));
  sender.start();
  await turns(() => transmitted.length === SENDS_WAITING_MAX);
  assert.deepEqual(transmitted, numbers(100, sent));
  assert.deepEqual(failures.map(({ code, count }) => [code, count]), [[
    "overloaded",
    100,
  ]]);
});

Deno.test("a long burst is reported when it begins and when it ends", async () => {
  const { sender, transmitted, failures } = start();
  const flood = () => {
    for (const number of numbers(0, SENDS_WAITING_MAX + 10)) {
      sender.send(datagram(number));
    }
  };
  flood();
  await Promise.resolve();
  flood();
  sender.start();
  await turns(() => transmitted.length === SENDS_WAITING_MAX);
  await turns(() => failures.length === 2);
  assert.deepEqual(failures.map(({ count }) => count), [
    10,
    SENDS_WAITING_MAX + 10,
  ]);
});

Deno.test("a stopped sender sends and reports nothing", async () => {
  const { sender, transmitted, failures } = start();
  for (const number of numbers(0, SENDS_WAITING_MAX + 10)) {
    sender.send(datagram(number));
  }
  sender.start();
  sender.stop();
  sender.send(datagram(1));
  let turnsTaken = 0;
  await turns(() => ++turnsTaken > 5);
  assert.deepEqual([transmitted.length, failures.length], [1, 0]);
});

Deno.test("replies to all datagrams of one turn leave in one turn", async () => {
  const { sender, transmitted } = start();
  sender.start();
  for (const number of numbers(0, 50)) {
    sender.received();
    sender.send(datagram(number));
  }
  const atTurns: number[] = [];
  await turns(() => atTurns.push(transmitted.length) > 1);
  assert.deepEqual(transmitted, numbers(0, 50));
  assert.equal(atTurns.at(-1), 50);
  sender.stop();
});

Deno.test("at an exit, a bound socket sends all datagrams without waiting", () => {
  const { sender, transmitted } = start();
  for (const number of numbers(0, 5)) sender.send(datagram(number));
  sender.hurry();
  assert.equal(transmitted.length, 0);
  sender.start();
  sender.hurry();
  sender.send(datagram(5));
  assert.deepEqual(transmitted, numbers(0, 6));
  sender.stop();
});

Deno.test("after an exit that may not happen, later datagrams wait as usual", async () => {
  const { sender, transmitted } = start();
  sender.start();
  for (const number of numbers(0, 5)) sender.send(datagram(number));
  sender.hurry(true);
  sender.send(datagram(5));
  assert.deepEqual(transmitted, numbers(0, 5));
  await turns(() => transmitted.length === 6);
  sender.stop();
});
