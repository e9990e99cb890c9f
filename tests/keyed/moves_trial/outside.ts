// deno-lint-ignore-file no-explicit-any
import { effectId } from "rookery/durable";

/** How the trial drives a promise, a callback or an observable. */
interface Controls {
  readonly isPromise?: boolean;
  succeed?(): void;
  fail?(): void;
  emit?(type: string): void;
}

/** Records what a machine does to the world. Each piece of work has a unique name, so a restart can be told from a start. */
export class Outside {
  readonly lines: string[] = [];
  /** Called when a promise starts again. */
  restarted = (_name: string, _isSameId: boolean): void => {};
  readonly #running = new Map<string, Controls>();
  readonly #effectIds = new Map<string, string>();

  /** Takes the arguments of work that starts. Returns the function for its end. */
  start({ input: { name }, self }: any, controls: Controls): () => void {
    const running = this.#running, known = this.#effectIds.get(name);
    const id = controls.isPromise ? effectId(self) : "";
    if (known === undefined) this.lines.push(`start ${name}`);
    else if (controls.isPromise) this.restarted(name, id === known);
    if (running.has(name)) this.lines.push(`${name} runs twice`);
    this.#effectIds.set(name, id);
    running.set(name, controls);
    return () => {
      if (running.get(name) === controls) running.delete(name);
    };
  }

  /** Lets one of the pieces of work that can do so succeed, fail, or emit an event of this type. */
  drive(what: "succeed" | "fail" | "emit", index: number, type: string): void {
    const running = this.#running;
    const names = [...running.keys()].filter((name) => running.get(name)![what])
      .sort();
    const name = names[index % names.length]!, controls = running.get(name);
    if (what !== "emit") running.delete(name);
    controls?.[what]?.(type);
  }

  /** Returns what has happened since the last call, the running work, and the snapshot. */
  seen({ status, value, output, context: { n, serial } }: any): string[] {
    return [
      ...this.lines.splice(0),
      `work: ${[...this.#running.keys()].sort()}`,
      JSON.stringify({ status, value, output, n, serial }),
    ];
  }
}
