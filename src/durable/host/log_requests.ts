/**
 * Answers nodes without the store that read a log.
 *
 * @module
 */
import { hostError } from "../../api/host_error.ts";
import type { NodeServices } from "../activation/activation_host.ts";
import { LACKS_LOGS, type LogPage } from "../format/logs.ts";
import type { Readers } from "../logs/reader.ts";
import {
  failure,
  type LogMessage,
  type Outcome,
  TryAgain,
} from "../format/message.ts";

/** @throws {TryAgain} If the store fails. */
export async function answerLogRequest(
  { query, wait }: LogMessage,
  { access: { logs }, clock, references }: NodeServices,
  readers: Readers,
): Promise<Outcome> {
  const end = readers.add(undefined);
  const timer = wait && clock.setTimeout(() => end.abort(), wait.ms);
  try {
    if (!logs) {
      throw new TypeError(`Cannot use the logs of ${query.id}: ${LACKS_LOGS}`);
    }
    let page: LogPage | undefined;
    for await (page of logs.pages(query, end.signal)) {
      const hasEnded = query.withRun &&
        (page.run?.id !== query.run || page.run?.outcome);
      if (page.bodies.length > 0 || page.first !== wait?.first || hasEnded) {
        break;
      }
    }
    return { type: "reply", value: JSON.stringify(page) };
  } catch (error) {
    if (error instanceof TryAgain) throw error;
    return failure("error", hostError(error), references);
  } finally {
    if (wait) clock.clearTimeout(timer);
    end.abort();
  }
}
