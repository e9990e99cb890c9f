/**
 * The program of "Graceful shutdown" in docs/guides/operating.md lets `async` actions and cleanups finish, on each runtime.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { filesUnder } from "../architecture/source.ts";
import { bundle } from "../runtimes/bundle.ts";
import { needs, whereIs } from "../support/needs.ts";
import { someOf } from "../support/sim_scenario.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));
const guide = Deno.readTextFileSync(`${root}docs/guides/operating.md`);
const shutdown = /## Graceful shutdown[^]*?```js.*\n([^`]+)/.exec(guide)![1]!;

/**
 * Each piece of work goes on after the node has stopped. With BUSY, a timer would keep the process alive for ever. Without it,
 * the guide's time limits are so long that the process must end by itself.
 */
const program = `
  import { createServer } from "node:http";
  import process from "node:process";
  import { setTimeout as sleep } from "node:timers/promises";
  import { startNode } from "rookery";
  import { MemoryStore } from "rookery/durable";
  import { serve } from "rookery/serve";
  import { createMachine, fromCallback } from "xstate";
  const node = await startNode({ topologies: {}, durable: { store: new MemoryStore() } });
  const late = (name) => async () => {
    await node.closed;
    await sleep(100);
    console.log(name);
  };
  node.host("order", createMachine({ on: { pay: { actions: late("action") } } }));
  await node.actor("order", "1").ask({ type: "pay" });
  node.spawn("feed", fromCallback(() => late("cleanup")));
  node.spawn("job", createMachine({ initial: "done", states: { done: { type: "final", entry: late("final") } } }));
  const api = serve(node, { order: { events: ["pay"], authorize: () => true, view: () => null } });
  const server = createServer(api.listener).listen(0, "127.0.0.1", () => process.kill(process.pid, "SIGTERM"));
  if (process.env.BUSY) setInterval(() => {}, 1_000);
  const limitMs = process.env.BUSY ? 5_000 : 600_000;
  const exit = process.exit;
  process.exit = () => (console.log("forced"), exit());
  ${shutdown.replaceAll("5_000", "limitMs")}
`;

Deno.test({
  name:
    "the guide's shutdown lets actions and cleanups finish, and ends a busy process, on Deno, Node or Bun",
  ignore: needs("node26", "bun"),
}, async () => {
  await using made = new AsyncDisposableStack();
  // The bundler looks for files in the project.
  const folder = `dist/shutdown-${crypto.randomUUID()}`;
  await Deno.mkdir(root + folder, { recursive: true });
  made.defer(() => Deno.remove(root + folder, { recursive: true }));
  await Deno.writeTextFile(`${root}${folder}/main.ts`, program);
  const bundles = made.use(await bundle([`${folder}/main.ts`]));
  const bundled = `${bundles.folder}/${folder}/main.js`;

  for (
    const [runtime, ...args] of someOf("shutdown", [
      [Deno.execPath(), "run", "-A", "--no-check", `${folder}/main.ts`],
      [whereIs("node26")!, "--no-warnings", bundled],
      [whereIs("bun")!, "--no-install", bundled],
    ])
  ) {
    for (const BUSY of ["", "1"]) {
      const { code, stdout } = await new Deno.Command(runtime!, {
        args,
        cwd: root,
        env: { BUSY },
        stderr: "inherit",
        signal: AbortSignal.timeout(180_000),
      }).output();
      const lines = new TextDecoder().decode(stdout).trim().split("\n");
      assert.deepEqual(
        [code, ...lines.sort()],
        [0, "action", "cleanup", "final", ...BUSY ? ["forced"] : []],
        `${runtime}, BUSY=${BUSY}: ${code}, ${lines}`,
      );
    }
  }
});

Deno.test("every guide, example and template exits as that guide does", () => {
  const [exit] = /^setTimeout.*process\.exit.*;/m.exec(shutdown)!;
  const paths = [".md", ".ts"].flatMap((end) =>
    filesUnder(["README.md", "docs"], end)
  );
  const template = JSON.parse(
    Deno.readTextFileSync(`${root}src/cli/commands/counter_template.json`),
  );
  const texts = [
    ...paths.map((path) => [path, Deno.readTextFileSync(root + path)] as const),
    ...Object.entries<string>(template),
  ];
  const exits = texts.flatMap(([path, text]) =>
    // Prose has the call in backticks.
    text.split("\n").filter((line) =>
      /(process|Deno)\.exit\(0?\)(?!`)/.test(line)
    ).map((line) => `${path}: ${line}`)
  );
  assert(exits.length > 20);
  assert.deepEqual(exits.filter((line) => !line.includes(exit)), []);
});

Deno.test("every guide and example waits for its server before it stops its node", () => {
  const paths = [".md", ".ts"].flatMap((end) => filesUnder(["docs"], end));
  const stops = paths.flatMap((path) => {
    const text = Deno.readTextFileSync(root + path);
    const found = text.match(/"SIGTERM"[^`]*?await node\.stop\(\)/g) ?? [];
    return found.filter((lines) => /\b(server|api)\./.test(lines))
      .map((lines) => `${path}: ${lines}`);
  });
  assert(stops.length > 8);
  const waits = /server\..*\(resolve\);.*\s+setTimeout\(resolve, /;
  assert.deepEqual(stops.filter((lines) => !waits.test(lines)), []);
});
