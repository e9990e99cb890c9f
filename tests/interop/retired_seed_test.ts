import assert from "node:assert/strict";
import { bundled } from "../support/bundled.ts";
import { needs } from "../support/needs.ts";
import { type RunningProcess, segment } from "../support/netns.ts";
import { inSoak } from "../support/soak.ts";

const main = bundled("main.ts");

// In the gate, sim/retired_seed_test.ts checks this.
Deno.test(
  inSoak({
    name:
      "real nodes whose seed is gone reconnect after silence and after a reset, but not to a stranger",
    ignore: needs("ip", "nft"),
  }),
  async () => {
    await using lan = await segment(3);
    const nameOf = (n: number): string => `app@${lan.host(n).address}`;
    const start = (n: number, ...more: string[]): RunningProcess =>
      lan.host(n).spawn([
        ...[Deno.execPath(), "run", "--allow-net", main, "--name", nameOf(n)],
        ...[
          "--json",
          "--no-gossip",
          "--no-http",
          "--cookie",
          "the cookie of this test",
          ...more,
        ],
      ]);
    const seed = start(0);
    const one = start(1, "--connect", nameOf(0));
    const other = start(2, "--connect", nameOf(0));
    const sees = (type: string): Promise<string> =>
      one.waitFor((line) => line.includes(type) && line.includes(nameOf(2)));
    const nft = (rules: string) => lan.host(2).run(["nft", rules]);
    await sees("node_up");
    await seed.stop();

    await lan.host(2).interfaceDown();
    assert.match(await sees("node_down"), /net_tick_timeout/);
    await lan.host(2).interfaceUp();
    await sees("node_up");

    await nft(
      "table ip cut { chain in { type filter hook input priority 0; iif eth0 ip protocol tcp reject with tcp reset; }; }",
    );
    await sees("node_down");
    await nft("delete table ip cut");
    await sees("node_up");

    await lan.host(2).interfaceDown();
    await sees("node_down");
    await other.stop();
    const stranger = start(2);
    await stranger.waitFor(/node_started/);
    await lan.host(2).interfaceUp();
    await stranger.waitFor(/refused|node_up/);
    assert.doesNotMatch(stranger.lines.join(), /node_up/);
  },
);
