/**
 * Workflows that 0.13.0 has left in a race, or just behind one. Their steps can't have had the option `optional`.
 *
 * @module
 */
import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { startNode } from "rookery";
import { fromSteps, type StepPolicy } from "rookery/durable";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { patienceMs } from "../support/netns_process.ts";
import { PostgresServer } from "../support/postgres.ts";
import { needsRelease, releaseFolder } from "./checkout.ts";

const release = "e0fb5d7a", patient = { timeoutMs: patienceMs };

/** Each key is a way to race, and the step in which the release stops. */
const keys = ["race", "any", "all"].flatMap((way) =>
  ["near", "ship"].map((stop) => `${way} ${stop}`)
);

type Code = { startNode: typeof startNode; fromSteps: typeof fromSteps };

/** The step `far` never ends. */
async function start(
  code: Code,
  store: string,
  ran: string[],
  policy?: StepPolicy,
) {
  const node = await code.startNode({
    topologies: {},
    warnings: false,
    drain_ms: 0,
    durable: { store, lease_ms: patienceMs },
  });
  const order = code.fromSteps<string, string>(async ({ input, step }) => {
    const [way, stop] = input.split(" ");
    const call = (name: string, policy?: StepPolicy) =>
      step(name, () => {
        ran.push(`${input}: ${name}`);
        const isOld = code.startNode !== startNode;
        if (name === "far" || isOld && name === stop) {
          return new Promise<never>(() => {});
        }
        if (name === "near" && way === "all") throw new Error("down");
        return name;
      }, policy);
    await call("pay");
    const both = [call("near", policy), call("far", policy)];
    const winner = await Promise[way as "race"](both).catch(() => "nobody");
    await call("ship");
    return winner;
  });
  node.host("order", order);
  return node;
}

async function check(store: string): Promise<void> {
  const at = (path: string) =>
    import(pathToFileURL(`${releaseFolder(release)}/${path}`).href);
  const old = { ...await at("mod.ts"), ...await at("src/durable/mod.ts") };
  const ran: string[] = [], today = { startNode, fromSteps };
  {
    await using node = await start(old, store, ran);
    for (const key of keys) {
      await node.actor("order", key).create(key, patient);
      const last = `${key}: ${key.split(" ")[1]}`;
      await eventually(() => assert.ok(ran.includes(last)));
    }
  }
  ran.length = 0;
  {
    await using node = await start(today, store, ran);
    for (const key of keys) {
      await assert.rejects(node.actor("order", key).result(patient), {
        code: "parked",
        message: /without waiting for "far".*optional/,
      });
    }
  }
  await using node = await start(today, store, ran, { optional: true });
  for (const key of keys) {
    const order = node.actor("order", key);
    await order.retry(patient);
    const winner = key.startsWith("all") ? "nobody" : "near";
    assert.equal(await order.result(patient), winner);
    assert.deepEqual(
      ran.filter((line) => line.startsWith(key) && !line.endsWith("far")),
      [...key.endsWith("near") ? ["near"] : [], "ship"]
        .map((name) => `${key}: ${name}`),
    );
  }
}

const sentence = "a race of 0.13.0 parks, and ends after optional and a retry";
const ignore = needsRelease(release);

Deno.test(`${sentence}, on SQLite`, { ignore }, async () => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  await check(`${folder}/orders.db`);
});

Deno.test(`${sentence}, on PostgreSQL`, {
  ignore: ignore || needs("postgres"),
}, async () => {
  await using server = await PostgresServer.start();
  await check(await server.newSchema());
});
