/**
 * The samples in a real process on SQLite, which gets SIGKILL after a service has acted and before its step has ended.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { SqliteStore } from "rookery/durable";
import { someOf } from "../support/sim_scenario.ts";

const program = fileURLToPath(new URL("kill_program.ts", import.meta.url));

const samples = {
  bank: {
    services: ["withdraw"],
    result: [700, { cents: 700 }, { cents: 1_300 }],
  },
  seat: {
    services: ["charge"],
    result: ["sold", { holder: "ann", sold: true }],
  },
  order: {
    services: ["charge", "ship", "refund"],
    result: ["refunded", { status: "refunded" }],
  },
};

for (
  const [sample, { services, result }] of someOf(
    "killed samples",
    Object.entries(samples),
  )
) {
  Deno.test(`after kill -9, the ${sample} repeats only its unfinished step, with the same id, and answers`, async () => {
    await using made = new AsyncDisposableStack();
    const folder = made.adopt(
      await Deno.makeTempDir(),
      (path) => Deno.remove(path, { recursive: true }),
    );
    const store = `${folder}/${sample}.db`;
    const killed = await run(store, sample, services.at(-1));
    assert.equal(killed.end, "SIGKILL");
    assert.deepEqual(killed.lines.map((line) => line.split(" ")[0]), services);
    await endLeases(store);
    assert.deepEqual(await run(store, sample), {
      lines: [killed.lines.at(-1), JSON.stringify(result)],
      end: 0,
    });
  });
}

/** Runs the program to its end, or kills it once it has called the service `stuck`. */
async function run(store: string, sample: string, stuck = "") {
  await using child = new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", "--no-check", program, store, sample, stuck],
    stdout: "piped",
    signal: AbortSignal.timeout(180_000),
  }).spawn();
  let text = "";
  for await (const part of child.stdout.pipeThrough(new TextDecoderStream())) {
    text += part;
    if (stuck && new RegExp(`^${stuck} .*\n`, "m").test(text)) {
      child.kill("SIGKILL");
    }
  }
  const { signal, code } = await child.status;
  return { lines: text.trim().split("\n"), end: signal ?? code };
}

/** Saves the wait for the lease of the killed process. */
async function endLeases(path: string): Promise<void> {
  await using store = new SqliteStore(path);
  await store.open();
  for (const { id, renewals } of await store.renewLease("", "")) {
    await store.endLease(id, renewals);
  }
}
