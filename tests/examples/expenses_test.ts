import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { fromPromise } from "xstate";
import {
  type Claim,
  Declined,
  expense,
} from "../../docs/examples/expenses/expense.ts";
import { Replicas } from "../durable/replicas.ts";
import { freePort } from "../support/free_port.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { inSoak } from "../support/soak.ts";

const server = new URL(
  "../../docs/examples/expenses/server.ts",
  import.meta.url,
);

/** Notes in each request when it was made, since a busy machine delays its arrival. */
const preload = `const send = fetch;
  globalThis.fetch = (url, init) => send(url + "?" + Date.now() + "," + Deno.pid, init);`;

async function start(env: Record<string, string>) {
  const port = freePort(), cwd = await Deno.makeTempDir();
  await Deno.writeTextFile(`${cwd}/preload.js`, preload);
  const process = new Deno.Command(Deno.execPath(), {
    args: ["run", "-Aq", `--preload=${cwd}/preload.js`, server.href],
    env: {
      ...Object.fromEntries(
        Object.entries(Deno.env.toObject()).filter(([name]) =>
          !name.endsWith("_URL")
        ),
      ),
      ...env,
      PORT: `${port}`,
    },
    clearEnv: true,
    cwd,
    stdout: "null",
    stderr: "piped",
  }).spawn();
  let hasEnded = false;
  const errors = new Response(process.stderr).text();
  const ended = process.status.then(() => hasEnded = true);
  const call = async (method: string, path: string, body?: object) => {
    const response = await fetch(`http://127.0.0.1:${port}/expenses${path}`, {
      method,
      body: JSON.stringify(body),
    });
    return `${response.status} ${await response.text()}`.trim();
  };
  for (let left = 1_200; !await call("GET", "").catch(() => false); left--) {
    if (hasEnded) assert.fail(await errors);
    if (left === 0) process.kill("SIGKILL");
    await delay(50);
  }
  return {
    call,
    pid: process.pid,
    async [Symbol.asyncDispose]() {
      if (!hasEnded) process.kill("SIGKILL");
      await Promise.all([ended, errors]);
      await Deno.remove(cwd, { recursive: true });
    },
  };
}

const claimOf = (employee: string) => ({
  employee,
  manager: "mia",
  purpose: "train",
  cents: 500,
});

Deno.test("the expenses example runs on SQLite", async () => {
  await using app = await start({});
  assert.equal(await app.call("PUT", "/17", claimOf("tom")), "201");
  assert.equal(await app.call("PUT", "/17", claimOf("tom")), "200");
  assert.match(await app.call("PUT", "/18", {}), /^400/);
  assert.match(await app.call("GET", "/18/result"), /^404/);
  assert.match(await app.call("GET", "?manager=mia"), /"key":"17"/);
  assert.equal(await app.call("POST", "/17/approve"), "202");
  assert.equal(await app.call("GET", "/17/result"), '200 {"isPaid":true}');
  assert.equal(await app.call("GET", "?manager=mia"), '200 {"actors":[]}');
});

Deno.test("an expense counts as unpaid only if the bank has declined it", async () => {
  await using all = new Replicas();
  const node = await all.start();
  const pay = fromPromise<void, Claim>(({ input: { employee } }) =>
    Promise.reject(employee === "declined" ? new Declined() : new Error("504"))
  );
  node.host("expense", expense.provide({ actors: { pay } }), {
    input: claimOf,
    work: { pay: { attempts: 2 } },
  });
  for (const key of ["declined", "unknown"]) {
    node.actor("expense", key).send({ type: "approve" });
  }
  await all.sim.advanceAsync(5_000);
  const { actors } = await all.sim.settle(node.list("expense"));
  assert.deepEqual(actors.map(({ status, state }) => `${status} ${state}`), [
    "done failed",
    "parked paying",
  ]);
});

// In the gate, hostile/durable_replicas_test.ts kills a real replica, and faults/examples_test.ts simulates the payments.
Deno.test(
  inSoak({
    name:
      "two replicas pay each expense once and keep the rate, although the bank answers 504 and one is killed",
    ignore: needs("postgres"),
  }),
  async () => {
    const charged = new Map<string | null, string>(), times: number[] = [];
    const killed = Promise.withResolvers<number>();
    let mayKill = false;
    await using bank = Deno.serve({
      hostname: "127.0.0.1",
      port: 0,
      onListen: () => {},
    }, async (request) => {
      const [atMs, pid] = request.url.split("?")[1]!.split(",").map(Number);
      times.push(atMs!);
      const { employee } = await request.json();
      if (employee === "declined") return new Response("", { status: 402 });
      const key = request.headers.get("idempotency-key");
      if (charged.has(key)) return new Response();
      charged.set(key, employee);
      if (mayKill) {
        mayKill = false;
        Deno.kill(pid!, "SIGKILL");
        killed.resolve(pid!);
      }
      return new Response("", { status: 504 });
    });
    await using postgres = await PostgresServer.start();
    const env = {
      DATABASE_URL: await postgres.newSchema(),
      BANK_URL: `http://127.0.0.1:${bank.addr.port}/`,
    };
    await using a = await start(env), b = await start(env);
    const keys = [..."abcdefghijkl"];
    await Promise.all([...keys, "declined"].map(async (key, at) => {
      assert.equal(
        await [a, b][at % 2]!.call("PUT", `/${key}`, claimOf(key)),
        "201",
      );
      if (key !== "l") {
        assert.equal(
          await [b, a][at % 2]!.call("POST", `/${key}/approve`),
          "202",
        );
      }
    }));
    // The last approval makes sure that a charge follows. Its replica may die before it answers.
    mayKill = true;
    await Promise.allSettled(
      [a, b].map((app) => app.call("POST", "/l/approve")),
    );
    const survivor = await killed.promise === a.pid ? b : a;
    for (const key of [...keys, "declined"]) {
      assert.equal(
        await survivor.call("GET", `/${key}/result`),
        `200 {"isPaid":${key !== "declined"}}`,
      );
    }
    assert.deepEqual([...charged.values()].sort(), keys);
    assert.ok(times.length >= 25);
    times.sort((x, y) => x - y);
    assert.ok(
      times.slice(5).every((atMs, at) => atMs - times[at]! >= 1_000),
      `${times}`,
    );
  },
);
