/**
 * A store in memory that can lose its latest writes, as a database does in a restore or a promotion.
 *
 * @module
 */
import { MemoryStore } from "../../src/durable/store/memory/memory_store.ts";
import type { LifeListener } from "../../src/durable/store/rewinds.ts";
import type { Append, DurableStore } from "../../src/ports/store.ts";
import {
  hidingWriters,
  intercepted,
  type Interceptor,
} from "../support/store_link.ts";

type Methods = Record<string | symbol, (...given: unknown[]) => unknown>;

interface Write {
  readonly method: string;
  readonly given: unknown[];
  accepted?: readonly Append[];
  isLost?: true;
  writer?: object;
}

const writing =
  /^(append|writeLogs|writeLedger|addLetter|forget|postpone\w+|(take|renew|end)Lease)$/;

export class Rewound extends Error {}

export class RewindingStore {
  present = new MemoryStore();
  /** How often it has gone back, by any number of writes. */
  life = 0;
  readonly #writes: Write[] = [];

  get writes(): number {
    return this.#writes.length;
  }

  /** The appends that it has now, in their order. */
  get accepted(): readonly Append[] {
    return this.#writes.flatMap(({ accepted = [] }) => accepted);
  }

  /** How many of the latest writes come from one connection. */
  get writesOfLatest(): number {
    const { writer } = this.#writes.at(-1) ?? {};
    return this.writes - 1 -
      this.#writes.findLastIndex((write) => write.writer !== writer);
  }

  goBack(writes: number): void {
    const kept = Math.max(0, this.writes - writes);
    for (const write of this.#writes.splice(kept)) write.isLost = true;
    this.life++;
    this.present = new MemoryStore();
    for (const { method, given } of this.#writes) this.#call(method, given);
  }

  /** A store that knows nothing of the past, like an SQLite file that is restored in place. */
  unaware(): DurableStore {
    return this.#link({}, (method, given) => this.#write(method, given)[1]);
  }

  /** One process's store, which follows the rules of `rewinds.ts` as `PostgresStore` does. */
  connection(): DurableStore {
    const listeners: LifeListener[] = [];
    let life = this.life, latest: Write | undefined;
    const watchLives = (listener: LifeListener) => {
      listeners.push(listener);
      return Promise.resolve(listener(life, false, `${life}`));
    };
    return this.#link({ watchLives }, async (method, given) => {
      if (life !== this.life) {
        const isRewound = latest?.isLost === true;
        [life, latest] = [this.life, undefined];
        for (const listener of listeners) listener(life, isRewound, `${life}`);
        if (isRewound) throw new Rewound("The database has gone back in time");
      }
      const batch = method === "append" ? given[0] as Append[] : undefined;
      const current = batch?.filter(({ commit }) =>
        (commit?.life ?? life) === life
      );
      const [write, result] = this.#write(method, current ? [current] : given);
      latest = Object.assign(write, { writer: listeners });
      await result;
      return batch?.map((each) => write.accepted!.includes(each)) ?? result;
    });
  }

  #link(
    added: object,
    write: (method: string, given: unknown[]) => Promise<unknown>,
  ): DurableStore {
    // `goBack` replaces `present`, so each call looks it up again.
    const around: Interceptor = (_call, method, given) =>
      writing.test(String(method))
        ? write(String(method), given)
        : this.#call(method, given);
    return hidingWriters(intercepted(this.present, around, added));
  }

  #write(method: string, given: unknown[]): [Write, Promise<unknown>] {
    const write: Write = { method, given };
    this.#writes.push(write);
    const result = this.#call(method, given).then((result) => {
      if (method === "append") {
        write.accepted = (given[0] as Append[]).filter((_, at) =>
          (result as boolean[])[at]
        );
      }
      return result;
    });
    return [write, result];
  }

  #call(method: string | symbol, given: unknown[]): Promise<unknown> {
    const methods = this.present as unknown as Methods;
    return methods[method]!(...given) as Promise<unknown>;
  }
}
