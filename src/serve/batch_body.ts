/**
 * The response to a request to `events`: the answers of its inbox, as server-sent events.
 *
 * @module
 */
import type { Service } from "./access.ts";
import type { Inbox } from "./inbox.ts";
import type { BodySink, Source } from "./transports.ts";

/** How long answers wait for each other, in ms. */
const GATHER_MS = 20;

/** More characters of answers leave at once. */
const GATHERED_CHARS_MAX = 16_384;

export class BatchBody implements Omit<Source, "drained"> {
  readonly #service: Service;
  readonly #inbox: Inbox;
  #body!: BodySink;
  #chars = 0;
  #gathered = "";
  #gathering: unknown;

  constructor(service: Service, inbox: Inbox) {
    this.#service = service;
    this.#inbox = inbox;
  }

  start(body: BodySink): void {
    this.#body = body;
    this.#inbox.start((text) => this.#gather(text));
    if (this.#chars === 0 && !this.#inbox.isBusy) body.end(false);
  }

  end(): void {
    this.#inbox.end();
    this.#service.clock.clearTimeout(this.#gathering);
  }

  get #expectsMore(): boolean {
    return this.#inbox.isBusy &&
      this.#chars <= this.#service.limits.unreadBytes;
  }

  #gather(text: string): void {
    this.#gathered += `data: ${text}\n\n`;
    this.#chars += text.length;
    if (this.#expectsMore && this.#gathered.length < GATHERED_CHARS_MAX) {
      this.#gathering ??= this.#service.clock.setTimeout(
        () => this.#flush(),
        GATHER_MS,
      );
    } else this.#flush();
  }

  #flush(): void {
    this.#service.clock.clearTimeout(this.#gathering);
    this.#gathering = undefined;
    const hasRoom = this.#body.write(this.#gathered);
    this.#gathered = "";
    // Each answer may be a whole view, and the client may read none. It retries the events that get no answer.
    if (hasRoom && this.#expectsMore) return;
    this.end();
    this.#body.end(false);
  }
}
