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
import type { ReaderParts } from "../logs/reader.ts";
import { sleep, type Timers } from "../../ports/in_time.ts";
import { type LogAccess, queryAfter } from "../store/log_access.ts";
import { ATTEMPT_MS, type Router } from "./router.ts";

/** How long the other node waits for news, in ms. The request must be answered before its own time is up. */
const WAIT_MS = ATTEMPT_MS - 1_000;

/** How often a follower looks for the first host of its type, in ms. */
const UNHOSTED_MS = 1_000;

/** For a type without a known host, whose actors may turn out to be in another store. A follower has to ask anew after each page. */
export function untilHosted(
  own: LogAccess,
  clock: Timers,
): ReturnType<ReaderParts["source"]> {
  return {
    read: (query) => own.read(query),
    async *pages(query, signal): AsyncGenerator<LogPage, void, void> {
      const page = await own.read(query);
      yield page;
      if (page.bodies.length === 0) await sleep(clock, UNHOSTED_MS, signal);
    },
  };
}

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
    throw new TryAgain("Its node could not read the log");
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
