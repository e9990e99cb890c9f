/**
 * The memory of a node whose slow actor gets messages from a fast BEAM node, with and without TLS.
 *
 * @module
 */
import { Beam } from "../support/beam/beam.ts";
import { PlainNode } from "../support/beam/rookery_node.ts";
import { certificates } from "../support/beam/tls.ts";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import type { Row } from "./table.ts";

const forMs = 10_000;

export async function run(): Promise<readonly Row[]> {
  if (needs("ip", "erl", "elixir", "openssl")) return [];
  const plain = await memoryMb(false), secure = await memoryMb(true);
  return [
    { name: "memory behind a slow actor", value: plain, unit: "MB" },
    { name: "the same with TLS", value: secure, unit: "MB" },
    { name: "with TLS / without", value: secure / plain, unit: "" },
  ];
}

async function memoryMb(hasTls: boolean): Promise<number> {
  await using host = await loneHost();
  await using made = await certificates([host.address]);
  const { ca, cert, key, erl } = made;
  await using beam = await Beam.start(host, hasTls ? { erl } : {});
  await using rookery = await PlainNode.start(host, {
    distribution: hasTls ? { tls: { ca, cert, key } } : {},
  });
  await rookery.run(({ node, actors: { sink } }, peer) => {
    const cell = new Int32Array(new SharedArrayBuffer(4));
    const transition: typeof sink.transition = (...step) => {
      Atomics.wait(cell, 0, 0, 10);
      return sink.transition(...step);
    };
    node.erlang.spawn("slow", { ...sink, transition });
    return node.connect(peer);
  }, beam.node);
  await beam.eval(`
    row = :binary.copy(<<1>>, 20_000)
    spawn(fn -> for _ <- 1..20_000, do: send({:slow, :"${rookery.node}"}, row) end)
    Process.sleep(${forMs})`);
  return await rookery.run(() => Deno.memoryUsage().rss / 1e6);
}
