/**
 * Opens stores at each address of its network namespace, through a relay to a PostgreSQL outside. Its arguments are the
 * Unix socket that leads there, and a JSON list of URLs with their variables. An object instead of a URL has the
 * options of the program's own pool. It prints one line for each.
 *
 * @module
 */
import { connect, createServer } from "node:net";
import process from "node:process";
import pg from "pg";
import { PostgresStore } from "rookery/durable";

const [socket, attempts] = process.argv.slice(2) as [string, string];
let sent = "";
const relay = createServer((client) => {
  const server = connect(socket);
  client.on("data", (bytes) => sent += bytes.toString("latin1"));
  client.on("error", () => server.destroy());
  server.on("error", () => client.destroy());
  client.pipe(server).pipe(client);
});
await new Promise<void>((resolve) => relay.listen(5432, "::", resolve));

for (const [url, variables = {}] of JSON.parse(attempts)) {
  Object.assign(process.env, variables);
  sent = "";
  const store = new PostgresStore(
    typeof url === "string" ? url : new pg.Pool(url),
  );
  const outcome = await store.open().then(() => "opened", (error) => error);
  await store[Symbol.asyncDispose]();
  // The first message of a login names the user, and precedes the password.
  console.log(`${sent.includes("user\0") ? "plain" : "hidden"} ${outcome}`);
  for (const name of Object.keys(variables)) delete process.env[name];
}
process.exit();
