/**
 * `rookery durable history`.
 *
 * @module
 */
import { payloadAdvice } from "../../durable/format/record.ts";
import { parkedReason } from "../../durable/operate/retry.ts";
import { withoutUrlSecrets } from "../../protocol/general/password.ts";
import { printable } from "../../protocol/general/reason.ts";
import { printJson } from "../options/json.ts";
import { tableLines } from "../table.ts";
import { idOf } from "./names.ts";
import {
  printError,
  storeCodes,
  type StoreOptions,
  useStore,
} from "./store.ts";
import { printLines } from "./text.ts";
import { loadWhole } from "../../durable/store/backlog_reads.ts";
import { waitingOf } from "../../durable/operate/waiting.ts";

export interface HistoryOptions extends StoreOptions {
  readonly before?: number;
  readonly limit?: number;
}

const limitDefault = 20;

export async function history(
  given: string,
  { before, limit = limitDefault, json, ...source }: HistoryOptions,
): Promise<number> {
  return await useStore(source, async (store) => {
    const id = await idOf(store, given);
    const stored = await loadWhole(store, id);
    const steps = await store.history(id, {
      ...(before !== undefined && { before }),
      limit,
    });
    if (!stored || steps.length === 0) {
      printError(
        `${id} has no${before === undefined ? "" : " earlier"} history`,
      );
      return storeCodes.failed;
    }
    if (json) {
      printJson(steps.map(({ number, atMs, value, event, lacksPayload }) => ({
        ...{ number, at_ms: atMs, state: value, event: JSON.parse(event) },
        ...lacksPayload && { lacks_payload: true },
      })));
      return;
    }
    const reason = parkedReason(stored);
    const headline = reason === undefined
      ? waitingOf(id, stored, Date.now()).text
      : `Parked: ${reason}`;
    console.log(printable(withoutUrlSecrets(headline)));
    const rows = steps.map(({ number, atMs, value, event, lacksPayload }) => [
      ...[number, new Date(atMs).toISOString().replace(/\.\d+Z$/, "Z")],
      ...[value, lacksPayload ? `${event} (payload not kept)` : event],
    ]);
    printLines(tableLines(["number", "time", "state", "event"], rows));
    if (steps.some(({ lacksPayload }) => lacksPayload)) {
      console.log(payloadAdvice);
    }
    const last = steps.at(-1)!.number;
    if (steps.length === limit && last > 1) {
      console.log(`Next page: --before ${last}`);
    }
  });
}
