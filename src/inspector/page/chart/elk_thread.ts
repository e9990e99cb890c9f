/**
 * Runs ELK in a worker, so that layouts don't block the page. The messages are those of elkjs's own client, which has more
 * algorithms and is larger.
 *
 * @module
 */
import type { ElkNode } from "./elk_graph.ts";

interface Answer {
  readonly id: number;
  readonly data?: ElkNode;
  readonly error?: unknown;
}

type Waiting = PromiseWithResolvers<ElkNode>;

/** Time limit of a layout in ms. A thousand states take about 10 s, and longer on a busy computer. */
const layoutMsMax = 60_000;

/** A worker, which can't be used any more after an error. */
export class ElkThread {
  readonly #worker: Worker;
  readonly #waiting = new Map<number, Waiting>();
  #asked = 0;
  #isOver = false;

  constructor(url: string) {
    this.#worker = new Worker(url);
    this.#worker.onmessage = ({ data }) => this.#answer(data);
    // It could not be fetched, or failed at something that it cannot even tell.
    this.#worker.onerror = () => this.#end("ELK's worker failed");
    this.#post({ cmd: "register", algorithms: ["layered"] });
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Rejects if ELK fails or takes too long. */
  async layout(graph: ElkNode): Promise<ElkNode> {
    const waiting: Waiting = Promise.withResolvers();
    this.#waiting.set(this.#post({ cmd: "layout", graph }), waiting);
    const timer = setTimeout(
      () => this.#end(`A layout took more than ${layoutMsMax} ms`),
      layoutMsMax,
    );
    try {
      return await waiting.promise;
    } finally {
      clearTimeout(timer);
    }
  }

  #post(message: Readonly<Record<string, unknown>>): number {
    const id = this.#asked++;
    this.#worker.postMessage({ id, ...message });
    return id;
  }

  #answer({ id, data, error }: Answer): void {
    const waiting = this.#waiting.get(id);
    this.#waiting.delete(id);
    if (error === undefined && data) waiting?.resolve(data);
    else waiting?.reject(new Error("ELK failed", { cause: error }));
  }

  #end(reason: string): void {
    this.#isOver = true;
    this.#worker.terminate();
    for (const waiting of this.#waiting.values()) {
      waiting.reject(new Error(reason));
    }
    this.#waiting.clear();
  }
}
