/**
 * The page's side of the worker that runs the cluster.
 *
 * @module
 */
import type { ChartNode } from "../../../src/inspector/chart/chart.ts";
import type { Run, RunStep } from "../../../src/sim/run_link.ts";
import type {
  AskMessage,
  FromWorker,
  ToWorker,
  ViewMessage,
} from "../channel.ts";
import type { ClusterView, Deed } from "../view.ts";

/** A machine that isn't loaded after this time never will be, in ms. */
const loadMsMax = 10_000;

type Seen = (view: ClusterView, steps: readonly RunStep[]) => void;

export class ClusterClient {
  readonly #url: URL;
  readonly #listeners = new Set<Seen>();
  #worker!: Worker;
  #run: Run;
  #hasMachine = false;

  /** Starts the cluster. */
  constructor(url: URL, run: Run) {
    this.#url = url;
    this.#run = run;
    void this.start(run);
  }

  /** How the cluster was started, with its present speed. */
  get run(): Run {
    return this.#run;
  }

  /** Whether the cluster runs a machine that the visitor has written. */
  get hasMachine(): boolean {
    return this.#hasMachine;
  }

  /**
   * Starts another cluster. `machine` is the address of a module with the visitor's machine. Resolves to its chart.
   *
   * @throws {Error} If the machine can't run. Then the cluster before goes on.
   */
  start(run: Run, machine?: string): Promise<ChartNode | undefined> {
    const worker = new Worker(this.#url, { type: "module" });
    let latest: ViewMessage | undefined;
    const show = (message: ViewMessage) => {
      if (!latest) {
        requestAnimationFrame(() => {
          const { view, steps } = latest!;
          latest = undefined;
          if (worker !== this.#worker) return;
          for (const seen of this.#listeners) seen(view, steps);
        });
      }
      // Messages of a skipped view still belong on the map.
      const skipped = latest?.view.messages ?? [];
      const messages = [...skipped, ...message.view.messages].slice(-20);
      latest = { ...message, view: { ...message.view, messages } };
    };
    const replace = () => {
      this.#worker?.terminate();
      this.#worker = worker;
      this.#run = run;
      this.#hasMachine = machine !== undefined;
    };
    if (machine === undefined) replace();
    worker.postMessage({ type: "start", run, machine } as ToWorker);
    return new Promise((resolve, reject) => {
      const fail = (message: string) => {
        clearTimeout(limit);
        worker.terminate();
        reject(new Error(message));
      };
      const limit = machine === undefined ? undefined : setTimeout(
        () => fail(`It doesn't start within ${loadMsMax / 1_000} s`),
        loadMsMax,
      );
      worker.onerror = ({ message }) => {
        // Later errors don't end the cluster.
        if (worker !== this.#worker) fail(message || "It can't be loaded");
      };
      worker.onmessage = ({ data }: MessageEvent<FromWorker>) => {
        switch (data.type) {
          case "chart":
            clearTimeout(limit);
            replace();
            return resolve(data.chart);
          case "failed":
            return fail(data.message);
          case "view":
            resolve(undefined);
            return show(data);
        }
      };
    });
  }

  /** Calls `seen` after changes, at most once per frame of the screen. Returns a function that ends this. */
  listen(seen: Seen): () => void {
    this.#listeners.add(seen);
    return () => void this.#listeners.delete(seen);
  }

  do(what: Deed, to?: string): void {
    this.#post({ type: "do", what, ...to !== undefined && { to } });
  }

  setSpeed(speed: number): void {
    this.#run = { ...this.#run, speed };
    this.#post({ type: "speed", speed });
  }

  /** Passes on a request of the inspector's page. */
  ask(message: AskMessage): void {
    this.#worker.postMessage(message, [message.port]);
  }

  /** Ends the cluster. */
  end(): void {
    this.#worker.terminate();
  }

  #post(message: Exclude<ToWorker, { readonly type: "ask" }>): void {
    this.#worker.postMessage(message);
  }
}
