/**
 * What a process uses, as Linux counts it.
 *
 * @module
 */
import type { RunningProcess } from "../support/netns.ts";

type Process = Pick<RunningProcess, "pid">;

/** Length of a tick in `/proc`, in ms. */
const tickMs = 10;

/** Processor time of all threads since the start of a process. */
export function processorMs({ pid }: Process): number {
  const stat = Deno.readTextFileSync(`/proc/${pid}/stat`);
  // The name in parentheses may contain spaces.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11]) + Number(fields[12])) * tickMs;
}

/** Returns a function that tells the processor time of the processes since this call, in ns. It is finer than `processorMs`. */
export function processorStopwatch(
  processes: readonly Process[],
): () => number {
  const before = threadTimesNs(processes);
  return () =>
    threadTimesNs(processes).entries()
      .reduce((sum, [thread, ns]) => sum + ns - (before.get(thread) ?? 0), 0);
}

function threadTimesNs(processes: readonly Process[]): Map<string, number> {
  const times = new Map<string, number>();
  for (const { pid } of processes) {
    for (const { name } of Deno.readDirSync(`/proc/${pid}/task`)) {
      try {
        const path = `/proc/${pid}/task/${name}/schedstat`;
        times.set(name, parseInt(Deno.readTextFileSync(path)));
      } catch (error) {
        // An idle thread has just ended.
        if (!(error instanceof Deno.errors.NotFound)) throw error;
      }
    }
  }
  return times;
}

export function residentMb({ pid }: Process): number {
  const status = Deno.readTextFileSync(`/proc/${pid}/status`);
  return Number(/^VmRSS:\s+(\d+)/m.exec(status)![1]) / 1_000;
}
