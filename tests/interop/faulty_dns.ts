/**
 * Serves DNS on 127.0.0.1 with the fault that each name stands for, and prints what the system's resolver makes of them.
 *
 * @module
 */
import { createSocket } from "node:dgram";
import process from "node:process";
import { systemDns } from "../../src/ports/dns/lookup.ts";
import type { DnsAnswer } from "../../src/ports/world.ts";

const A = 1, AAAA = 28;
const codes: Record<string, number> = { failing: 2, missing: 3, refusing: 5 };
const records: Record<string, number[]> = {
  [`four ${A}`]: [10, 1, 0, 7],
  [`six ${AAAA}`]: [0xfd, ...Array(14).fill(0), 7],
};

const server = createSocket("udp4").on(
  "message",
  (query, { address, port }) => {
    const end = query.indexOf(0, 12) + 5, type = query.readUInt16BE(end - 4);
    const name = query.toString("latin1", 13, 13 + query[12]!);
    if (name === "four" && type === AAAA) console.log("a needless query");
    const data = records[`${name} ${type}`];
    const header = [
      0x85,
      0x80 | (codes[name] ?? 0),
      0,
      1,
      0,
      data ? 1 : 0,
      0,
      0,
      0,
      0,
    ];
    const record = data
      ? [0xc0, 12, 0, type, 0, 1, 0, 0, 0, 30, 0, data.length, ...data]
      : [];
    const [id, question] = [query.subarray(0, 2), query.subarray(12, end)];
    server.send(
      Uint8Array.of(...id, ...header, ...question, ...record),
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
process.exit();
