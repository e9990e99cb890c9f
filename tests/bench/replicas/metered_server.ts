/**
 * A PostgreSQL server whose CPU time and statements are measured.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { CountingPool } from "../../durable/counting_pool.ts";
import { PostgresServer } from "../../support/postgres.ts";
import type { Row } from "../table.ts";

interface Usage {
  readonly cpuMs: number;
  readonly statements: number;
  readonly renewals: number;
}

export class MeteredServer implements AsyncDisposable {
  readonly pool: CountingPool;
  readonly #name: string;
  readonly #server: PostgresServer;
  #idle: Usage | undefined;

  private constructor(name: string, server: PostgresServer, url: string) {
    this.#name = name;
    this.#server = server;
    this.pool = new CountingPool(url);
  }

  static async start(name: string): Promise<MeteredServer> {
    const server = await PostgresServer.start();
    return new MeteredServer(name, server, await server.newDatabase());
  }

  /** Measures an idle second. Renewals of leases serve as the clock, since a busy process delays them as it does polls. */
  async idle(replicas: number): Promise<readonly Row[]> {
    await sleep(1_500);
    const before = await this.#usage();
    await sleep(3_000);
    const { cpuMs, statements, renewals } = this.#idle = await this.#usage(
      before,
    );
    const seconds = renewals / (2 * replicas);
    return this.#rows("an idle second", cpuMs / seconds, statements / seconds);
  }

  /** Call it after `idle`. The returned function gives the cost of one of `count` items, less that of idling meanwhile. */
  async begin(
    work: string,
    count: number,
  ): Promise<() => Promise<readonly Row[]>> {
    const before = await this.#usage(), idle = this.#idle!;
    return async () => {
      const used = await this.#usage(before);
      const each = (key: keyof Usage) =>
        (used[key] - idle[key] * used.renewals / idle.renewals) / count;
      return this.#rows(work, each("cpuMs"), each("statements"));
    };
  }

  async #usage(
    since: Usage = { cpuMs: 0, statements: 0, renewals: 0 },
  ): Promise<Usage> {
    // Processes that come and go would distort the difference.
    const { rows } = await this.pool.query({
      text:
        "SELECT pid FROM pg_stat_activity WHERE backend_type NOT LIKE '% worker'",
    });
    const ns = rows.map(({ pid }) =>
      parseInt(Deno.readTextFileSync(`/proc/${pid}/schedstat`))
    );
    return {
      cpuMs: ns.reduce((sum, one) => sum + one) / 1e6 - since.cpuMs,
      statements: this.pool.statements - since.statements,
      renewals: this.pool.renewals - since.renewals,
    };
  }

  /** Also prints the figures at once, so that a run that fails or is interrupted keeps what it has measured. */
  #rows(work: string, cpuMs: number, statements: number): readonly Row[] {
    const name = `${this.#name}, ${work}`;
    console.error(
      `${name}: ${cpuMs.toFixed(2)} CPU ms, ${
        statements.toFixed(2)
      } statements`,
    );
    return [
      { name, value: cpuMs, unit: "CPU ms" },
      { name, value: statements, unit: "statements" },
    ];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.pool[Symbol.asyncDispose]();
    await this.#server[Symbol.asyncDispose]();
  }
}
