import assert from "node:assert/strict";
import { createWebSocketInspector } from "@statelyai/inspect";
import { assign, createActor, createMachine } from "xstate";
import { receiveReports } from "../../../src/inspector/reported/receiver.ts";
import type { Frame } from "../../../src/inspector/watch/frame.ts";
import { realClock } from "../../../src/ports/clock.ts";
import { StreamReader } from "../server/site.ts";

const till = createMachine({
  id: "till",
  initial: "idle",
  context: { cents: 0 },
  states: {
    idle: {
      on: {
        pay: {
          target: "paid",
          actions: assign({ cents: ({ event }) => event.cents }),
        },
      },
    },
    paid: { type: "final" },
  },
});

Deno.test("a program with createWebSocketInspector() appears with its chart and steps", async () => {
  const receiver = await receiveReports(0, realClock);
  const base = `http://localhost:${receiver.port}`;
  const program = createWebSocketInspector({
    url: `ws://localhost:${receiver.port}`,
  });
  const actor = createActor(till, { inspect: program.inspect }).start();
  const reader = new StreamReader(await fetch(`${base}/inspector/stream`));
  const { viewer } = (await reader.next())!.data as { readonly viewer: string };
  const frames: Frame[] = [];
  const until = async (isDone: (frame: Frame) => boolean) => {
    for (;;) {
      const frame = await reader.frame();
      frames.push(frame);
      if (isDone(frame)) return frame;
    }
  };
  const { rows = [], all = rows } = await until(({ all, rows }) =>
    [...all ?? [], ...rows ?? []].length > 0
  );
  const [row] = all;
  assert.deepEqual(
    [row?.name, row?.kind, row?.value],
    ["till", "machine", "idle"],
  );
  const chart = await fetch(`${base}/inspector/charts/${row!.chart}`);
  const { states } = await chart.json();
  assert.deepEqual(states.map(({ key }: { key: string }) => key), [
    "idle",
    "paid",
  ]);
  const options = await fetch(`${base}/inspector/viewers/${viewer}`, {
    method: "POST",
    body: JSON.stringify({ selected: row!.id }),
  });
  assert.equal(options.status, 204);
  actor.send({ type: "pay", cents: 500 });
  const { steps: [step] = [] } = await until(({ steps = [] }) =>
    steps.length > 0
  );
  assert.deepEqual(
    [step?.type, step?.payload, step?.value],
    ["pay", { cents: 500 }, "paid"],
  );
  assert.deepEqual(step?.changes, [{ path: ["cents"], before: 0, after: 500 }]);
  program.stop();
  await reader.cancel();
  receiver.close();
});
