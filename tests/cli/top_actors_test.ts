import assert from "node:assert/strict";
import type { Node } from "rookery";
import { simulation } from "rookery/sim";
import { createMachine } from "xstate";
import { users } from "../http/rest_world.ts";
import { BusyCluster } from "../inspector/busy/cluster.ts";
import { rootAndWitnessOf } from "../support/stopwatch.ts";
import { ran, signalled } from "./client_world.ts";

/** Two nodes. A key on the second computes for 1 s, half a second from now. */
class Shop extends BusyCluster {
  gateway!: Node;
  host!: Node;
  /** How many of the next requests fail. */
  failures = 0;
  /** How long the gateway is blocked before it reads the next request. */
  blockedMs = 0;

  static async open(): Promise<Shop> {
    const shop = new Shop();
    shop.gateway = await shop.startTimed();
    shop.host = await shop.startTimed();
    const cart = createMachine({
      on: { "*": { actions: ({ event }) => shop.compute(event.ms ?? 0) } },
    });
    shop.host.host("cart", cart, { store: false });
    await shop.sim.advanceAsync(3_000);
    shop.sendAt(500, "7", "pay\x1b", 1_000);
    return shop;
  }

  sendAt(atMs: number, key: string, type: string, ms = 0): void {
    this.sim.clock.setTimeout(
      () => this.host.actor("cart", key).send({ type, ms }),
      atMs,
    );
  }

  async top(...args: string[]): Promise<{ code: number; text: string }> {
    const send = async (request: Request) => {
      const { blockedMs, sim: { clock } } = this;
      this.blockedMs = 0;
      if (blockedMs) {
        await new Promise<void>((done) => clock.setTimeout(done, blockedMs));
      }
      return this.failures-- <= 0
        ? this.gateway.http!.fetch(request, {
          address: "127.0.0.1",
          port: 50_000,
        })
        : Promise.reject(new Error("connection refused"));
    };
    const { code, out, err } = await this.sim.settle(
      ran(["top", ...args, "--token", users.read_token], send, this.sim.clock),
    );
    return { code, text: [...out, err].join("\n") };
  }
}

Deno.test("top names the actor, the event and the key, folds the rest, and ends its measurement", async () => {
  await using shop = await Shop.open();
  await shop.start({ inspector: false });
  shop.sendAt(600, "8", "pay\x1b");
  for (let n = 0; n < 12; n++) shop.sendAt(700, "8", `note${n}`);
  const { code, text } = await shop.top();
  assert.equal(code, 0);
  assert.match(
    text,
    /^cart\/\* +pay\\u001b +20 % +0\.4 +1000 ms +b@10.0.0.2 +cart\/7 \(100 %\)$/m,
  );
  assert.match(text, /^and \d more/m);
  assert.match(text, /^b@10.0.0.2: actors take 20 % of 5.0 s; CPU 20 %$/m);
  assert.match(text, /^c@10.0.0.3: unknown.*no inspector/m);
  assert.doesNotMatch(text, /freeze|warning/);
  assert.equal(rootAndWitnessOf(shop.host).witness.stopwatch, undefined);
});

Deno.test("top --seconds catches a rare block, although that resets connections", async () => {
  await using shop = await Shop.open();
  shop.sendAt(25_000, "9", "check", 3_000);
  shop.sim.clock.setTimeout(() => shop.failures = 2, 25_000);
  const { rows, nodes } = JSON.parse(
    (await shop.top("--seconds", "30", "--json")).text,
  );
  const first = rows.find((row: { node: string }) =>
    row.node === shop.host.name
  );
  assert.deepEqual(
    [first.actors, first.event, first.longestMs],
    ["cart/9", "check", 3_000],
  );
  assert.equal(Math.round(nodes[1].measuredMs / 1_000), 34);
});

Deno.test("top says that it has waited for its node, and that no row shows the block", async () => {
  await using shop = await Shop.open();
  shop.blockedMs = 6_000;
  const { code, text } = await shop.top();
  assert.equal(code, 0);
  assert.match(
    text,
    /^warning: Waited 6.0 s for a node, which was blocked.*no row shows it.*--seconds/m,
  );
});

Deno.test("top says that it has waited during the measurement", async () => {
  await using shop = await Shop.open();
  shop.sim.clock.setTimeout(() => shop.blockedMs = 2_000, 1_500);
  assert.match(
    (await shop.top()).text,
    /^warning: Waited 2.0 s for a node, which was blocked or hard to reach$/m,
  );
});

Deno.test("top names the node that has answered too late for the start of the measurement", async () => {
  const sim = simulation({ seed: 1 }), { clock } = sim;
  const others = [{ node: "a" }, { node: "c", unknown: "It has no inspector" }];
  let isBlocked = true;
  const send = async () => {
    const late = isBlocked && { unknown: "It does not respond" };
    if (isBlocked) {
      await new Promise<void>((done) => clock.setTimeout(done, 3_000));
    }
    isBlocked = false;
    return Response.json({
      rows: [],
      nodes: [...others, { node: "b", ...late }],
    });
  };
  const { out, err } = await sim.settle(ran(["top", "--json"], send, clock));
  assert.match(err, /^warning: Waited 3.0 s for b, which was blocked/);
  assert.equal(JSON.parse(out.join("")).nodes.length, 3);
});

Deno.test("top prints what it has on Ctrl+C", async () => {
  await using shop = await Shop.open();
  const { code, text } = await signalled((send) => {
    shop.sim.clock.setTimeout(() => send("SIGINT"), 1_500);
    return shop.top("--seconds", "600");
  });
  assert.equal(code, 0);
  assert.match(text, /cart\/7 +pay[^]*of 2.5 s/);
});

Deno.test("top keeps the rows of a node that leaves, and prints them if its own node fails", async () => {
  await using shop = await Shop.open();
  shop.sim.clock.setTimeout(() => shop.host.stop(), 1_500);
  shop.sim.clock.setTimeout(() => shop.failures = 3, 8_000);
  const { code, text } = await shop.top("--seconds", "20");
  assert.equal(code, 3);
  assert.match(
    text,
    /cart\/7 +pay[^]*b@10.0.0.2: unknown. It disconnected[^]*connection refused/,
  );
});

Deno.test("top refuses a time that it can't measure for", async () => {
  await using shop = await Shop.open();
  for (const args of [["0"], ["601"], ["1m"], ["5", "cart"]]) {
    const { code, text } = await shop.top("--seconds", ...args);
    assert.equal(code, 2);
    assert.match(text, /--seconds/);
  }
});
