/**
 * Serves DNS on 127.0.0.1 with the fault that each name stands for, and prints what the system's resolver makes of them.
 *
 * @module
 */
import { createSocket } from "node:dgram";
import process from "node:process";
import { systemDns } from "../../src/ports/dns/lookup.ts";
import { realWorld } from "../../src/ports/real_world.ts";
import type { DnsAnswer, LookupEvent } from "../../src/ports/world.ts";
import { lookupIn } from "../../src/processes/cluster/lookups.ts";
import { nodeSources } from "../../src/protocol/distribution/node_sources.ts";
import { resolveDistribution } from "../../src/protocol/distribution/settings.ts";

const A = 1, CNAME = 5, AAAA = 28, SRV = 33;
const codes: Record<string, number> = { failing: 2, missing: 3, refusing: 5 };
const nameOf = (
  name: string,
): number[] => [
  ...new TextEncoder().encode(
    `${String.fromCharCode(name.length)}${name}\x04test\0`,
  ),
];
const recordOf = (
  owner: string,
  type: number,
  data: number[],
): number[] => [
  ...nameOf(owner),
  0,
  type,
  0,
  1,
  0,
  0,
  0,
  30,
  0,
  data.length,
  ...data,
];
const service = recordOf("service", SRV, [0, 0, 0, 0, 0, 80, ...nameOf("pod")]);
const alias = recordOf("alias", CNAME, nameOf("service"));
const records: Record<string, number[][]> = {
  [`four ${A}`]: [recordOf("four", A, [10, 1, 0, 7])],
  [`six ${AAAA}`]: [recordOf("six", AAAA, [0xfd, ...Array(14).fill(0), 7])],
  [`service ${SRV}`]: [service],
  [`alias ${SRV}`]: [alias, service],
  [`alias ${CNAME}`]: [alias],
  [`closed ${SRV}`]: [recordOf("closed", SRV, [0, 0, 0, 0, 0, 0, 0])],
};

const server = createSocket("udp4").on(
  "message",
  (query, { address, port }) => {
    const end = query.indexOf(0, 12) + 5, type = query.readUInt16BE(end - 4);
    const name = query.toString("latin1", 13, 13 + query[12]!);
    if (name === "four" && type === AAAA) console.log("a needless query");
    const data = records[`${name} ${type}`] ?? [];
    const header = [
      0x85,
      0x80 | (name === `failing-${type}` ? 2 : codes[name] ?? 0),
      0,
      1,
      0,
      data.length,
      0,
      0,
      0,
      0,
    ];
    const [id, question] = [query.subarray(0, 2), query.subarray(12, end)];
    server.send(
      Uint8Array.of(...id, ...header, ...question, ...data.flat()),
      port,
      address,
    );
  },
);
await new Promise<void>((bound) => server.bind(53, "127.0.0.1", bound));

for (const name of ["four", "six", ...Object.keys(codes)]) {
  const answer = await new Promise<DnsAnswer>((resolve) =>
    name in codes
      ? systemDns.hosts(`${name}.test`, resolve)
      : systemDns.lookup(`${name}.test`, resolve, "ipv4")
  );
  console.log(
    `${name}: ${"refused" in answer ? answer.refused : answer.addresses}`,
  );
}

for (
  const [host, kind, name] of [
    ["10.1.0.1", "dns", `failing-${A}`],
    ["10.1.0.1", "dns", `failing-${AAAA}`],
    ["fd00::1", "dns", `failing-${AAAA}`],
    ["pod.test", "dns", `failing-${A}`],
    ["pod.test", "dns", `failing-${AAAA}`],
    ["pod.test", "dns", "missing"],
    ["own.test", "srv", "service"],
    ["own.test", "srv", "alias"],
    ["own.test", "srv", "closed"],
  ] as const
) {
  const own = `web@${host}`, query = `${name}.test`;
  const { connect } = resolveDistribution({
    cookie: "monster",
    connect: [kind === "dns" ? { dns: query } : { srv: query }],
  });
  const [source] = nodeSources(connect, own);
  const event = await new Promise<LookupEvent>(
    lookupIn(source!, { world: realWorld(), own, epmdPort: 0 }),
  );
  const result = "nodes" in event ? `[${event.nodes}]` : event.reason;
  console.log(`${name} for ${host}: ${result}`);
}
process.exit();
