// What the programs of this benchmark share.
import { setTimeout as sleep } from "node:timers/promises";
import process from "node:process";
import pg from "pg";

export const KEYS = 1000;

/** The steps of the workflow. The result depends on their order. */
export const steps = [(n) => n + 1, (n) => n * 3, (n) => n - 7];
export const runStep = (index, value) => Promise.resolve(steps[index](value));

/** Round trips are counted through a proxy, in databases of their own. */
export function urlOf(database) {
  const { PROXY_PORT } = process.env;
  return PROXY_PORT
    ? `postgres://postgres@127.0.0.1:${PROXY_PORT}/${database}_counted`
    : `postgres://postgres@127.0.0.1/${database}`;
}

/** Counters in a table, with a pool of the default size. */
export async function sqlCounters(database) {
  const pool = new pg.Pool({
    connectionString: urlOf(database),
    idleTimeoutMillis: 0,
  });
  await pool.query(
    `CREATE TABLE counter (id text PRIMARY KEY, n int) WITH (fillfactor = 70);
    INSERT INTO counter SELECT 'k' || i, 0 FROM generate_series(0, ${
      KEYS - 1
    }) i`,
  );
  const text = "UPDATE counter SET n = n + 1 WHERE id = $1 RETURNING n";
  return {
    pool,
    add: async (key) =>
      (await pool.query({ name: "add", text, values: [key] })).rows[0].n,
  };
}

/** Tries until a server is up. */
export async function whenUp(attempt) {
  for (let left = 200;; left--) {
    try {
      return await attempt();
    } catch (error) {
      if (left === 0) throw error;
      await sleep(250);
    }
  }
}

export const quantile = (values, q) =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length * q)];
export const text = (value) =>
  Number(value.toPrecision(3)).toLocaleString("en");
