/**
 * An `EventSource` for answers that don't come from a server.
 *
 * @module
 */
import type { ServerStream } from "../../../src/inspector/page/server.ts";

type Listener = (event: { readonly data: string }) => void;

export class LocalStream implements ServerStream {
  onerror: ServerStream["onerror"] = null;
  readonly #listeners = new Map<string, Listener>();
  readonly #ending = new AbortController();

  constructor(
    ask: (address: string, init: RequestInit) => Promise<Response>,
    address: string,
  ) {
    void this.#read(ask(address, { signal: this.#ending.signal }));
  }

  /** One listener for each type is enough for the inspector's page. */
  addEventListener(type: string, listener: Listener): void {
    this.#listeners.set(type, listener);
  }

  close(): void {
    this.#ending.abort();
  }

  async #read(asked: Promise<Response>): Promise<void> {
    const { signal } = this.#ending;
    const answer = await asked;
    const reader = answer.body?.getReader();
    const decoder = new TextDecoder();
    let text = "";
    while (answer.ok && reader && !signal.aborted) {
      const { done, value } = await reader.read();
      if (done) break;
      text += decoder.decode(value, { stream: true });
      const events = text.split("\n\n");
      text = events.pop()!;
      for (const event of events) if (!signal.aborted) this.#tell(event);
    }
    if (!signal.aborted) this.onerror?.(new Event("error"));
  }

  #tell(event: string): void {
    const type = /^event: (.*)$/m.exec(event)?.[1];
    const data = /^data: (.*)$/m.exec(event)?.[1];
    if (type && data) this.#listeners.get(type)?.({ data });
  }
}
