/**
 * Connects to PostgreSQL by a URL.
 *
 * @module
 */
import process from "node:process";

/** What a store uses of the `Pool` of the npm package `pg`. */
export interface PostgresPool {
  query(query: {
    readonly name?: string;
    readonly text: string;
    readonly values?: unknown[];
  }): Promise<{ readonly rows: readonly Readonly<Record<string, unknown>>[] }>;
  on(event: "error", listener: (error: Error) => void): unknown;
  removeListener(event: "error", listener: (error: Error) => void): unknown;
}

/** A pool that the caller must end. */
export interface OwnPool extends PostgresPool {
  end(): Promise<void>;
}

/** The part of `pg` that is used. It has no types of its own. */
interface Driver {
  readonly Pool: new (options: Readonly<Record<string, unknown>>) => OwnPool;
  readonly Client: new (options: never) => object;
}

/** Loads the driver, and creates a pool. It connects when it is used. */
export async function createPool(url: string): Promise<OwnPool> {
  // Bundlers accept a missing package only if the import handles its failure.
  const { default: driver }: { default: Driver } = await import("pg")
    .catch((cause: Error) => {
      throw new Error(
        `Cannot load the driver for PostgreSQL: ${cause.message}. Run "npm install pg", and keep it out of bundles (esbuild: --external:pg)`,
        { cause },
      );
    });
  return new driver.Pool({
    connectionString: url,
    Client: hasEnvironment() ? driver.Client : withoutEnvironment(driver),
    // A host that vanished must not block the actors for longer than their callers wait.
    connectionTimeoutMillis: 5000,
    query_timeout: 10_000,
    keepAlive: true,
  });
}

function hasEnvironment(): boolean {
  try {
    void process.env.PGPASSWORD;
    return true;
  } catch {
    return false; // Deno without --allow-env
  }
}

/** Creates clients that don't read variables such as PGPASSWORD, which would fail. */
function withoutEnvironment({ Client }: Driver): Driver["Client"] {
  return new Proxy(Client, {
    construct(target, options) {
      const environment = Object.getOwnPropertyDescriptor(process, "env")!;
      Object.defineProperty(process, "env", { configurable: true, value: {} });
      try {
        return Reflect.construct(target, options);
      } finally {
        Object.defineProperty(process, "env", environment);
      }
    },
  });
}
