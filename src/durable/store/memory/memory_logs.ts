/**
 * Logs in memory: those of `MemoryStore`, and those of actors that aren't durable.
 *
 * @module
 */
import {
  type ListedLog,
  PAGE_ENTRIES,
  type RunRecord,
} from "../../format/logs.ts";
import {
  emptyHead,
  isStepLog,
  type LogHead,
  type LogTables,
} from "../log_rules.ts";

interface MemoryLog {
  readonly head: LogHead;
  /** By number. */
  readonly bodies: Map<number, string>;
  readonly run?: RunRecord | undefined;
}

export class MemoryLogs {
  /** By the id of the actor, and by name. */
  readonly #logs = new Map<string, Map<string, MemoryLog>>();
  #floor = 0;

  of(id: string, seq = 0): LogTables {
    const logs = this.#logs.get(id) ?? new Map<string, MemoryLog>();
    return {
      floor: () => this.#floor,
      seq: () => seq,
      head: (name) => logs.get(name)?.head,
      run: (name) => logs.get(name)?.run,
      writeRun: (name, run) => void logs.set(name, { ...logs.get(name)!, run }),
      stepLogs: () => [...logs.keys().filter(isStepLog)],
      remove: (name) => void logs.delete(name),
      write: (name, head, added) => {
        const { head: before = head, bodies = new Map<number, string>(), run } =
          logs.get(name) ?? {};
        for (let n = before.first; n < head.first; n++) bodies.delete(n);
        const from = head.last - added.length + 1;
        added.forEach((body, at) => bodies.set(from + at, body));
        this.#logs.set(id, logs.set(name, { head, bodies, run }));
      },
      *bodies(name, from, to): Generator<string> {
        for (let n = from; n <= to; n++) yield logs.get(name)!.bodies.get(n)!;
      },
    };
  }

  list(id: string): readonly ListedLog[] {
    return [...this.#logs.get(id) ?? []]
      .filter(([name, { bodies }]) => bodies.size > 0 && !isStepLog(name))
      .sort(([a], [b]) => a < b ? -1 : 1).slice(0, PAGE_ENTRIES)
      .map(([name, { head: { first, last, lease } }]) => (
        { name, first, last, isPiped: lease !== null }
      ));
  }

  /** The actor was deleted. */
  empty(id: string): void {
    const logs = this.#logs.get(id);
    logs?.forEach(({ head, run }, name) => {
      if (isStepLog(name)) return void logs.delete(name);
      logs.set(name, {
        head: emptyHead(head.last),
        bodies: new Map(),
        run: run && { ...run, outcome: "deleted" },
      });
    });
  }

  /** The row of the actor was removed. */
  forget(id: string): void {
    for (const { head } of this.#logs.get(id)?.values() ?? []) {
      this.#floor = Math.max(this.#floor, head.last);
    }
    this.#logs.delete(id);
  }
}
