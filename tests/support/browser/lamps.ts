/**
 * A program with 10,000 actors that receive 1,000 events a second, as load for the page.
 *
 * @module
 */
import { setTimeout as pause } from "node:timers/promises";
import type { Page } from "playwright-core";
import { assign, createMachine, spawnChild } from "xstate";
import { type AnyRef, childOf, type Logic } from "../../../src/otp/mod.ts";
import { selectActor } from "./page.ts";
import { Program } from "./program.ts";

/** Starting all actors in one parent would take a minute, because XState copies its list of children each time. */
const streets = 50, lampsPerStreet = 200;

const eventsPerSecond = 1_000;

/** One of so many events goes to the selected actor. */
const selectedShare = 5;

const lamp: Logic = createMachine({
  id: "lamp",
  initial: "off",
  context: { presses: 0 },
  on: {
    press: {
      actions: assign({ presses: ({ context }) => context.presses + 1 }),
    },
  },
  states: { off: { on: { turn: "on" } }, on: { on: { turn: "off" } } },
});

const street: Logic = createMachine({
  id: "street",
  entry: Array.from(
    { length: lampsPerStreet },
    (_, at) => spawnChild(lamp, { id: `lamp${at}` }),
  ),
});

const names = Array.from({ length: streets }, (_, at) => `street${at}`);

export function startLamps(): Program {
  return new Program({ actors: names.map((id) => ({ id, logic: street })) });
}

/** Selects a lamp, with animations, and fills the recording. Returns all lamps. */
export async function watchLamps(
  page: Page,
  program: Program,
): Promise<readonly AnyRef[]> {
  const lamps = names.flatMap((name) =>
    Array.from(
      { length: lampsPerStreet },
      (_, at) => childOf(program.at(name), `lamp${at}`)!,
    )
  );
  await page.emulateMedia({ reducedMotion: "no-preference" });
  await selectActor(page, "street0/lamp7");
  await fillRecording(lamps);
  return lamps;
}

/** Sends the events of two minutes at ten times the speed, which fills the page's recording of 32 MB. */
export async function fillRecording(lamps: readonly AnyRef[]): Promise<void> {
  for (let sent = 1; sent <= 120 * eventsPerSecond; sent++) {
    sendEvent(lamps, sent);
    if (sent % eventsPerSecond === 0) await pause(100);
  }
}

function sendEvent(lamps: readonly AnyRef[], number: number): void {
  const at = number % selectedShare === 0 ? 7 : number * 7 % lamps.length;
  lamps[at]!.send({ type: number % 2 ? "turn" : "press" });
}

export function sendEvents(lamps: readonly AnyRef[]): Disposable {
  const beganMs = performance.now();
  let sent = 0;
  const timer = setInterval(() => {
    const due = (performance.now() - beganMs) / 1_000 * eventsPerSecond;
    for (; sent < due; sent++) sendEvent(lamps, sent);
  }, 10);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}
