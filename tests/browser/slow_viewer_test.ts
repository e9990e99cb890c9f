/**
 * A viewer that doesn't read its stream, like a tab in the background or a closed laptop.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setImmediate } from "node:timers";
import { eventsOf, type StreamEvent } from "../../src/wire/event_stream.ts";
import type { ActorRow, Frame } from "../../src/inspector/watch/frame.ts";
import { flushMs } from "../../src/inspector/watch/hub.ts";
import {
  apply,
  emptyMoment,
  type Moment,
} from "../../src/inspector/page/world.ts";
import { VirtualClock } from "../../src/sim/clock.ts";
import { Program } from "../support/browser/program.ts";
import { patienceMs } from "../support/node_process.ts";

/** Every frame contains all lamps, about 320 kB. */
const poolSize = 2_000;

/** Frames that the viewer doesn't read: 25 MB, while sockets buffer at most 10 MB (`tcp_wmem` and `tcp_rmem` on Linux). */
const rounds = 80;

class Viewer {
  moment: Moment = emptyMoment;
  bytes = 0;
  readonly #events: AsyncGenerator<StreamEvent, void, void>;

  private constructor(body: ReadableStream) {
    this.#events = eventsOf(body);
  }

  static async open({ address }: Program): Promise<Viewer> {
    const { body } = await fetch(`${address}inspector/stream`);
    return new Viewer(body!);
  }

  /** Reads the next frame. */
  async read(): Promise<Frame> {
    while (true) {
      const { value, done } = await this.#events.next();
      assert(!done, "the stream has ended");
      if (value.type !== "frame") continue;
      const frame: Frame = JSON.parse(value.data);
      this.moment = apply(this.moment, frame);
      this.bytes += value.data.length;
      return frame;
    }
  }

  async close(): Promise<void> {
    await this.#events.return();
  }
}

Deno.test("a viewer that stops reading uses no memory, and gets the current state when it reads again", async () => {
  const clock = new VirtualClock();
  await using program = new Program({ poolSize, clock, treeClock: clock });
  const slow = await Viewer.open(program);
  const quick = await Viewer.open(program);
  await advanceUntil(clock, Promise.all([slow.read(), quick.read()]));

  for (let round = 0; round < rounds; round++) {
    for (let number = 0; number < poolSize; number++) {
      program.sendToMember(number, { type: "press" });
    }
    await advanceUntil(clock, quick.read());
  }
  // This change marks the last frame.
  program.at("lamp").send({ type: "press" });
  await advanceUntil(clock, quick.read());

  const isUpToDate = (viewer: Viewer) =>
    rowOf(viewer.moment, "lamp")?.value === "on";
  assert(isUpToDate(quick));
  for (let frames = 0; !isUpToDate(slow); frames++) {
    assert(frames <= rounds, "the slow viewer doesn't catch up");
    await advanceUntil(clock, slow.read());
  }
  assert.deepEqual(rowsOf(slow.moment), rowsOf(quick.moment));
  assert.equal(rowOf(slow.moment, "lamp7")?.value, "off");
  assert(slow.bytes < quick.bytes / 2, `${slow.bytes} of ${quick.bytes} bytes`);
  await slow.close();
  await quick.close();
});

/** Advances time until `done` settles. The hub finds actors in several turns, and sends frames at intervals. */
async function advanceUntil(
  clock: VirtualClock,
  done: Promise<unknown>,
): Promise<void> {
  let isDone = false;
  const end = () => isDone = true;
  done.then(end, end);
  const giveUpAtMs = performance.now() + patienceMs;
  while (!isDone) {
    assert(performance.now() < giveUpAtMs, "no frame has arrived");
    clock.advance(flushMs);
    await new Promise((resolve) => setImmediate(resolve));
  }
  await done;
}

function rowsOf({ actors }: Moment): readonly ActorRow[] {
  return [...actors.values()];
}

function rowOf(moment: Moment, name: string): ActorRow | undefined {
  return rowsOf(moment).find((row) => row.name === name);
}
