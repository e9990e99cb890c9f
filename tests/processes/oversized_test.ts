/**
 * Messages above the receiver's limit, and results of offered functions, over real sockets.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  type Node,
  type NodeEvent,
  type Reply,
  reply,
  startNode,
} from "../../mod.ts";
import type { DistributionSettings } from "../../src/protocol/distribution/settings.ts";
import { freePort } from "../support/free_port.ts";
import { needs } from "../support/needs.ts";
import { createActor, createMachine } from "xstate";
import { MemoryStore } from "../../src/durable/mod.ts";
import { RunningProcess } from "../support/netns.ts";

const limit = 65_536;
const tooLarge = /it has \d+ bytes, and the limit is 65536/;

const files = createMachine({
  types: {
    events: {} as { type: "put" | "get"; bytes: number; reply: Reply<string> },
  },
  on: {
    put: { actions: reply(() => "ok") },
    get: { actions: reply(({ event }) => "x".repeat(event.bytes)) },
  },
});

async function start(
  name: string,
  distribution: Partial<DistributionSettings>,
  events: NodeEvent[],
): Promise<Node> {
  const node = await startNode(
    {
      name,
      topologies: {},
      ...(name === "host" && { durable: { store: new MemoryStore() } }),
      distribution: {
        cookie: "monster",
        frame_bytes_max: limit,
        send_queue_bytes_max: limit,
        ...distribution,
      },
    },
    undefined,
    (event) => events.push(event),
  );
  node.functions({
    Files: { put: () => "ok", get: (bytes: number) => "x".repeat(bytes) },
  });
  return node;
}

Deno.test("an oversized request, reply, event or call fails alone", async () => {
  const epmd_port = freePort(), events: NodeEvent[] = [];
  await using host = await start("host", { epmd_port }, events);
  await using caller = await start("caller", { epmd_port }, events);
  host.spawn("files", files);
  host.host("stored", files);
  await caller.connect(host.name);
  const actor = caller.actor("files");
  const stored = caller.actor("stored", "1");
  for (const bytes of [limit, 3 * limit, 100 * limit]) {
    const text = "x".repeat(bytes);
    for (
      const large of [
        () => actor.ask({ type: "put", text }),
        () => actor.ask({ type: "get", bytes }),
        () => caller.erlang.rpc(host.name, "Elixir.Files", "put", [text]),
        () => caller.erlang.rpc(host.name, "Elixir.Files", "get", [bytes]),
        ...bytes === limit ? [() => stored.ask({ type: "put", text })] : [],
      ]
    ) {
      const small = (): Promise<unknown> => actor.ask({ type: "put" });
      assert.deepEqual(
        await Promise.all([
          small(),
          assert.rejects(large, tooLarge),
          small(),
          stored.ask({ type: "put" }),
        ]),
        ["ok", undefined, "ok", "ok"],
      );
    }
  }
  // Each fits, but not a batch of them.
  const bytes = limit / 2, text = "x".repeat(bytes);
  for (
    const [event, answer] of [
      [{ type: "put", text }, "ok"],
      [{
        type: "get",
        bytes,
      }, text],
    ] as const
  ) {
    const answers = await Promise.all([1, 2, 3].map(() => stored.ask(event)));
    assert.deepEqual(answers, [answer, answer, answer]);
  }
  actor.send({ type: "note", text: "é".repeat(limit) });
  assert.equal(
    await actor.ask({ type: "put", text: "x".repeat(limit - 100) }),
    "ok",
  );
  assert(
    events.some((event) =>
      event.type === "message_dropped" && event.to === "files" &&
      event.event === "note" && tooLarge.test(event.reason)
    ),
  );
  assert.deepEqual(events.filter(({ type }) => type === "node_down"), []);
});

Deno.test({
  name:
    "Elixir gets errors for oversized calls, and snapshots and dates from functions",
  ignore: needs("elixir"),
}, async () => {
  const epmd_port = freePort(), events: NodeEvent[] = [];
  await using host = await start("host", {
    epmd_port,
    epmd_address: "127.0.0.1",
    tls: false,
  }, events);
  const context = {
    at: new Date("2026-02-03T04:05:06.789Z"),
    items: new Set([1]),
    note: undefined,
  };
  const order = createMachine({
    context,
    initial: "open",
    states: { open: { tags: "due" } },
  });
  host.spawn("order", order);
  host.functions({
    Orders: {
      all: async () => [
        await host.actor("order").snapshot(),
        createActor(order).getSnapshot(),
      ],
    },
  });
  const script = `
    n = :"host@127.0.0.1"
    large = :binary.copy("x", 1_000_000)
    {:error, {:too_large, text}} = GenServer.call({:order, n}, large)
    IO.puts(text)
    {:badrpc, {:EXIT, {{:too_large, _}, _}}} = :rpc.call(n, Files, :put, [large])
    {[], [^n]} = :rpc.sbcast([n], :order, large)
    send({:order, n}, large)
    send({:order, n}, Enum.reduce(1..5000, [], fn _, inner -> [inner] end))
    [order, order] = :erpc.call(n, Orders, :all, [])
    IO.inspect(order, width: :infinity)`;
  await using elixir = new RunningProcess([
    "elixir",
    "--name",
    "shop@127.0.0.1",
    "--cookie",
    "monster",
    "--erl",
    "+S1 -start_epmd false -kernel inet_dist_use_interface {127,0,0,1}",
    "-e",
    script,
  ], { env: { ERL_EPMD_PORT: `${epmd_port}` } });
  await elixir.waitFor(tooLarge);
  assert.equal(
    await elixir.waitFor(/^%/),
    '%{"context" => %{"at" => ~U[2026-02-03 04:05:06.789Z], "items" => [1], "note" => nil}, "status" => "active", "tags" => ["due"], "value" => "open"}',
  );
  assert.equal(events.filter(({ type }) => type === "node_up").length, 1);
});
