import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { type Node, nodeOf, type NodeSettings, startNode } from "rookery";
import { fromSteps } from "rookery/durable";
import { assign, createMachine, fromPromise } from "xstate";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { needs } from "../support/needs.ts";
import { patienceMs, RunningProcess } from "../support/netns_process.ts";
import { PostgresServer } from "../support/postgres.ts";
import { desk } from "./desk.ts";
import { keysUpTo } from "./fleet.ts";
import { someOf } from "../support/sim_scenario.ts";

const program = fileURLToPath(new URL("late_replica.ts", import.meta.url));
const lacksPostgres = needs("postgres");
const timeoutMs = 4 * patienceMs;

const superuser = { username: "root", password: "root-password" };
const authorization = `Basic ${btoa("root:root-password")}`;

let server: PostgresServer, folder: string;
Deno.test.beforeAll(async () => {
  folder = await Deno.makeTempDir();
  if (!lacksPostgres) server = await PostgresServer.start();
});
Deno.test.afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
  await Deno.remove(folder, { recursive: true });
});

function start(settings: NodeSettings): Promise<Node> {
  return startNode({ topologies: {}, warnings: false, ...settings });
}

function wait(
  node: Pick<Node, "actor">,
  name: string,
  id = name,
): Promise<string> {
  return node.actor("desk", "1").ask({ type: "wait", name }, { id, timeoutMs });
}

function untilOwed(node: Node, count: number): Promise<void> {
  return eventually(async () =>
    assert.equal((await node.actor("desk", "1").waiting()).owedReplies, count)
  );
}

/** A durable actor whose work waits for the desk. */
const visitor = createMachine({
  context: { answer: "" },
  output: ({ context }) => context.answer,
  initial: "waiting",
  states: {
    waiting: {
      invoke: {
        src: fromPromise(({ self }): Promise<string> =>
          wait(nodeOf(self), "actor")
        ),
        onDone: {
          target: "served",
          actions: assign({ answer: ({ event }) => event.output }),
        },
      },
    },
    served: { type: "final" },
  },
});

for (const kind of someOf("late replies", ["SQLite", "PostgreSQL"])) {
  const ignore = kind === "PostgreSQL" && lacksPostgres;
  const newStore = (name: string) =>
    kind === "SQLite" ? `${folder}/${name}.db` : server.newSchema();

  Deno.test(
    `${kind}: 1,000 waiting callers get their own answers although the host is killed`,
    { ignore },
    async () => {
      const store = await newStore("kill");
      const command = [
        Deno.execPath(),
        "run",
        "-A",
        "--no-check",
        program,
        store,
      ];
      await using victim = new RunningProcess(command, { input: true });
      await victim.waitFor(/ready/);
      await using node = await start({ durable: { store, lease_ms: 2_000 } });
      const actor = node.actor("desk", "1"), names = keysUpTo(1_000);
      await actor.ask({ type: "work" }, { timeoutMs });
      const answers = Promise.all(names.map((name) => wait(node, name)));
      await Promise.race([answers, untilOwed(node, names.length)]);

      victim.kill("SIGKILL");
      await victim.status;
      // Here, the work that the killed host has begun ends, and its result answers everybody.
      const work = fromPromise(() => Promise.resolve());
      node.host("desk", desk.provide({ actors: { work } }));
      assert.deepEqual(await answers, names);
      assert.equal(await wait(node, "999"), "999");
      assert.equal((await actor.snapshot()).context.steps, names.length);
    },
  );

  Deno.test(
    `${kind}: another replica, a node without a store, a durable actor, a step and REST all wait for their answers`,
    { ignore },
    async () => {
      const durable = { store: await newStore("callers") }, port = freePort();
      const distribution = { cookie: "late", epmd_port: freePort() };
      await using host = await start({
        name: "host@127.0.0.1",
        distribution,
        durable,
      });
      await using outsider = await start({
        name: "outsider@127.0.0.1",
        distribution,
        http: { port, superuser },
      });
      await using replica = await start({ durable });
      host.host("desk", desk);
      await outsider.connect(host.name);
      replica.host("visitor", visitor);
      replica.host(
        "errand",
        fromSteps(({ step }) =>
          step("wait", ({ id }) => wait(replica, "step", id))
        ),
      );
      const result = async (type: string) => {
        await replica.actor(type, "1").create(undefined, { timeoutMs });
        return await replica.actor(type, "1").result({ timeoutMs });
      };
      const post = async () => {
        const response = await fetch(
          `http://127.0.0.1:${port}/v1/actors/desk/ask?key=1&timeout_ms=${patienceMs}`,
          {
            method: "POST",
            headers: {
              "content-type": "application/json",
              "idempotency-key": "rest",
              authorization,
            },
            body: JSON.stringify({ type: "wait", name: "rest" }),
          },
        );
        return await response.json();
      };
      const answers = Promise.all([
        wait(replica, "replica"),
        wait(outsider, "outsider"),
        result("visitor"),
        result("errand"),
        post(),
      ]);
      await Promise.race([answers, untilOwed(host, 5)]);
      await host.actor("desk", "1").ask({ type: "serve" }, { timeoutMs });
      assert.deepEqual(await answers, [
        "replica",
        "outsider",
        "actor",
        "step",
        "rest",
      ]);
      assert.equal(await post(), "rest");
      assert.equal((await host.actor("desk", "1").snapshot()).context.steps, 5);
    },
  );
}
