/**
 * On PostgreSQL, a decision counts only together with its row in a table of the application.
 *
 * @module
 */
import process from "node:process";
import pg from "pg";
import { node } from "./node.ts";

const url = process.env.DATABASE_URL;
const pool = url ? new pg.Pool({ connectionString: url }) : undefined;
await pool?.on("error", console.error).query(`SELECT pg_advisory_xact_lock(1);
  CREATE TABLE IF NOT EXISTS decision (expense text, type text)`);

export async function decide(key: string, type: "approve" | "reject") {
  if (!pool) return await node.actor("expense", key).enqueue({ type });
  const transaction = await pool.connect();
  try {
    await transaction.query("BEGIN");
    await node.actor("expense", key).enqueue({ type }, { transaction });
    await transaction.query("INSERT INTO decision VALUES ($1,$2)", [key, type]);
    await transaction.query("COMMIT");
    transaction.release();
  } catch (error) {
    transaction.release(true); // closes the connection, which rolls back
    throw error;
  }
}
