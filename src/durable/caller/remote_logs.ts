/**
 * Reads logs through a connected node, for a node that lacks the store of their actor.
 *
 * @module
 */
import type { References } from "../../wire/values/encode.ts";
import { decodeValue } from "../../wire/values/decode.ts";
import { NO_SENDER } from "../format/codes.ts";
import type { LogPage, LogQuery } from "../format/logs.ts";
import { type LogMessage, TryAgain } from "../format/message.ts";
import { queryAfter } from "../store/log_access.ts";
import { ATTEMPT_MS, type Router } from "./router.ts";

/** How long the other node waits for news, in ms. The request must be answered before its own time is up. */
const WAIT_MS = ATTEMPT_MS - 1_000;

export class RemoteLogs {
  readonly #router: Router;
  readonly #references: References;

  constructor(router: Router, references: References) {
    this.#router = router;
    this.#references = references;
  }

  async read(query: LogQuery, wait?: LogMessage["wait"]): Promise<LogPage> {
    const to = query.id, entry = this.#router.entryOf(to);
    if (entry === undefined) throw new TryAgain("No node hosts its type");
    const message = { n: 0, control: "log", query, wait } as const;
    const [outcome] = await this.#router
      .deliver(entry, { to, from: NO_SENDER, messages: [message] })
      .catch((cause) => {
        throw new TryAgain("Its node did not answer", { cause });
      });
    if (outcome?.type === "reply") return JSON.parse(outcome.value);
    if (outcome?.type === "failure" && outcome.code === "error") {
      throw decodeValue(outcome.error, this.#references);
    }
    throw new TryAgain("Its node runs an older version of Rookery");
  }

  async *pages(
    query: LogQuery,
    signal: AbortSignal,
  ): AsyncGenerator<LogPage, void, void> {
    let wait: LogMessage["wait"];
    while (!signal.aborted) {
      const page = await this.read(query, wait);
      query = queryAfter(query, page);
      wait = { first: page.first, ms: WAIT_MS };
      yield page;
    }
  }
}
