/** Queues 20 jobs for the workers, and prints the results: `deno run --allow-net --allow-read --allow-write giver.ts` */
import { startWith } from "./job.ts";

const node = await startWith(0); // runs no jobs itself

const jobs = Array.from(
  { length: 20 },
  () => node.actor("job", crypto.randomUUID()),
);
for (const [n, job] of jobs.entries()) await job.create(n);
// If a worker dies during a job, another one does it again.
for (const [n, job] of jobs.entries()) {
  console.log(`${n} × ${n} = ${await job.result({ timeoutMs: Infinity })}`);
}
await node.stop();
