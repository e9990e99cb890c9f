/** Lists of values in `where`, and the order `changed`. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { startNode } from "rookery";
import {
  type DurableStore,
  type ListOptions,
  type ListQuery,
  MemoryStore,
} from "rookery/durable";
import { assign, createMachine } from "xstate";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { minimalStore } from "./world.ts";

const build = createMachine({
  context: { repo: "", phase: "" },
  on: { set: { actions: assign(({ event }) => event.to) } },
});

async function withBuilds(store: DurableStore | string) {
  const node = await startNode({
    topologies: {},
    warnings: false,
    durable: { store },
  });
  node.host("build", build, {
    index: {
      repo: ({ context }) => context.repo,
      phase: ({ context }) => context.phase,
    },
  });
  const changes =
    "a web running,b api failed,c web passed,d web failed,e döc running,a web failed";
  for (const change of changes.split(",")) {
    const [key, repo, phase] = change.split(" ");
    await node.actor("build", key!).ask({ type: "set", to: { repo, phase } });
    // Each change gets another millisecond.
    await sleep(3);
  }
  return node;
}

async function check(store: DurableStore | string): Promise<void> {
  await using node = await withBuilds(store);
  async function keys(options: ListOptions): Promise<string> {
    let all = "", after: string | undefined;
    do {
      const page = await node.list("build", { ...options, limit: 2, after });
      all += page.actors.map(({ key }) => key).join("");
      after = page.next;
    } while (after && all.length < 20);
    const count = await node.count("build", { where: options.where });
    assert.equal(count, all.length);
    return all;
  }
  const phase = ["running", "failed", "failed"], repo = ["web", "döc", "x'"];
  const numbers = Array.from({ length: 63 }, (_, n) => n);
  const expected: [ListOptions, string][] = [
    [{ where: { phase } }, "abde"],
    [{ where: { phase }, order: "newest" }, "edba"],
    [{ where: { phase }, order: "oldest" }, "abde"],
    [{ where: { phase }, order: "changed" }, "aedb"],
    [{ where: { repo, phase }, order: "changed" }, "aed"],
    [{ where: { repo: "web", phase } }, "ad"],
    [{ where: { repo, phase: ["running"] } }, "e"],
    [{ where: { repo: "web" }, order: "changed" }, "adc"],
    [{ where: { repo: [...numbers, "api"] } }, "b"],
    [{ order: "changed" }, "aedcb"],
    [{ where: { repo, phase: [] } }, ""],
  ];
  for (const [options, all] of expected) {
    assert.equal(await keys(options), all, JSON.stringify(options));
  }
  const { actors } = await node.list("build", { where: { phase } });
  assert.throws(() => actors[0]!.fields, /Pass fields: true/);
  await assert.rejects(
    node.list("build", { where: { repo: numbers, phase } }),
    /up to 64 combinations of values, not 126/,
  );
  for (const wrong of [[["web"]], ["web", undefined], Array(1)]) {
    await assert.rejects(
      node.count("build", { where: { repo: wrong as never } }),
      /where.repo must be a string/,
    );
  }
}

Deno.test("in memory, where takes lists of values, and lists sort by change", () =>
  check(new MemoryStore()));

Deno.test("on SQLite, where takes lists of values, and lists sort by change", async () => {
  const folder = await Deno.makeTempDir();
  await check(`${folder}/store.db`);
  await Deno.remove(folder, { recursive: true });
});

Deno.test({
  name: "on PostgreSQL, where takes lists of values, and lists sort by change",
  ignore: needs("postgres"),
  async fn() {
    await using server = await PostgresServer.start();
    await check(await server.newSchema());
  },
});

Deno.test("a store of the program's own is refused for the order changed", async () => {
  const store = minimalStore(new MemoryStore());
  await using node = await startNode({ topologies: {}, durable: { store } });
  await assert.rejects(
    node.list("build", { order: "changed" }),
    /This store doesn't support/,
  );
});

Deno.test("a subclass that knows only the queries of 0.14 gives no wrong list or count", async () => {
  class Older extends MemoryStore {
    override list({ type, terms, order, limit, withTerms }: ListQuery) {
      return super.list(
        { type, terms, order: order && "newest", limit, withTerms } as never,
      );
    }
    override countMatches(type: string, { terms = {} }) {
      return super.countMatches(type, { terms });
    }
  }
  await using node = await withBuilds(new Older());
  const where = { phase: ["running", "failed"] };
  for (const options of [{ where }, { order: "changed" }] as const) {
    await assert.rejects(node.list("build", options), /ignores a part/);
  }
  assert.equal(await node.count("build", { where }), 4);
});
