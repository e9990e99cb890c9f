/**
 * The programs of docs/examples, as their readers run them: each in a process of its own.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
// Fetches what the examples import along with what the tests import: where they run there is no network.
import "../../mod.ts";
import { needs } from "../support/needs.ts";
import {
  type Host,
  loneHost,
  type RunningProcess,
  segment,
  type SpawnOptions,
} from "../support/netns.ts";
import { inSoak, takingTurns } from "../support/soak.ts";
import { killShop } from "./order.ts";

const examples = fileURLToPath(
  new URL("../../docs/examples/", import.meta.url),
);

function run(
  host: Host,
  program: string,
  args: readonly string[] = [],
  options: SpawnOptions = {},
): RunningProcess {
  const command = [Deno.execPath(), "run", "--allow-net", examples + program];
  return host.spawn([...command, ...args], options);
}

function runJobs(host: Host, name: string, cwd: string): RunningProcess {
  const permissions = ["--allow-net", "--allow-read", "--allow-write"];
  const program = `${examples}jobs/${name}.ts`;
  return host.spawn([Deno.execPath(), "run", ...permissions, program], { cwd });
}

/**
 * The gate follows one of these examples to its end. The last test starts the chat, the office and the jobs, and faults/examples_test.ts
 * simulates the order.
 */
const inTurn = takingTurns("examples", 4);

// In the gate, start_test.ts runs the same programs.
Deno.test(
  inSoak({
    name: "example: a second process calls the counter",
    ignore: needs("ip"),
  }),
  async () => {
    await using host = await loneHost();
    // Without the network that discovery needs.
    await host.ip("route", "delete", "224.0.0.0/4");
    const counter = run(host, "counter/host.ts");
    await counter.waitFor(/The counter runs/);
    for (const count of ["5", "10"]) {
      const caller = run(host, "counter/caller.ts");
      assert.equal((await caller.status).code, 0);
      assert.deepEqual(caller.lines, [count]);
    }
  },
);

Deno.test(
  inTurn({
    name: "example: people in a chat see each other come, write and go",
    ignore: needs("ip"),
  }),
  async () => {
    await using host = await loneHost();
    const ada = run(host, "chat/chat.ts", ["ada"], { input: true });
    await ada.waitFor((line) => line === "Online: ada@127.0.0.1");
    const bob = run(host, "chat/chat.ts", ["bob"], { input: true });
    await ada.waitFor((line) =>
      line === "Online: ada@127.0.0.1, bob@127.0.0.1"
    );
    await bob.waitFor(/^Online: .*ada@127.0.0.1/);
    await ada.writeLine("hi");
    await ada.waitFor((line) => line === "ada: hi");
    await bob.waitFor((line) => line === "ada: hi");
    bob.kill("SIGKILL");
    await ada.waitFor((line) => line === "Online: ada@127.0.0.1");
  },
);

Deno.test(
  inTurn({
    name: "example: a printer joins an overlay and gets a job",
    ignore: needs("ip"),
  }),
  async () => {
    await using host = await loneHost();
    const office = run(host, "printer/office.ts");
    await office.waitFor(/The overlay runs/);
    const printer = run(host, "printer/printer.ts");
    await office.waitFor((line) => line === "A printer is ready: tray 2");
    await printer.waitFor((line) => line === "Printing invoice.pdf");
  },
);

Deno.test(
  inTurn({
    name: "example: jobs go on when one fails, and when a worker is killed",
    ignore: needs("ip"),
  }),
  async () => {
    await using host = await loneHost();
    const cwd = await Deno.makeTempDir();
    const workers = [
      runJobs(host, "worker", cwd),
      runJobs(host, "worker", cwd),
    ];
    const giver = runJobs(host, "giver", cwd);
    // The other worker continues, whether or not this one had finished its jobs.
    const first = await Promise.any(
      workers.map((worker) => worker.waitFor(/^Job/).then(() => worker)),
    );
    first.kill("SIGKILL");
    await giver.waitFor(/^19 /);
    const results = Array.from(
      { length: 20 },
      (_, n) =>
        `${n} × ${n} = ${n === 13 ? "RangeError: 13 is bad luck" : n ** 2}`,
    );
    assert.deepEqual(giver.lines, results);
    await Promise.all([giver, ...workers].map((each) => each.stop()));
    await Deno.remove(cwd, { recursive: true });
  },
);

Deno.test(
  inTurn({
    name: "example: an order ships although its process is killed",
    ignore: needs("ip"),
  }),
  async () => {
    await using host = await loneHost();
    const cwd = await Deno.makeTempDir();
    const permissions = ["--allow-net", "--allow-read", "--allow-write"];
    const program = [...permissions, `${examples}order/shop.ts`];
    const command = [Deno.execPath(), "run", ...program];
    await killShop((...args) => host.spawn([...command, ...args], { cwd }));
    await Deno.remove(cwd, { recursive: true });
  },
);

Deno.test({
  name:
    "example: with a published cookie or key, nothing listens beyond loopback",
  ignore: needs("ip", "ss"),
}, async () => {
  await using lan = await segment(1);
  const host = lan.host(0);
  await run(host, "counter/host.ts").waitFor(/The counter runs/);
  await run(host, "printer/office.ts").waitFor(/The overlay runs/);
  await run(host, "chat/chat.ts", [], { input: true }).waitFor(/^Online/);
  const cwd = await Deno.makeTempDir(), worker = runJobs(host, "worker", cwd);
  await runJobs(host, "giver", cwd).waitFor(/ = /);
  const sockets = (await host.run(["ss", "-Hlntu"])).trim().split("\n");
  await worker.stop();
  await Deno.remove(cwd, { recursive: true });
  assert(sockets.length >= 6);
  assert.doesNotMatch(
    await host.ip("maddress", "show", "dev", "eth0"),
    /239\.255/,
  );
  assert.deepEqual(
    sockets.filter((line) =>
      !/ (127\.0\.0\.1|\[::1\]|239\.255\.1\.1):\d/.test(line)
    ),
    [],
  );
});
