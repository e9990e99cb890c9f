/**
 * Pipes each command that can print more than a pipe holds into a slow reader.
 *
 * @module
 */
import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { startNode } from "../../mod.ts";
import { shellIn } from "../support/shell.ts";

const long = "x".repeat(200_000);

/** Has what each command expects of a node, with a long text in it. */
const answer = {
  id: long,
  pending: [],
  dropped: [],
  reply: long,
  term: long,
  actors: [{
    path: long,
    kind: "machine",
    state: "a",
    children: 0,
    tags: [],
    restarts: 0,
  }],
  truncated: false,
  overlays: [{
    name: long,
    kind: "multicast",
    member_name: "a",
    port: 1,
    members: 1,
    subscriptions: 0,
  }],
  overlay: "a",
  operation: "membership",
  timestamp: 0,
  membership: [{
    name: long,
    state: "reachable",
    ip: "a",
    port: 1,
    heartbeat: 0,
  }],
  events: [{
    node: "a",
    atMs: 0,
    actor: "a",
    type: "a",
    outcome: "received",
    payload: long,
  }],
  nodes: [],
  problems: [{
    kind: "a",
    severity: "warning",
    subject: "a",
    text: long,
    since_ms: 0,
    count: 1,
  }],
};

function respond({ url }: Request): Response {
  if (url.includes("/envelopes")) {
    const data = JSON.stringify({
      type: "chat",
      id: long,
      atMs: 0,
      fields: [],
    });
    const headers = { "content-type": "text/event-stream" };
    return new Response(`id: 1\nevent: chat\ndata: ${data}\n\n`, { headers });
  }
  if (!url.endsWith("/inspector/durable")) return Response.json(answer);
  const largest = [{ id: long, rate: 1, size: 1 }];
  return Response.json({ busiest: [], largest, problems: [] });
}

const clientCommands = [
  "actors",
  "ask a get",
  "call a",
  "chart a",
  "members a",
  "overlays",
  "problems",
  "publish a chat",
  "recent",
  "subscribe a chat --count 1 --json",
  "top a",
];

const durableCommands = [
  "list",
  "list --json",
  "counts",
  "history order/1",
  "why order/1 same.mjs",
];

/** `rookery` runs the command, and `parent` is a folder in which XState is installed. */
export async function testPipes(
  test: Deno.TestContext,
  rookery: readonly string[],
  parent: string,
): Promise<void> {
  const cwd = await Deno.makeTempDir({ dir: parent });
  await prepare(cwd);
  await using server = Deno.serve({
    hostname: "127.0.0.1",
    port: 0,
    onListen() {},
  }, respond);
  const shell = shellIn(cwd, rookery);
  const step = (
    words: string,
    options: string,
    exitCode = 0,
    expected = long,
  ) =>
    test.step(words, async () => {
      const reader = '{ read -rN1 first; sleep 0.3; printf %s "$first"; cat; }';
      const { code, out, err } = await shell(
        `"$@" ${words} ${options} | ${reader}`,
      );
      assert.equal(code, exitCode, err);
      assert(
        out.length > 65_536 && out.includes(expected) && out.endsWith("\n"),
        `got ${out.length} characters`,
      );
    });
  for (const words of clientCommands) {
    await step(words, `--url ${server.addr.port} --user a:b`);
  }
  await step(
    "doctor --no-gossip",
    `--url ${server.addr.port} --token a --epmd-port ${server.addr.port}`,
    1,
  );
  const store = "--store orders.db";
  for (const words of durableCommands) await step(`durable ${words}`, store);
  await step("durable check changed.mjs", store, 1);
  for (const word of ["retry", "delete"]) {
    await step(
      `durable ${word}`,
      `order/$(printf %0200d 0){1..999} ${store} 2>&1`,
      1,
      "0 of 999 actors",
    );
  }
  await step("check many.json", "", 0, "Overlays: none");
}

async function prepare(folder: string): Promise<void> {
  await using node = await startNode({
    topologies: {},
    warnings: false,
    durable: { store: `${folder}/orders.db` },
  });
  const states = {
    open: { on: { pay: long } },
    [long]: { on: { [long]: "open" } },
  };
  node.host("order", createMachine({ initial: "open", states }));
  await node.actor("order", "1").ask({ type: "pay" }, { timeoutMs: 60_000 });
  await Deno.writeTextFile(`${folder}/same.mjs`, moduleWith(states));
  await Deno.writeTextFile(`${folder}/changed.mjs`, moduleWith({ open: {} }));
  const topologies = Object.fromEntries(
    Array.from(
      { length: 3_000 },
      (_, n) => [String(n).padStart(60, "t"), { port: 2_000 + n }],
    ),
  );
  await Deno.writeTextFile(
    `${folder}/many.json`,
    JSON.stringify({ topologies }),
  );
}

function moduleWith(states: object): string {
  const config = JSON.stringify({ initial: "open", states });
  return `import { createMachine } from "xstate";
    export const order = createMachine(${config});`;
}

/** Checks the exit codes with a closed pipe, a full disk, and a file that takes only a part of the output. */
export async function testFailedOutput(
  rookery: readonly string[],
  parent: string,
): Promise<void> {
  const shell = shellIn(await Deno.makeTempDir({ dir: parent }), rookery);
  assert.deepEqual(await shell('"$@" --help | true'), {
    code: 0,
    out: "",
    err: "",
  });
  assert.match((await shell('"$@" --help > all && cat all')).out, /Examples/);
  for (
    const script of [
      '"$@" --help > /dev/full',
      'trap "" XFSZ; truncate -s $((2**33 - 9)) part; ulimit -f $((2**23)); "$@" completions bash >> part',
    ]
  ) {
    const { code, err } = await shell(script);
    assert.equal(code, 1, script);
    assert.match(err, /^error: Cannot write the output: .*(space|large)/m);
  }
}
