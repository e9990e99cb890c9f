import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { kinds } from "../postpone/cluster.ts";
import { needs } from "../support/needs.ts";
import { assertNoCrash, connectedPair } from "./beam_pair.ts";

const driver = fileURLToPath(
  new URL("../support/beam/driver.ts", import.meta.url),
);

Deno.test({
  name:
    "Elixir's calls wait for a closed actor of each kind, and get busy once it is full",
  ignore: needs("ip", "erl", "elixir"),
}, async (t) => {
  await using made = new AsyncDisposableStack();
  const folder = made.adopt(
    await Deno.makeTempDir(),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const { beam, rookery, nodeAtom } = made.use(
    await connectedPair(
      {},
      {
        command: [Deno.execPath(), "run", "-A", driver],
        durable: { store: `${folder}/shops.db` },
      },
    ),
  );
  await rookery.run(
    async ({ node }, url) => (await import(url)).startShops(node),
    new URL("postponing_shop.ts", import.meta.url).href,
  );

  for (const kind of kinds) {
    await t.step(kind, async () => {
      const shop = `{:${kind}, ${nodeAtom}}`;
      const to = (event: string) =>
        kind === "named" ? event : `{"1", ${event}}`;
      // One process sends all requests, so that they arrive in order.
      const replies = await beam.eval(
        `
        reply = fn request -> elem(:gen_server.wait_response(request, 30_000), 1) end
        first = :gen_server.send_request(${shop}, ${to("{:buy, 1}")})
        GenServer.cast(${shop}, ${to("{:buy, 2}")})
        third = :gen_server.send_request(${shop}, ${to("{:buy, 3}")})
        fourth = reply.(:gen_server.send_request(${shop}, ${to("{:buy, 4}")}))
        early = :gen_server.wait_response(first, 0)
        opened = GenServer.call(${shop}, ${to(":open")}, 30_000)
        {fourth, early, opened, reply.(first), reply.(third)}`,
        120_000,
      );
      assert.equal(replies, "{{:error, :busy}, :timeout, :ok, 1, 3}");
      const log = await rookery.run(async ({ node }, kind) => {
        const actor = kind === "named"
          ? node.actor(kind)
          : node.actor(kind, "1");
        return (await actor.snapshot()).context.log;
      }, kind);
      assert.deepEqual(log, [1, 2, 3]);
    });
  }
  assertNoCrash(rookery);
});
