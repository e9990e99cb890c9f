/**
 * Programs as platforms start and stop them.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
// Fetches what the programs import, because they run without a network.
import "../../mod.ts";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { someOf } from "../support/sim_scenario.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));
const ignore = needs("ip");

/**
 * A module that sends the signal as soon as the program listens for it, and again while the program stops. It keeps the process
 * alive until the second signal has arrived, because Deno removes all listeners while a finished program exits.
 */
function signalling(signal: string): string {
  return `data:text/javascript,${
    encodeURIComponent(`
    const timer = setInterval(() => {
      if (process.listenerCount("${signal}") === 0) return;
      clearInterval(timer);
      const send = () => process.kill(process.pid, "${signal}");
      process.once("${signal}", () => setTimeout(() => {
        const alive = setTimeout(() => {}, 60_000);
        // If the program no longer listens, a listener here would hide that.
        if (process.listenerCount("${signal}") > 0) process.once("${signal}", () => clearTimeout(alive));
        send();
      }));
      send();
    }, 50).unref();`)
  }`;
}

for (
  const [program, signal] of someOf(
    "signals",
    [
      ["counter/host", "SIGINT"],
      ["chat/chat", "SIGTERM"],
      ["order/shop", "SIGINT"],
    ] as const,
  )
) {
  Deno.test(`example: ${program} stops in order if ${signal} comes twice`, {
    ignore,
  }, async () => {
    await using made = new AsyncDisposableStack();
    const cwd = made.adopt(
      await Deno.makeTempDir(),
      (path) => Deno.remove(path, { recursive: true }),
    );
    const running = made.use(await loneHost()).spawn([
      "timeout",
      "--signal=KILL",
      "90",
      Deno.execPath(),
      "run",
      "-A",
      "--preload",
      signalling(signal),
      `${root}docs/examples/${program}.ts`,
    ], { cwd, input: true });
    assert.equal((await running.status).code, 0);
  });
}

const unitFile = Deno.readTextFileSync(
  `${root}docs/examples/service/rookery.service`,
);
const dockerfile = Deno.readTextFileSync(
  `${root}docs/examples/service/Dockerfile`,
);

Deno.test("the unit and the Dockerfile let the production guide's program keep its SQLite file", async () => {
  const guide = Deno.readTextFileSync(`${root}docs/guides/production.md`);
  const [unit = [], docker] = [
    /^ExecStart=.*/m.exec(unitFile),
    /^ENTRYPOINT .*/m.exec(dockerfile),
  ].map((line) => [...line![0].match(/--allow[^ "]+/g)!]);
  assert.deepEqual(unit, docker);
  await using made = new AsyncDisposableStack();
  const folder = made.adopt(
    await Deno.realPath(await Deno.makeTempDir()),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const moved = (text: string): string =>
    text.replace("/opt/rookery", root).replace(
      `/var/lib/${/^StateDirectory=(.*)/m.exec(unitFile)![1]}`,
      folder,
    );
  const program = /```ts\n([^`]+)/.exec(guide)![1];
  await Deno.writeTextFile(
    `${folder}/main.ts`,
    `${program} await (await startReplica()).stop();`,
  );
  const { success, stderr } = await new Deno.Command(Deno.execPath(), {
    args: [
      "run",
      `--config=${root}deno.json`,
      ...unit.map(moved),
      `${folder}/main.ts`,
    ],
    env: { DATABASE_URL: moved(/DATABASE_URL=(.*)/.exec(unitFile)![1]!) },
  }).output();
  assert(success, new TextDecoder().decode(stderr));
  assert((await Deno.stat(`${folder}/actors.db`)).size > 0);
});

const operating = Deno.readTextFileSync(`${root}docs/guides/operating.md`);

Deno.test("the unit always comes back and keeps its store private, and the Dockerfile keeps the init process", () => {
  const [unit, service] = unitFile.split(
    "[Service]",
  );
  // By default, systemd gives up after five starts in 10 s, and takes an end by SIGHUP for a success.
  assert.match(unit!, /^StartLimitIntervalSec=0$/m);
  assert.match(service!, /^Restart=always$/m);
  assert.match(service!, /^UMask=0077$/m);
  assert.match(dockerfile, /^ENTRYPOINT \["\/tini", "--", "deno"/m);
});

Deno.test(
  "with the guide's line, `deno serve --parallel` finishes its work at SIGTERM, and ends",
  {
    ignore: needs("ip", "curl"),
  },
  async () => {
    await using made = new AsyncDisposableStack();
    const cwd = await Deno.makeTempDir();
    made.defer(() => Deno.remove(cwd, { recursive: true }));
    await Deno.writeTextFile(
      `${cwd}/main.js`,
      `
    import { once } from "node:events";
    import { setTimeout as sleep } from "node:timers/promises";
    import { startNode } from "rookery";
    import { createMachine, fromPromise } from "xstate";
    const node = await startNode({ topologies: {}, durable: { store: "jobs.db" }, drain_ms: 60_000 });
    const src = fromPromise(async () => {
      const signalled = once(process, "SIGTERM");
      console.log("working");
      await signalled;
      await sleep(500);
      console.log("finished");
    });
    const states = { idle: { on: { go: "busy" } }, busy: { invoke: { src, onDone: "idle" } } };
    node.host("job", createMachine({ initial: "idle", states }));
    const go = () => node.actor("job", "1").ask({ type: "go" }, { timeoutMs: 60_000 });
    export default { fetch: async () => new Response((await go()).value) };
    ${/### With `deno serve`[^]*?```js ignore\n([^`]+)/.exec(operating)![1]}
    console.log("ready");`,
    );
    const host = made.use(await loneHost());
    const server = host.spawn([
      ...[
        "timeout",
        "--foreground",
        "--signal=KILL",
        "120",
        Deno.execPath(),
        "serve",
        "-A",
      ],
      ...["--parallel", `--config=${root}deno.json`, "main.js"],
    ], { cwd, env: { DENO_JOBS: "2" } });
    await server.waitFor(/ ready$/);
    await server.waitFor(/ ready$/);
    await host.run([
      "curl",
      "-sSf",
      "--retry",
      "9",
      "--retry-connrefused",
      "http://127.0.0.1:8000",
    ]);
    await server.waitFor(/ working$/);
    server.kill("SIGTERM");
    await server.waitFor(/ finished$/);
    assert.equal((await server.status).code, 0);
  },
);
