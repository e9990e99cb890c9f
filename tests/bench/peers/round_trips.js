// Counts the round trips to PostgreSQL for one caller, through a proxy.
import { fork } from "node:child_process";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import process from "node:process";
import { quantile } from "./shared.js";

const SAMPLES = 51;

const { ONLY, WORKS } = process.env;
const systems = ["plain", "rookery:postgres", "dbos"]
  .filter((id) => !ONLY || ONLY.split(",").includes(id));

// A round trip begins whenever a client writes after the server has answered.
let roundTrips = 0;
const proxy = createServer({ noDelay: true }, (client) => {
  const server = connect({ host: "127.0.0.1", port: 5432, noDelay: true });
  let isAnswered = true;
  server.on("data", () => isAnswered = true);
  client.on("data", () => {
    if (isAnswered) roundTrips++;
    isAnswered = false;
  });
  client.on("error", () => server.destroy());
  server.on("error", () => client.destroy());
  client.pipe(server).pipe(client);
}).listen(0, "127.0.0.1");
await once(proxy, "listening");

async function count(child, work) {
  const counts = [];
  for (let n = 0; n < SAMPLES; n++) {
    const before = roundTrips;
    child.send({ work, isSingle: true });
    await once(child, "message");
    counts.push(roundTrips - before);
  }
  // Polls and renewals of leases add to some samples, and to most on a busy machine.
  return quantile(counts, 0.1);
}

console.log("| work | system | round trips |\n| --- | --- | --: |");
for (const id of systems) {
  const env = { ...process.env, PROXY_PORT: proxy.address().port };
  const child = fork("runner.js", id.split(":"), { env });
  child.on("exit", () => {
    if (!child.killed) throw new Error(`${id} failed`);
  });
  const [works] = await once(child, "message");
  for (const work of works) {
    if (WORKS && !WORKS.split(",").includes(work)) continue;
    console.log(`| ${work} | ${id} | ${await count(child, work)} |`);
  }
  child.kill("SIGKILL");
  await once(child, "exit");
}
console.log();
proxy.close();
