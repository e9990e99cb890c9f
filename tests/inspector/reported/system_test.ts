import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { createInspector } from "@statelyai/inspect";
import { createActor, createMachine } from "xstate";
import { VirtualClock } from "rookery/sim";
import { mermaidOf } from "../../../src/inspector/chart/mermaid.ts";
import { goodbye } from "../../../src/inspector/reported/report.ts";
import { receiveReports } from "../../../src/inspector/reported/receiver.ts";
import { ReportedSystem } from "../../../src/inspector/reported/reported_system.ts";
import type { Frame } from "../../../src/inspector/watch/frame.ts";
import { realClock } from "../../../src/ports/clock.ts";
import { eventually } from "../../support/eventually.ts";
import { StreamReader } from "../server/site.ts";

function reported() {
  const clock = new VirtualClock(), warnings: string[] = [];
  const system = new ReportedSystem(clock, (text) => warnings.push(text));
  const frame = async (selected?: string): Promise<Frame> => {
    const viewing = system.open();
    if (selected) viewing.configure({ selected });
    const text = viewing.next();
    clock.advance(100);
    const frame = JSON.parse((await text)!);
    viewing.close();
    return frame;
  };
  return { system, warnings, frame };
}

function started(sessionId: string, snapshot: object = {}): object {
  return { type: "@xstate.actor", sessionId, snapshot };
}

/** Reports two actors of a machine as the real package does. */
async function drawn(config: object, serializationDepthLimit = 10) {
  const { system, warnings, frame } = reported();
  const program = createInspector(
    { send: system.connect() },
    { serializationDepthLimit },
  );
  const machine = createMachine({ id: "shop", ...config });
  program.actor(createActor(machine));
  program.actor(createActor(machine));
  const [row] = (await frame()).all!;
  return { chart: mermaidOf(system.chart(row!.chart!)!), warnings };
}

function nested(levels: number, level = 1): object {
  if (level > levels) return { id: "deepest" };
  const busy = {
    ...nested(levels, level + 1),
    entry: ["count"],
    on: { [`quit${level}`]: { target: "idle" } },
  };
  return { initial: "busy", states: { busy, idle: {} } };
}

Deno.test("a deep machine is drawn as far as its program reports it, with one warning", async () => {
  for (const [levels, limit] of [[4, 10], [8, 10], [8, 9]] as const) {
    const { chart, warnings } = await drawn(nested(levels), limit);
    assert.match(chart, /shop_busy_busy_busy_idle/);
    assert.match(chart, /quit3/);
    assert.match(warnings.join("\n"), /^.* shop .*serializationDepthLimit.*$/);
  }
  const far = await drawn({ ...nested(8), on: { dive: "#deepest" } });
  assert.match(far.chart, /shop_busy_busy_busy_idle/);
  const whole = await drawn(nested(8), 100);
  assert.match(whole.chart, /quit8/);
  assert.deepEqual(whole.warnings, []);
});

Deno.test("an invalid definition causes a warning, but a deep context or other logic doesn't", async () => {
  assert.deepEqual((await drawn({ context: nested(8) })).warnings, []);
  const { system, warnings, frame } = reported(), report = system.connect();
  report({ ...started("a"), definition: '{"on":{"go":"#nowhere"}}' });
  report({ ...started("b"), definition: '{"id":"b"}' });
  assert.match(warnings.join("\n"), /^a has no chart: .*nowhere.*$/);
  assert.deepEqual((await frame()).all!.map(({ kind }) => kind), [
    "other",
    "other",
  ]);
});

Deno.test("a long run forgets finished and disconnected actors before running ones", async () => {
  const { system, frame } = reported();
  const report = system.connect(), earlier = system.connect();
  report(started("root"));
  earlier(started("gone"));
  earlier(goodbye);
  for (let n = 0; n < 10_000; n++) {
    const sessionId = `job${n}`, snapshot = { status: "done", context: { n } };
    report(started(sessionId));
    report({ type: "@xstate.snapshot", sessionId, snapshot });
  }
  const { all = [], detail } = await frame("program1/job7");
  assert.equal(all.length, 10_000);
  assert.deepEqual(
    all.slice(0, 2).map(({ name, status }) => `${name} ${status}`),
    ["root active", "job1 done"],
  );
  assert.deepEqual(detail?.context, { n: 7 });
});

Deno.test("a program that exits without a goodbye is shown as disconnected", async () => {
  const receiver = await receiveReports(0, realClock);
  using _ = { [Symbol.dispose]: () => receiver.close() };
  const socket = connect(receiver.port, "127.0.0.1");
  socket.write(
    "GET / HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: a\r\n\r\n",
  );
  await once(socket, "data");
  for (const status of ["active", "done"]) {
    const text = JSON.stringify(started(status, { status }));
    // A text frame whose mask is zero.
    socket.write(Uint8Array.of(0x81, 0x80 + text.length, 0, 0, 0, 0));
    socket.write(text);
  }
  socket.end();
  await eventually(async () => {
    const url = `http://127.0.0.1:${receiver.port}/inspector/stream`;
    const reader = new StreamReader(await fetch(url));
    await reader.next();
    const { all = [] } = await reader.frame();
    await reader.cancel();
    assert.deepEqual(all.map((row) => [row.status, row.isDisconnected]), [
      ["stopped", true],
      ["done", undefined],
    ]);
  });
});
