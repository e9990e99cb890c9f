/**
 * Repeats an attempt until it succeeds, for changes without an event.
 *
 * @module
 */
import { patienceMs } from "./netns_process.ts";

/** Repeats `attempt` until it doesn't throw or reject. */
export async function eventually(
  attempt: () => Promise<void> | void,
): Promise<void> {
  const giveUpAtMs = performance.now() + patienceMs;
  while (true) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > giveUpAtMs) throw error;
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }
}
