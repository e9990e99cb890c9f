import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { bundledProgram } from "../support/node_process.ts";
import { takingTurns } from "../support/soak.ts";

/** The gate has one of these two commands. */
const inTurn = takingTurns("interop problems", 2);

Deno.test(
  inTurn({
    name:
      "the command logs what only a detector finds, as text or in its JSON log",
    ignore: needs("ip"),
  }),
  async () => {
    await using host = await loneHost();
    const start = (name: string, ...args: string[]) =>
      host.spawn([
        ...[
          "sh",
          "-c",
          'exec "$@" 2>&1',
          "sh",
          ...bundledProgram(),
          "--no-gossip",
        ],
        ...["--name", `${name}@127.0.0.1`, "--connect", "seed@127.0.0.1"],
        ...["--cookie", "a long random cookie", ...args],
      ]);
    const plain = start("a"),
      json = start("b", "--log", "warning", "--log-json");
    await plain.waitFor(/^rookery: cluster: /, 120_000);
    await json.waitFor(/^\{"event":"problem","kind":"alone"/, 120_000);
    assert.doesNotMatch(
      plain.lines.join(),
      /rookery: node seed/,
      "an event has that",
    );
  },
);

Deno.test(
  inTurn({
    name: "the doctor names the seeds of a silent unicast overlay",
    ignore: needs("ip"),
  }),
  async () => {
    await using host = await loneHost();
    const office = {
      ip: "127.0.0.1",
      port: 6666,
      symmetric_key: "k".repeat(32),
      racks: { default: ["127.0.0.2"] },
    };
    const doctor = host.spawn([
      ...bundledProgram(),
      "doctor",
      "--no-gossip",
      "--seconds=1",
      `--overlay=office=${JSON.stringify(office)}`,
    ]);
    assert.equal((await doctor.status).code, 1);
    assert.match(
      doctor.lines.join(),
      /no_members.*127\.0\.0\.2.*UDP port 6666/,
    );
  },
);
