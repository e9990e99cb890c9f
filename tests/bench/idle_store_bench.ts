/**
 * How much a node writes to its SQLite file while nothing happens, today and in the latest release. Needs Linux.
 *
 * @module
 */
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { RunningProcess } from "../support/netns.ts";
import { releasedCopy, root } from "./released.ts";
import { type Row, table } from "./table.ts";

const settlingMs = 10_000, idleMs = 180_000, lookMs = 100;

const program = "tests/bench/idle_store_node.ts";

export async function run(): Promise<readonly Row[]> {
  await using released = await releasedCopy("package.json", program);
  const rows = await Promise.all([
    measure("the latest release", root + released.folder, 5_000),
    measure("today", root, 5_000),
    measure("today, with a lease of a minute", root, 60_000),
  ]);
  return rows.flat();
}

async function measure(
  name: string,
  cwd: string,
  lease_ms: number,
): Promise<readonly Row[]> {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir(), store = `${folder}/idle.db`;
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const command = [
    Deno.execPath(),
    "run",
    "-A",
    program,
    JSON.stringify({ store, lease_ms }),
  ];
  const node = stack.use(new RunningProcess(command, { cwd }));
  await node.waitFor(/^ready/);
  await sleep(settlingMs);
  const file = stack.use(new DatabaseSync(store));
  const versions = new Set<unknown>(), beforeBytes = writtenBytes(node);
  const untilMs = performance.now() + idleMs;
  while (performance.now() < untilMs) {
    versions.add(file.prepare("PRAGMA data_version").get()!.data_version);
    await sleep(lookMs);
  }
  const commits = (versions.size - 1) * 60_000 / idleMs;
  const megabytes = (writtenBytes(node) - beforeBytes) / 1e6 * 86_400_000 /
    idleMs;
  return [
    { name: `idle SQLite, ${name}`, value: commits, unit: "commits/min" },
    { name: `idle SQLite, ${name}`, value: megabytes, unit: "MB/day" },
  ];
}

/** Without the journal of the file system. */
function writtenBytes({ pid }: RunningProcess): number {
  const counts = Deno.readTextFileSync(`/proc/${pid}/io`);
  return Number(/^write_bytes: (\d+)/m.exec(counts)![1]);
}

if (import.meta.main) console.log(table(await run()));
