import assert from "node:assert/strict";
import { type NodeEvent, startNode } from "rookery";
import { simulation } from "rookery/sim";

/** The advice that `b` gives if `a` stops so long after `b` has begun to connect. */
async function adviceAfter(ms: number, cookie: string): Promise<string[]> {
  const sim = simulation({
    seed: 1,
    conditions: { delayMsMin: 40, delayMsMax: 40 },
  });
  const events: NodeEvent[] = [];
  const start = (name: string, cookie: string, connect: string[]) =>
    sim.settle(startNode(
      { name, topologies: {}, distribution: { cookie, connect } },
      sim.host(name.split("@")[1]!),
      (event) => events.push(event),
    ));
  const a = await start("a@10.0.0.1", "biscuit", []);
  const b = await start("b@10.0.0.2", cookie, [a.name]);
  await sim.advanceAsync(ms);
  await sim.settle(a.stop());
  await sim.advanceAsync(5_000);
  await sim.settle(b.stop());
  return events.flatMap((event) =>
    event.type === "connect_node_error" ? [event.advice] : []
  );
}

Deno.test("a peer that stops at any moment of a handshake is reported as absent, not for its cookie or TLS", async () => {
  for (let ms = 0; ms <= 600; ms += 20) {
    const advice = await adviceAfter(ms, "biscuit");
    assert.match(advice.at(-1)!, /^EPMD isn't running/, `after ${ms} ms`);
    assert.doesNotMatch(
      advice.join(),
      /cookie|TLS|unexpected/,
      `after ${ms} ms`,
    );
  }
});

Deno.test("a peer that closes two handshakes in a row has another cookie", async () => {
  const [first] = await adviceAfter(2_000, "cracker");
  assert.match(first!, /^the cookies differ/);
});
