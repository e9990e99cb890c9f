/**
 * The main troubles of the trial on two real processes, one with PostgreSQL and one with SQLite.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { freePort } from "../support/free_port.ts";
import { needs } from "../support/needs.ts";
import { RunningProcess } from "../support/netns_process.ts";
import { PostgresServer } from "../support/postgres.ts";
import { inFullRun } from "../support/sim_scenario.ts";
import { range, secret } from "./sites.ts";
import { type Flow, type Hop, planOf, routeOf } from "./trial/plan.ts";

const program = fileURLToPath(new URL("site_process.ts", import.meta.url));
const plan = { ...planOf(1), replicas: [1, 1], ringLength: 2 };
const flows = ["chain", "circle", "family", "steps"] as const;

/** Longer than a lease, and than the time limit of a call. */
const troubleMs = 20_000;

class Deployment implements AsyncDisposable {
  readonly processes: RunningProcess[] = [];
  readonly #stores: readonly string[];
  readonly #epmdPort = freePort();
  readonly #expected = new Map<Flow, string[]>(flows.map((flow) => [flow, []]));

  constructor(stores: readonly string[]) {
    this.#stores = stores;
  }

  async start(site: number): Promise<void> {
    const connect = [`site${1 - site}@127.0.0.1`];
    const settings = {
      name: `site${site}@127.0.0.1`,
      topologies: {},
      distribution: { cookie: secret, epmd_port: this.#epmdPort, connect },
      durable: { store: this.#stores[site] },
    };
    const command = [
      Deno.execPath(),
      "run",
      "-A",
      program,
      JSON.stringify({ site, settings }),
    ];
    this.processes[site] = new RunningProcess(command, { input: true });
    await this.processes[site].waitFor(/ready/);
  }

  async kill(site: number): Promise<void> {
    this.processes[site]!.kill("SIGKILL");
    await this.processes[site]![Symbol.asyncDispose]();
  }

  /** Overfills the outboxes of the flows that begin at these sites. */
  async flood(...sites: readonly number[]): Promise<void> {
    for (const flow of flows) {
      for (const n of range(flow === "circle" ? 20 : 7)) {
        const [first, ...route] = routeOf(plan, flow, n);
        if (!sites.includes(siteOf(first!))) continue;
        const id = crypto.randomUUID(),
          event = { type: "hop", id, route, pad: "x".repeat(240_000) };
        await this.#call(flow === "steps" ? [first![0], id] : first!, event);
        this.#expected.get(flow)!.push(...flow === "family" ? [id, id] : [id]);
      }
    }
  }

  /** Waits until each acknowledged event has taken effect once. */
  async check(): Promise<void> {
    const untilMs = performance.now() + 180_000;
    for (const [flow, expected] of this.#expected) {
      while (true) {
        try {
          const ids = await this.#call(routeOf(plan, flow, 0).at(-1)!);
          assert.deepEqual(ids.toSorted(), expected.toSorted());
          break;
        } catch (error) {
          if (performance.now() > untilMs) throw error;
          await sleep(500);
        }
      }
    }
  }

  async #call(hop: Hop, event?: object): Promise<readonly string[]> {
    const [type, key] = hop, process = this.processes[siteOf(hop)]!;
    await process.writeLine(JSON.stringify({ type, key, event }));
    const { error, ids = [] } = JSON.parse(await process.waitFor(/^\{/));
    assert.ifError(error);
    return ids;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const process of this.processes) await process[Symbol.asyncDispose]();
  }
}

function siteOf([type]: Hop): number {
  return Number(type.at(-1));
}

const options = inFullRun("real processes recover from each trouble");

Deno.test(
  { ...options, ignore: options.ignore || needs("postgres") },
  async (test) => {
    await using stack = new AsyncDisposableStack();
    const folder = Deno.makeTempDirSync();
    stack.defer(() => Deno.remove(folder, { recursive: true }));
    const server = stack.use(await PostgresServer.start());
    const all = stack.use(
      new Deployment([await server.newSchema(), `${folder}/site.db`]),
    );
    const troubles: Record<string, () => Promise<void>> = {
      async "each site fills up while the other is away"() {
        await all.start(0);
        await all.flood(0);
        await all.kill(0);
        await all.start(1);
        await all.flood(1);
        await all.start(0);
      },
      "a burst": () => all.flood(0, 1),
      async "a site doesn't answer"() {
        all.processes[1]!.kill("SIGSTOP");
        await all.flood(0);
        await sleep(troubleMs);
        all.processes[1]!.kill("SIGCONT");
      },
      async "PostgreSQL is down"() {
        await all.flood(0);
        await server.stop();
        await all.flood(1);
        await sleep(troubleMs);
        await server.resume();
      },
      async "both sites crash three times"() {
        await all.flood(0, 1);
        for (const _ of range(3)) {
          for (const site of [0, 1]) await all.kill(site);
          for (const site of [0, 1]) await all.start(site);
          await sleep(1_000);
        }
      },
    };
    for (const [name, trouble] of Object.entries(troubles)) {
      await test.step(name, async () => {
        await trouble();
        await all.check();
      });
    }
  },
);
