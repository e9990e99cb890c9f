import assert from "node:assert/strict";
import { Beam } from "../support/beam/beam.ts";
import { needs } from "../support/needs.ts";
import { segment } from "../support/netns.ts";
import { inSoak } from "../support/soak.ts";

// In the gate, beam_links_test.ts uses the same support.
Deno.test(
  inSoak({
    name:
      "tests can evaluate Elixir on BEAM nodes, which notice each other's end",
    ignore: needs("ip", "erl", "elixir"),
  }),
  async () => {
    await using lan = await segment(2);
    const started = await Promise.all([
      Beam.start(lan.host(0), { name: "a" }),
      Beam.start(lan.host(1), { name: "b" }),
    ]);
    await using a = started[0];
    await using b = started[1];
    assert.equal(await a.eval(`Node.ping(:"${b.node}")`), ":pong");
    await assert.rejects(a.eval('raise "out of cheese"'), /out of cheese/);

    // An expression that waits doesn't block others.
    const waiting = a.eval(
      "Process.register(self(), :w); receive do m -> m end",
    );
    await a.until("Process.whereis(:w) != nil", "true");
    await a.eval("send(:w, {:done, 1.5})");
    assert.equal(await waiting, "{:done, 1.5}");

    await b.inbox("watch");
    await b.evalIn("watch", `Process.monitor({:nobody, :"${a.node}"})`);
    assert.match(await b.nextMessage("watch", /:DOWN/), /:noproc\}$/);
    await b.evalIn("watch", `Node.monitor(:"${a.node}", true)`);
    await a.kill();
    assert.equal(
      await b.nextMessage("watch", /:nodedown/),
      `{:nodedown, :"${a.node}"}`,
    );
    await b.until("Node.list()", "[]");
  },
);
