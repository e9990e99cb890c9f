import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { segment } from "../support/netns.ts";
import { key, port, startNode } from "./overlay_lan.ts";
import { someOf } from "../support/sim_scenario.ts";

const ignore = needs("ip");

const kinds = {
  multicast: () => ({ multicast: { ip: "239.255.1.1" } }),
  unicast: (ip: string) => ({
    ip,
    racks: { default: ["10.77.0.1", "10.77.0.2"] },
  }),
};

for (const [kind, more] of someOf("leaving", Object.entries(kinds))) {
  Deno.test({
    name: `an interrupted node tells the ${kind} overlay that it leaves`,
    ignore,
    async fn() {
      await using lan = await segment(2);
      const [a, b] = lan.hosts.map((host, index) => {
        const settings = {
          member_name: `n${index + 1}`,
          port,
          symmetric_key: key,
          ...more(host.address),
        };
        return startNode(host, { office: settings });
      });
      await using staying = a!;
      await using leaving = b!;
      await staying.waitFor("member_in", { member: "n2" });
      await leaving.waitFor("member_in", { member: "n1" });
      assert.equal((await leaving.interrupt()).code, 0);
      await staying.waitFor("member_out", { member: "n2" });
      const eventTypes = staying.events.map(({ event }) => event);
      assert(!eventTypes.includes("member_quarantine"));
    },
  });
}
