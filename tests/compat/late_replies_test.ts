/**
 * Late replies beside a node of 0.12.0, which has none. Nothing that was acknowledged is lost, and nobody learns of a success
 * that didn't happen.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Node, startNode } from "rookery";
import { assign, createMachine } from "xstate";
import { outcomeOf } from "../durable/desk.ts";
import { eventually } from "../support/eventually.ts";
import { patienceMs } from "../support/netns_process.ts";
import { needsRelease } from "./checkout.ts";
import { withRelease } from "./released_code.ts";

/** The last release without late replies in durable actors. */
const release = "40aa9fc1", ignore = needsRelease(release);

/** Has no `reply` action, so that both releases can host it. */
const desk = createMachine({
  context: {
    caller: undefined as ((answer: string) => void) | undefined,
    steps: 0,
  },
  on: {
    wait: {
      actions: assign(({ context, event }) => ({
        caller: event.reply,
        steps: context.steps + 1,
      })),
    },
    note: { actions: assign({ steps: ({ context }) => context.steps + 1 }) },
    serve: { actions: ({ context }) => context.caller?.("served") },
  },
});

type Start = (isOld: boolean, hosts: boolean) => Promise<Node>;

function test(name: string, check: (start: Start) => Promise<void>): void {
  Deno.test(name, { ignore }, () =>
    withRelease(release, async (old) => {
      await using made = new AsyncDisposableStack();
      const folder = made.adopt(await Deno.makeTempDir(), (path) =>
        Deno.remove(path, { recursive: true }));
      const settings = {
        topologies: {},
        warnings: false,
        durable: { store: `${folder}/actors.db` },
      };
      await check(async (isOld, hosts) => {
        const node = made.use(
          await (isOld ? old.startNode : startNode)(settings),
        );
        if (hosts) {
          node.host("desk", desk);
        }
        return node;
      });
    }));
}

function ask(node: Node, type: string, id?: string): Promise<unknown> {
  const options = { timeoutMs: patienceMs, ...id && { id } };
  return outcomeOf(node.actor("desk", "1").ask({ type }, options));
}

async function stepsAt(node: Node): Promise<number> {
  return (await node.actor("desk", "1").snapshot({ timeoutMs: patienceMs }))
    .context.steps;
}

/** Starts a request on a node that hosts nothing, and stops its host once the reply is owed. */
async function owing(start: Start) {
  const host = await start(false, true), caller = await start(false, false);
  const answer = ask(caller, "wait", "a");
  await eventually(async () => assert.equal(await stepsAt(host), 1));
  await host.stop();
  return { caller, answer };
}

test("an old caller learns that its node is too old, and its retry gets the answer", async (start) => {
  const host = await start(false, true), caller = await start(true, false);
  assert.match(String(await ask(caller, "wait", "a")), /too old to wait/);
  assert.match(String(await ask(caller, "wait", "a")), /too old to wait/);
  await ask(host, "serve");
  await eventually(async () =>
    assert.equal(await ask(caller, "wait", "a"), "served")
  );
  assert.equal(await stepsAt(host), 1);
});

test("an old host refuses a request whose reply would be kept, and takes no step", async (start) => {
  await start(true, true);
  const caller = await start(false, false);
  assert.match(String(await ask(caller, "wait")), /Cannot store .*caller/);
  assert.equal(await stepsAt(caller), 0);
});

test("a reply stays owed while an old host only reads its actor", async (start) => {
  const { caller, answer } = await owing(start), old = await start(true, true);
  assert.equal(await stepsAt(old), 1);
  await old.stop();
  await start(false, true);
  await ask(caller, "serve");
  assert.equal(await answer, "served");
});

test("after an old host has written the actor, its events count once, and the owed request fails", async (start) => {
  const { caller, answer } = await owing(start), old = await start(true, true);
  assert.match(String(await ask(old, "wait", "a")), /too old to wait/);
  await ask(old, "note");
  await ask(old, "serve");
  await old.stop();
  await start(false, true);
  assert.deepEqual([await answer, await ask(caller, "wait", "a")], [
    "exit",
    "exit",
  ]);
  assert.equal(await stepsAt(caller), 2);
});

test("after an old host has deleted the actor, the owed request fails", async (start) => {
  const { caller, answer } = await owing(start), old = await start(true, true);
  await old.actor("desk", "1").delete({ timeoutMs: patienceMs });
  await old.stop();
  await start(false, true);
  assert.equal(await answer, "exit");
  await ask(caller, "note");
  assert.equal(await ask(caller, "wait", "a"), "exit");
});
