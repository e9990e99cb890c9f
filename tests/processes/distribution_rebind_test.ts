import assert from "node:assert/strict";
import { type Node, type NodeEvent, startNode } from "../../mod.ts";
import { freePort } from "../support/free_port.ts";

const cookie = "the cookie of this test";

Deno.test("on real sockets, a node binds its port again while a connection stays open", async () => {
  const epmd_port = freePort();
  const common = { cookie, epmd_port };
  const events: NodeEvent[] = [];
  const start = (name: string, onEvent: (event: NodeEvent) => void) =>
    startNode(
      {
        name: `${name}@127.0.0.1`,
        topologies: {},
        distribution: { ...common, address: "127.0.0.1" },
      },
      undefined,
      onEvent,
    );
  await using a = await start("a", (event) => events.push(event));
  await using b = await start("b", () => {});
  await a.connect(b.name);
  const port = listeningOn(events).at(-1)!;
  for (const address of ["0.0.0.0", "127.0.0.1"]) {
    await a.reconfigureDistribution({ ...common, address, port });
    assert.equal(listeningOn(events).at(-1), port);
  }
  assert.deepEqual(names(b), [a.name], "it was parted from");
  // New connections arrive on the same port, which EPMD still knows.
  assert(await b.disconnect(a.name));
  await b.connect(a.name);
});

function listeningOn(events: readonly NodeEvent[]): readonly number[] {
  return events.flatMap((event) =>
    event.type === "distribution_listening" ? [event.port] : []
  );
}

function names(node: Node): readonly string[] {
  return node.nodes().map((each) => each.node);
}
