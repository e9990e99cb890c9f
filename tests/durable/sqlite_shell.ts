/**
 * Another program on the SQLite file of its argument. Each line of its input is SQL or `close`, and is answered with `done`.
 *
 * @module
 */
import { stdin } from "node:process";
import { createInterface } from "node:readline";
import { DatabaseSync } from "node:sqlite";

let database: DatabaseSync | undefined;
for await (const line of createInterface(stdin)) {
  database ??= new DatabaseSync(Deno.args[0]!);
  if (line === "close") {
    database.close();
    database = undefined;
  } else database.exec(`PRAGMA busy_timeout = 30000; ${line}`);
  console.log("done");
}
