import assert from "node:assert/strict";
import { textLines } from "../cli/text_lines.ts";
import { bundled } from "../support/bundled.ts";

const main = bundled("main.ts");

/** No host has this address (RFC 5737), so binding fails and the test takes no port. */
const node = [
  ...[
    "--name",
    "a@host",
    "--if-addr",
    "192.0.2.1",
    "--wait-for-network",
    "--no-http",
  ],
  ...["--announce", "--secret", "correct horse"],
];

Deno.test("the log goes to standard error, events to standard output", async () => {
  const { events, logged } = await run([
    ...["--json", "--log", "warning", "--log", "node=info", "--log-json"],
    ...node,
  ]);
  for (const event of events) {
    assert.deepEqual(Object.keys(event).slice(0, 2), ["at", "event"]);
    assert(!("category" in event));
  }
  const entries = logged.map((line) => JSON.parse(line));
  const brief = entries.map(({ level, category, event }) =>
    `${level} ${category} ${event}`
  );
  assert.equal(brief[0], "warning topologies/gossip/socket socket_refused");
  assert(brief.includes("info node node_started"));
  assert(brief.includes("info node node_stopped"));
  assert(!logged.join("").includes("horse"));
});

Deno.test("without --log nothing is logged", async () => {
  const { events, logged } = await run(["--json", ...node]);
  assert.equal(events.at(-1)?.event, "node_stopped");
  assert.deepEqual(logged, []);
});

/** Runs a node until it has started; returns the events and the log. */
async function run(args: readonly string[]) {
  const child = new Deno.Command(Deno.execPath(), {
    args: ["run", "--quiet", "--no-prompt", "--allow-net", main, ...args],
    env: { NO_COLOR: "1" },
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const logged = Array.fromAsync(textLines(child.stderr));
  const events: Record<string, unknown>[] = [];
  for await (const line of textLines(child.stdout)) {
    const event = JSON.parse(line);
    events.push(event);
    if (event.event === "node_started") child.kill("SIGINT");
  }
  assert.equal((await child.status).code, 0);
  return { events, logged: await logged };
}
