/**
 * Runs `program.ts` under Callgrind, and reads its counts.
 *
 * @module
 */
import { rm } from "node:fs/promises";

export interface Counts {
  /** Without those for garbage collection. */
  readonly instructions: number;
  /** Instructions for garbage collection. A window has few collections, so one more would hide a small change. */
  readonly garbage: number;
  readonly allocatedBytes: number;
}

/** With these, V8 compiles and collects at the same points of each run, on the main thread. */
const v8Flags = [
  "--predictable",
  "--hash-seed=1",
  "--random-seed=1",
  "--no-memory-reducer",
  "--no-minor-gc-task",
  "--no-short-builtin-calls",
  "--min-semi-space-size=32",
  "--max-semi-space-size=32",
  "--initial-old-space-size=1024",
];

const callgrindFlags = [
  "--quiet",
  "--tool=callgrind",
  "--smc-check=all-non-file",
  "--compress-strings=no",
  // Counting is slow, so the program turns it on after its warm-up.
  "--instr-atstart=no",
  // The program marks both ends of its window with this call.
  "--dump-before=uv_os_getpriority",
  "--toggle-collect=v8::internal::Compiler::Compile*",
  "--collect-atstart=yes",
];

const totals = /^totals: (\d+)/gm;
const collections =
  /^cfn=v8::(?:internal::Heap::CollectGarbage|platform::DefaultJobWorker::Run)\(.*\)\ncalls=.*\n\S+ (\d+)/gm;

/** Counts the window of the script with these arguments. Writes a profile to the file `profile`, if that is given. */
export async function count(
  args: readonly string[],
  profile?: string,
): Promise<Counts> {
  const folder = await Deno.makeTempDir({ prefix: "rookery-meter-" });
  const naming = [
    "--perf-basic-prof",
    "--no-logfile-per-isolate",
    `--logfile=${folder}/log`,
  ];
  const child = new Deno.Command("valgrind", {
    args: [
      ...callgrindFlags,
      `--callgrind-out-file=${folder}/out`,
      "node26",
      ...v8Flags,
      // Under Callgrind, local asks would seem to freeze the event loop, and wait in a queue. That probe needs this global.
      "--import=data:text/javascript,delete globalThis.setImmediate",
      ...profile ? naming : [],
      ...args,
    ],
    stdout: "piped",
  }).spawn();
  // V8 chooses this place.
  const map = `/tmp/perf-${child.pid}.map`;
  try {
    const { success, stdout } = await child.output();
    if (!success) throw new Error(`The meter failed with ${args.join(" ")}`);
    // The first file has what came before the window.
    const text = await Deno.readTextFile(`${folder}/out.2`);
    if (profile) {
      const names = await Deno.readTextFile(map);
      await Deno.writeTextFile(profile, named(text, names));
    }
    const garbage = sumOf(text, collections);
    return {
      instructions: sumOf(text, totals) - garbage,
      garbage,
      allocatedBytes: Number(new TextDecoder().decode(stdout)),
    };
  } finally {
    for (const path of [folder, map]) {
      await rm(path, { recursive: true, force: true });
    }
  }
}

function sumOf(text: string, pattern: RegExp): number {
  return text.matchAll(pattern)
    .reduce((sum, [, count]) => sum + Number(count), 0);
}

/** Replaces the addresses of compiled functions by their names. Later code may have taken the place of earlier code. */
function named(profile: string, map: string): string {
  const code = [...map.matchAll(/^(?:0x)?(\w+) (\w+) (.*)/gm)].reverse()
    .map(([, at, size, text]) => ({
      from: parseInt(at!, 16),
      to: parseInt(at!, 16) + parseInt(size!, 16),
      name: text!.replace(/\S*\//, ""),
    }));
  const names: Record<string, string> = {};
  const nameAt = (at: number): string | undefined =>
    code.find(({ from, to }) => at >= from && at < to)?.name;
  return profile.replace(
    /(?<=fn=)0x\w+/g,
    (address) => names[address] ??= nameAt(Number(address)) ?? address,
  );
}
