import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
// Downloads what the program imports: where it runs there is no network.
import "./durable_replica.ts";
import { bundled } from "../support/bundled.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { type Host, loneHost, type RunningProcess } from "../support/netns.ts";
import {
  type Pooler,
  PostgresServer,
  sql,
  withPort,
} from "../support/postgres.ts";
import { someOf } from "../support/sim_scenario.ts";

const ignore = needs("ip", "postgres", "pgbouncer");

/** `deno task soak` runs the full form. */
const isSoak = Deno.env.get("ROOKERY_ROLLING") === "full";

const [replacements, jobs, jobMsMax] = isSoak
  ? [20, 10_000, 3_000]
  : [2, 150, 1_000];

let server: PostgresServer, pooler: Pooler;
Deno.test.beforeAll(async () => {
  if (ignore) return;
  server = await PostgresServer.start();
  pooler = await server.pooler();
});
Deno.test.afterAll(async () => {
  await pooler?.[Symbol.asyncDispose]();
  await server?.[Symbol.asyncDispose]();
});

const modes = ["connected", "unconnected"];

for (const mode of isSoak ? modes : someOf("replicas", modes)) {
  Deno.test(`${mode} replicas behind PgBouncer`, { ignore }, async (t) => {
    await using host = await loneHost();
    const url = await server.newDatabase();
    const replicas = new Replicas(host, url, mode);
    const { serving } = replicas;
    serving.push(...await Promise.all([1, 2, 3].map(() => replicas.start())));

    await t.step(
      `${replacements} replacements repeat none of ${jobs} jobs, and fail no ask`,
      async () => {
        const each = jobs / replacements;
        for (let round = 0; round < replacements; round++) {
          const next = await replicas.start();
          let old: RunningProcess | undefined;
          for (let at = 0; at < each; at++) {
            const key = round * each + at;
            await replicas.ask(`go ${key} ${1 + key * 7_919 % jobMsMax}`);
            await replicas.ask(`note ${Math.max(0, key - 10)}`);
            if (at === Math.floor(each / 4)) {
              serving.push(next);
              old = serving.shift();
              await old!.writeLine("stop");
            }
            await sleep(8);
            if (at % 10 === 9) await replicas.keepingUp();
          }
          assert.equal((await old!.status).code, 0);
        }
        await replicas.finished(jobs);
        assert.equal(replicas.printed("run").length, jobs);
        assert.deepEqual(replicas.printed("aborted"), []);
      },
    );

    const [stalled, killed, last] = serving as [
      RunningProcess,
      RunningProcess,
      RunningProcess,
    ];
    const held = 90;
    const runsOf = (...given: RunningProcess[]): string[] =>
      printed("run", given).filter((id) => id.startsWith("0 ms")).sort();
    const expected: string[] = [];
    /** Asks each job, so that its node has dealt with all that happened before. */
    async function expectRuns(): Promise<void> {
      await until(() =>
        assert.ok(runsOf(stalled, killed, last).length >= expected.length)
      );
      for (let at = 0; at < held; at++) await replicas.ask(`note held${at}`);
      await replicas.answered();
      assert.deepEqual(runsOf(stalled, killed, last), expected.sort());
    }

    await t.step("a stall shorter than the lease repeats nothing", async () => {
      await replicas.connected();
      for (let at = 0; at < held; at++) await replicas.ask(`go held${at} 0`);
      await until(() => assert.equal(runsOf(...serving).length, held));
      for (const one of serving) assert.notDeepEqual(runsOf(one), []);
      expected.push(...runsOf(...serving));
      stalled.kill("SIGSTOP");
      await Promise.all([
        expectRuns(),
        sleep(3_000).then(() => stalled.kill("SIGCONT")),
      ]);
      assert.deepEqual(replicas.printed("lease_revoked"), []);
    });

    await t.step(
      "a longer one repeats the jobs of that process, which then aborts them",
      async () => {
        const lost = runsOf(stalled);
        expected.push(...lost);
        serving.shift()!.kill("SIGSTOP");
        await expectRuns();
        stalled.kill("SIGCONT");
        await stalled.waitFor(/^lease_lost/);
        serving.push(stalled);
        await expectRuns();
        assert.deepEqual(replicas.printed("aborted").sort(), lost);
      },
    );

    await t.step("kill -9 repeats only the jobs of that process", async () => {
      expected.push(...runsOf(killed));
      serving.shift()!.kill("SIGKILL");
      await expectRuns();
      for (const one of serving) await one.writeLine("finish");
      await replicas.finished(jobs + held);
      assert.deepEqual(runsOf(stalled, killed, last), expected);
    });
  });
}

/** Processes behind a load balancer. */
class Replicas {
  /** Those that get requests. */
  readonly serving: RunningProcess[] = [];
  readonly #all: RunningProcess[] = [];
  readonly #asked: string[] = [];
  readonly #host: Host;
  readonly #url: string;
  readonly #mode: string;

  constructor(host: Host, url: string, mode: string) {
    this.#host = host;
    this.#url = url;
    this.#mode = mode;
  }

  async start(): Promise<RunningProcess> {
    const replica = this.#host.spawn([
      ...[
        Deno.execPath(),
        "run",
        "--allow-net",
        "--allow-read",
        "--allow-write",
      ],
      bundled("tests/hostile/durable_replica.ts"),
      `${withPort(this.#url, pooler.port)}?host=${server.folder}`,
      this.#mode,
    ], { input: true });
    this.#all.push(replica);
    await replica.waitFor(/^hosting/);
    return replica;
  }

  async connected(): Promise<void> {
    if (this.#mode !== "connected") return;
    for (const replica of this.serving) {
      await replica.writeLine(`peers ${this.serving.length - 1}`);
      await replica.waitFor(/^peers$/);
    }
  }

  ask(command: string): Promise<void> {
    const turn = this.#asked.push(command) % this.serving.length;
    return this.serving[turn]!.writeLine(command);
  }

  printed(word: string): string[] {
    return printed(word, this.#all);
  }

  /** On a busy machine, a fixed rate of requests would be an overload. */
  keepingUp(): Promise<void> {
    return until(() => assert.ok(this.#unanswered() <= 40));
  }

  #unanswered(): number {
    let count = this.#asked.length;
    for (const { lines } of this.#all) {
      for (const line of lines) if (/^(answered|failed) /.test(line)) count--;
    }
    return count;
  }

  async answered(): Promise<void> {
    await until(() => assert.equal(this.#unanswered(), 0));
    assert.deepEqual(this.printed("failed"), []);
  }

  /** Waits until so many jobs have finished, and checks that each note counted once. */
  async finished(count: number): Promise<void> {
    await this.answered();
    const notes = this.#asked.filter((line) => line.startsWith("note")).length;
    await eventually(async () =>
      assert.deepEqual(
        await sql(
          this.#url,
          `SELECT count(*)::int, sum(substring(state FROM '"notes":(\\d+)')::int)::int
        FROM durable_actor WHERE value = 'finished'`,
        ),
        [[count, notes]],
      )
    );
  }
}

/** What follows `word` in the lines that start with it. */
function printed(word: string, processes: readonly RunningProcess[]): string[] {
  return processes.flatMap(({ lines }) => lines)
    .filter((line) => line.startsWith(`${word} `))
    .map((line) => line.slice(word.length + 1));
}

function until(check: () => void): Promise<void> {
  return eventually(() => Promise.resolve(check()));
}
