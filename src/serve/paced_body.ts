/**
 * The body of a batch's response, or of a long one. It leaves only as fast as the client reads, so that the server knows
 * how much each user has left unread, and can drop that.
 *
 * @module
 */
import { slicesOf } from "../wire/chunks.ts";
import type { Service } from "./access.ts";
import { Refusal } from "./refusal.ts";
import type { BodySink, Source } from "./transports.ts";

/** A source never waits: it is to end when `write` returns false. */
type Content = string | Promise<string> | Omit<Source, "drained">;

/** @throws {Refusal} If the user must read earlier answers first. */
export function checkUnread({ unread, limits }: Service, user: unknown): void {
  if (unread.of(user) <= limits.unreadBytes) return;
  const detail = "This user has too many unread answers (limits.unreadBytes)";
  throw new Refusal("unavailable", detail, 429).with({ isPostponed: true });
}

export class PacedBody implements Source {
  readonly #service: Service;
  readonly #user: unknown;
  readonly #content: Content;
  readonly #pieces: string[] = [];
  /** Undefined after the end too. */
  #sink: BodySink | undefined;
  #isComplete = false;
  /** Set while the client is behind. */
  #stall: unknown;

  constructor(service: Service, user: unknown, content: Content) {
    this.#service = service;
    this.#user = user;
    this.#content = content;
  }

  start(sink: BodySink): void {
    this.#sink = sink;
    const content = this.#content;
    const write = (text: string): boolean => this.#add(text);
    const end = (): void => {
      this.#isComplete = true;
      this.#pump();
    };
    const finish = (text: string): void => {
      if (this.#sink) write(text);
      end();
    };
    if (typeof content === "string") return finish(content);
    if ("start" in content) return content.start({ write, end });
    // Some servers send no headers before the first byte of the body.
    write(" ");
    void content.then(finish);
  }

  drained(): void {
    if (this.#stall === undefined) return;
    this.#service.clock.clearTimeout(this.#stall);
    this.#stall = undefined;
    this.#pump();
  }

  end(): void {
    const { clock, unread } = this.#service;
    this.#sink = undefined;
    clock.clearTimeout(this.#stall);
    for (const { length } of this.#pieces.splice(0)) {
      unread.add(this.#user, -length);
    }
    const content = this.#content;
    if (typeof content !== "string" && "end" in content) content.end();
  }

  /** Returns whether the response may grow further. */
  #add(text: string): boolean {
    const { unread, limits } = this.#service;
    this.#pieces.push(...slicesOf(text));
    unread.add(this.#user, text.length);
    this.#pump();
    return unread.of(this.#user) <= limits.unreadBytes;
  }

  #pump(): void {
    const { clock, unread, limits } = this.#service, pieces = this.#pieces;
    while (this.#sink && this.#stall === undefined && pieces.length > 0) {
      const piece = pieces.shift()!;
      unread.add(this.#user, -piece.length);
      if (this.#sink.write(piece)) continue;
      this.#stall = clock.setTimeout(() => this.#finish(true), limits.stallMs);
    }
    if (this.#isComplete && pieces.length === 0) this.#finish(false);
  }

  #finish(discards: boolean): void {
    const sink = this.#sink;
    this.end();
    sink?.end(discards);
  }
}
