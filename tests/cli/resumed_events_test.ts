import assert from "node:assert/strict";
import type { StreamEvent } from "../../src/wire/event_stream.ts";
import { ClientError } from "../../src/cli/client/rest.ts";
import {
  eventCharsMax,
  patienceMs,
  resumedEvents,
  silenceMsMax,
} from "../../src/cli/client/resumed_events.ts";
import { VirtualClock } from "../../src/sim/mod.ts";

const unreachable = new ClientError("nobody there", 3);
const missing = new ClientError("no such overlay", 1, { status: 404 });
const refused = new ClientError("you may not", 1, { status: 401 });

/** The result of an attempt to open the stream: an error, or events and what follows them. */
type Attempt = ClientError | {
  readonly ids: readonly string[];
  readonly then: "end" | "fail" | "silence" | "garbage";
};

const quiet: Attempt = { ids: [], then: "silence" };

Deno.test("a stream that ends or fails is reopened after the last event", async () => {
  const reading = read([
    { ids: ["a-1", "a-2"], then: "end" },
    { ids: ["a-3"], then: "fail" },
    { ids: ["a-4"], then: "silence" },
  ]);
  await reading.clock.advanceAsync(5_000);
  assert.deepEqual(reading.ids, ["a-1", "a-2", "a-3", "a-4"]);
  assert.deepEqual(reading.opened, [undefined, "a-2", "a-3"]);
  assert.deepEqual(reading.lost, ["the node ended the stream", "cut"]);
  await reading.end();
});

Deno.test("events without an id don't change where reading resumes", async () => {
  const reading = read([{ ids: ["a-1", ""], then: "end" }, quiet]);
  await reading.clock.advanceAsync(5_000);
  assert.deepEqual(reading.opened, [undefined, "a-1"]);
  await reading.end();
});

Deno.test("reading resumes after the node restarts and has its overlay again", async () => {
  const attempts = [unreachable, unreachable, missing, missing];
  const again: Attempt = { ids: ["b-1"], then: "silence" };
  const reading = read([{ ids: ["a-1"], then: "end" }, ...attempts, again]);
  await reading.clock.advanceAsync(patienceMs / 2);
  assert.deepEqual(reading.ids, ["a-1", "b-1"]);
  assert.equal(reading.lost.length, 1);
  await reading.end();
});

Deno.test("reading fails if the node stays unreachable for a minute", async () => {
  const reading = read([{ ids: ["a-1"], then: "end" }, unreachable]);
  const given = assert.rejects(reading.ended, {
    code: 3,
    message: "Lost the connection to the node: nobody there",
  });
  await reading.clock.advanceAsync(patienceMs - 1);
  assert.equal(reading.hasEnded(), false);
  await reading.clock.advanceAsync(10_000);
  await given;
  assert(reading.opened.length > 10 && reading.opened.length < 20);
});

Deno.test("reading fails at once if the node refuses a later request", async () => {
  const reading = read([{ ids: ["a-1"], then: "end" }, refused]);
  const given = assert.rejects(reading.ended, refused);
  await reading.clock.advanceAsync(1_000);
  await given;
});

Deno.test("reading fails at once if the first attempt fails", async () => {
  await assert.rejects(read([unreachable]).ended, unreachable);
});

Deno.test("after a long silence the stream is reopened", async () => {
  const reading = read([{ ids: ["a-1"], then: "silence" }, quiet]);
  await reading.clock.advanceAsync(silenceMsMax - 1);
  assert.deepEqual(reading.lost, []);
  await reading.clock.advanceAsync(1_000);
  assert.deepEqual(reading.lost, ["it sent nothing for 45 s"]);
  assert.deepEqual(reading.opened, [undefined, "a-1"]);
  await reading.end();
});

Deno.test("reading fails at once if the response is not an event stream", async () => {
  const reading = read([{ ids: ["a-1"], then: "garbage" }]);
  await assert.rejects(reading.ended, { code: 3 });
  assert.equal(reading.opened.length, 1);
});

/** Reads events; the last attempt repeats. */
function read(attempts: readonly Attempt[]) {
  const clock = new VirtualClock();
  const opened: (string | undefined)[] = [];
  const lost: string[] = [];
  const ids: string[] = [];
  const ending = new AbortController();
  const { signal } = ending;
  let hasEnded = false;
  const events = resumedEvents({
    open(lastId) {
      opened.push(lastId);
      const attempt = attempts[Math.min(opened.length, attempts.length) - 1]!;
      return attempt instanceof ClientError
        ? Promise.reject(attempt)
        : Promise.resolve(streamOf(attempt));
    },
    lost: (why) => void lost.push(why),
    clock,
    signal,
  });
  const ended = collect(events, ids).finally(() => hasEnded = true);
  const end = async () => {
    ending.abort();
    await ended;
  };
  return { clock, opened, lost, ids, ended, end, hasEnded: () => hasEnded };
}

async function collect(
  events: AsyncIterable<StreamEvent>,
  ids: string[],
): Promise<void> {
  for await (const { id } of events) if (id !== "") ids.push(id);
}

function streamOf(
  { ids, then }: Exclude<Attempt, ClientError>,
): ReadableStream<Uint8Array> {
  const waiting = ids.map((id) =>
    new TextEncoder().encode(`${id === "" ? "" : `id: ${id}\n`}data: x\n\n`)
  );
  return new ReadableStream({
    pull(controller) {
      const bytes = waiting.shift();
      if (bytes) controller.enqueue(bytes);
      else if (then === "end") controller.close();
      else if (then === "fail") controller.error(new Error("cut"));
      else if (then === "garbage") {
        controller.enqueue(new Uint8Array(eventCharsMax + 1));
      }
    },
  });
}
