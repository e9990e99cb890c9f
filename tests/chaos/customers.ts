/**
 * The load that each replica puts on the bank.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import type { DurableHandle, Node } from "rookery";
import type { AnyEventObject } from "xstate";
import { accountCount, tickMs } from "./bank.ts";
import type { Account, Call, Write } from "./log.ts";
import type { Random } from "./random.ts";

interface Options {
  readonly name: string;
  readonly store: string;
  /** Multiplies the number of `ask`s and `send`s. */
  readonly pace: number;
  /** How many calls of each kind may wait at once. */
  readonly openMax: number;
  readonly timeoutMs: number;
  readonly write: Write;
  readonly random: Random;
  readonly nowMs: () => number;
}

/** The accounts that every replica subscribes to. */
const watched = [0, 1, 2, 3];

export class Customers {
  readonly #node: Node;
  readonly #options: Options;
  readonly #visits = new Set<Promise<unknown>>();
  readonly #subscriptions: readonly { unsubscribe(): void }[];
  #isOpen = true;
  #lastNumber = 0;

  constructor(node: Node, options: Options) {
    this.#node = node;
    this.#options = options;
    const { write, pace } = options;
    this.#subscriptions = watched.map((account) =>
      this.#account(account).subscribe({
        next: ({ context: { ids } }) =>
          write({ type: "seen", account, count: ids.length, last: ids.at(-1) }),
        error: (error) =>
          write({ type: "subscription_ended", message: String(error) }),
      })
    );
    track(this.#schedule(), this.#visits);
    this.#every(400 / pace, (id, account) => this.#ask(id, account));
    this.#every(600 / pace, () => this.#sharedAsk());
    this.#every(900 / pace, (id, account) => this.#send(id, account));
    this.#every(600, (id, account) => this.#enqueue(id, account));
    this.#every(1_200, (id) => this.#job(id));
    this.#every(1_300, (id, account) => this.#transfer(id, account));
  }

  /** Begins nothing new, and resolves when all calls have ended. */
  async finish(): Promise<void> {
    this.#isOpen = false;
    await Promise.all(this.#visits);
  }

  /** Begins nothing new, and ends the subscriptions. */
  leave(): void {
    this.#isOpen = false;
    for (const subscription of this.#subscriptions) subscription.unsubscribe();
  }

  #schedule(): Promise<boolean> {
    const clock = this.#node.actor("clock", "0");
    const when = { cron: `*/${tickMs / 1_000} * * * * *` };
    const options = { timeoutMs: 3 * this.#options.timeoutMs };
    const make = () => clock.schedule("tick", when, { type: "tick" }, options);
    return this.#call({ kind: "schedule", id: "tick" }, make);
  }

  #ask(id: string, account: number): Promise<boolean> {
    const { timeoutMs } = this.#options;
    const make = () =>
      this.#account(account).ask({ type: "mark", id }, { timeoutMs });
    return this.#call({ kind: "ask", id, account }, make);
  }

  #sharedAsk(): Promise<boolean> {
    const { nowMs, pace, random, timeoutMs } = this.#options;
    // The number follows the time, so that the replicas choose the same ones.
    const number = Math.floor(nowMs() * pace / 700) - random.int(3);
    const id = `shared ${number}`, account = number % accountCount;
    const make = () =>
      this.#account(account).ask({ type: "mark", id }, { id, timeoutMs });
    return this.#call({ kind: "shared_ask", id, account }, make);
  }

  #send(id: string, account: number): Promise<boolean> {
    const make = () => this.#account(account).send({ type: "note", id });
    return this.#call({ kind: "send", id, account }, make);
  }

  #enqueue(id: string, account: number): Promise<boolean> {
    if (this.#options.store.startsWith("postgres:")) {
      const make = () => this.#enqueueInTransaction(id, account);
      return this.#call({ kind: "transaction", id, account }, make);
    }
    const make = () => this.#account(account).enqueue({ type: "note", id });
    return this.#call({ kind: "enqueue", id, account }, make);
  }

  #job(id: string): Promise<boolean> {
    const { timeoutMs } = this.#options;
    return this.#call({ kind: "job", id }, async () => {
      await this.#node.actor("job", id).create(undefined, { timeoutMs });
    });
  }

  async #transfer(id: string, account: number): Promise<void> {
    const { random, timeoutMs } = this.#options;
    const actor = this.#node.actor("transfer", id);
    const payee = random.int(accountCount), cents = 1 + random.int(99);
    const input = {
      id,
      cents,
      debit: this.#account(account).ref,
      credit: this.#account(payee).ref,
    };
    const isCreated = await this.#call({
      kind: "create",
      id,
      account,
      payee,
      cents,
    }, async () => (await actor.create(input, { timeoutMs })).existed);
    if (!isCreated) return;
    await this.#call(
      { kind: "list", id },
      async () =>
        (await this.#node.list("transfer", { where: { id } })).actors.length,
    );
    const isDone = await this.#call(
      { kind: "result", id },
      () => actor.result(),
    );
    if (isDone && cents % 2 === 1) {
      await this.#call(
        { kind: "delete", id },
        () => actor.delete({ timeoutMs }),
      );
    }
  }

  /** The table `committed` gets the id if and only if the account must get the event. */
  async #enqueueInTransaction(id: string, account: number): Promise<void> {
    const { store, random, timeoutMs } = this.#options;
    const transaction = new pg.Client({
      connectionString: store,
      query_timeout: timeoutMs,
      connectionTimeoutMillis: timeoutMs,
    });
    // The statement that the error interrupts rejects too, or the next one.
    transaction.on("error", () => {});
    try {
      await transaction.connect();
      await transaction.query("BEGIN");
      await transaction.query("INSERT INTO committed VALUES ($1)", [id]);
      await this.#account(account).enqueue(
        { type: "note", id },
        { transaction },
      );
      await sleep(random.int(300));
      await transaction.query(random.next() < 0.3 ? "ROLLBACK" : "COMMIT");
    } finally {
      // `end()` would wait for ever on a link that passes nothing.
      transaction.connection.stream.destroy();
    }
  }

  /** Logs the call and its outcome. Resolves to whether it succeeded. */
  async #call(call: Call, make: () => unknown): Promise<boolean> {
    const { write, nowMs } = this.#options, calledAtMs = nowMs();
    write({ type: "call", ...call });
    try {
      const value = await make();
      write({ type: "answer", ...call, calledAtMs, value });
      return true;
    } catch (error) {
      write({
        type: "failure",
        ...call,
        code: Object(error).code ?? "error",
        message: String(error),
      });
      return false;
    }
  }

  async #every(
    ms: number,
    visit: (id: string, account: number) => Promise<unknown>,
  ): Promise<void> {
    const { name, random, openMax } = this.#options;
    const open = new Set<Promise<unknown>>();
    while (this.#isOpen) {
      if (open.size < openMax) {
        const call = visit(
          `${name}.${++this.#lastNumber}`,
          random.int(accountCount),
        );
        for (const calls of [open, this.#visits]) track(call, calls);
      }
      await sleep(ms * (0.5 + random.next()));
    }
  }

  #account(
    number: number,
  ): DurableHandle<AnyEventObject, { context: Account }> {
    return this.#node.actor("account", `${number}`);
  }
}

function track(visit: Promise<unknown>, visits: Set<Promise<unknown>>): void {
  visits.add(visit);
  visit.then(() => visits.delete(visit));
}
