/**
 * Nodes accept the addresses of their interfaces where people write them, and report addresses.
 *
 * @module
 */
import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { segment } from "../support/netns.ts";
import { bundledProgram, NodeProcess } from "../support/node_process.ts";
import { overlayOptions, refusalOf } from "./overlay_lan.ts";
import { someOf } from "../support/sim_scenario.ts";
import { takingTurns } from "../support/soak.ts";

const ignore = needs("ip", "curl");

/** The gate has one of these ways to name an interface. */
const inTurn = takingTurns("interop addresses", 2);

for (
  const [way, options] of someOf(
    "if_addr",
    Object.entries({
      multicast: [],
      broadcasts: ["--broadcast-only", "--multicast-addr", "10.77.0.255"],
    }),
  )
) {
  Deno.test(
    inTurn({
      name:
        `with if_addr set to their own addresses, nodes discover each other by ${way}`,
      ignore,
    }),
    async () => {
      await using lan = await segment(2);
      const nodes = [];
      for (const host of lan.hosts) {
        // The address alone chooses the interface.
        await host.ip("route", "del", "224.0.0.0/4");
        const own = ["--name", "a", "--announce", "--if-addr", host.address];
        nodes.push(NodeProcess.start(host, [...own, ...options]));
      }
      await nodes[0]!.waitFor("peer_alive", { node: "a@10.77.0.2" });
      await nodes[1]!.waitFor("peer_alive", { node: "a@10.77.0.1" });
      const events = nodes.flatMap(({ events }) => events);
      assert(!events.some(({ event }) => event === "socket_refused"));
    },
  );
}

const six = (local_iface_address: string) => ({
  six: {
    port: 6700,
    symmetric_key: "the key of the sixth overlay",
    multicast: { ip: "ff05::fb", ttl: 1, local_iface_address },
  },
});

Deno.test(
  inTurn({
    name:
      "an IPv6 interface is named by its address or its name, and members report addresses",
    ignore,
  }),
  async () => {
    await using lan = await segment(2);
    const permitted = bundledProgram().toSpliced(
      2,
      0,
      "--allow-sys=networkInterfaces",
    );
    const nodes = ["FD77:0::1", "eth0"].map((given, index) =>
      lan.host(index).spawn([
        ...[...permitted, "--superuser", "s:pw"],
        ...overlayOptions(six(given)),
      ])
    );
    const own = [];
    for (const [index, node] of nodes.entries()) {
      await node.waitFor(/member_in .* \(\[f[de][\w:%]+\]:6700\)$/);
      assert.match(node.lines.join("\n"), /socket listening on \[::1\]:6701$/m);
      const { membership } = JSON.parse(
        await lan.host(index).run([
          ...["curl", "-sS", "-u", "s:pw"],
          "http://127.0.0.1:8080/membership/six",
        ]),
      );
      own.push(membership[0].ip);
    }
    assert.deepEqual(own, ["FD77:0::1", "::"]);

    const doctor = [...permitted, "doctor", ...overlayOptions(six("fd77::1"))];
    assert.match(await lan.host(0).run(doctor), /Overlay six: found /);
    await assert.rejects(
      lan.host(0).run([...permitted, ...overlayOptions(six("fd77::9"))]),
      /local_iface_address: given "fd77::9"; allowed: an address of this host/,
    );
    assert.match(
      await refusalOf(lan.host(0), six("fd77::1")),
      /as in fd77::1%eth0, or run with --allow-sys=networkInterfaces/,
    );
  },
);
