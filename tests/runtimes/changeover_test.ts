/**
 * A cluster changes from Deno to Node, one node at a time, while all nodes publish events and call durable actors.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { needs } from "../support/needs.ts";
import {
  type RunningProcess,
  segment,
  type SegmentHost,
} from "../support/netns.ts";
import { PostgresServer } from "../support/postgres.ts";
import { inFullRun, isFullRun } from "../support/sim_scenario.ts";
import type { Line, Options } from "./changeover_program.ts";
import { nodeAsDeno } from "./on_node/install.ts";

const program = fileURLToPath(
  new URL("changeover_program.ts", import.meta.url),
);

for (const kind of ["SQLite", "PostgreSQL"]) {
  Deno.test({
    // In the gate, cluster_test.ts mixes the runtimes, and replaces a node.
    ...inFullRun(
      `a cluster on ${kind} changes from Deno to Node without a failed call or a lost event`,
    ),
    ignore: !isFullRun || needs("ip", "node26", "postgres"),
  }, async () => {
    await using stack = new AsyncDisposableStack();
    const folder = await Deno.makeTempDir();
    stack.defer(() => Deno.remove(folder, { recursive: true }));
    const server = kind === "PostgreSQL" &&
      stack.use(await PostgresServer.start());
    const store = server
      ? await server.newSchema(server.folder)
      : `${folder}/counters.db`;
    const { hosts } = stack.use(await segment(3));
    const start = (slot: number, runtime: Runtime) => {
      const settings = settingsOf(hosts, slot, store);
      return stack.use(
        new Member(hosts[slot]!, runtime, {
          name: `${runtime}${slot}`,
          settings,
        }),
      );
    };

    const running = hosts.map((_, slot) => start(slot, "deno"));
    const all = [...running];
    await untilTraffic(running);
    for (const slot of hosts.keys()) {
      await retire(running, slot);
      running[slot] = start(slot, "node");
      all.push(running[slot]);
      await untilTraffic(running);
    }
    await Promise.all(running.map((member) => member.stop()));

    for (const member of all) {
      assert.equal(
        member.lines("started")[0]!.isDeno,
        member.runtime === "deno",
      );
      // Once it has met a publisher, it gets each event once and in order.
      for (const { name } of all) {
        const numbers = member.heard(name);
        assert.deepEqual(
          numbers,
          numbers.map((_, at) => numbers[0]! + at),
          `${member.name} heard ${name}`,
        );
      }
    }
    // Each call has counted once, and no counter has gone back.
    const added = all.flatMap((member) => member.lines("added"));
    for (const [key, lines] of Map.groupBy(added, ({ key }) => key)) {
      const counts = lines.map(({ count }) => count).sort((one, other) =>
        one - other
      );
      assert.deepEqual(counts, counts.map((_, at) => at + 1), `counter ${key}`);
    }
  });
}

/** Stops a member, and checks that the others get its events up to the last. */
async function retire(running: readonly Member[], slot: number): Promise<void> {
  const leaving = running[slot]!, published = await leaving.stop();
  for (const other of running.filter((member) => member !== leaving)) {
    await other.until(() => other.heard(leaving.name).at(-1) === published);
  }
}

/** Waits until each member has made further calls, and has heard further events of all. */
async function untilTraffic(members: readonly Member[]): Promise<void> {
  for (const member of members) {
    await member.until(() => member.lines("started").length > 0);
  }
  await Promise.all(members.map((member) => {
    const counts = () =>
      [member.lines("added"), ...members.map(({ name }) => member.heard(name))]
        .map(({ length }) => length);
    const before = counts();
    return member.until(() =>
      counts().every((count, at) => count >= before[at]! + 5)
    );
  }));
}

type Runtime = "deno" | "node";

/** They are the same on both runtimes. */
function settingsOf(
  hosts: readonly SegmentHost[],
  slot: number,
  store: string,
): Options["settings"] {
  const nodes = hosts.map(({ address }) => `app@${address}`);
  return {
    name: nodes[slot]!,
    topologies: {},
    distribution: {
      cookie: "the cookie of this test",
      connect: nodes.toSpliced(slot, 1),
    },
    overlays: { town: { symmetric_key: "32 random characters, not a word" } },
    durable: { store },
  };
}

class Member implements AsyncDisposable {
  readonly runtime: Runtime;
  readonly name: string;
  readonly #process: RunningProcess;
  readonly #lines: Line[] = [];

  constructor(host: SegmentHost, runtime: Runtime, options: Options) {
    this.runtime = runtime;
    this.name = options.name;
    const executable = runtime === "deno" ? Deno.execPath() : nodeAsDeno();
    this.#process = host.spawn(
      [executable, "run", "-A", program, JSON.stringify(options)],
      { input: true },
    );
  }

  lines<Type extends Line["type"]>(
    type: Type,
  ): Extract<Line, { type: Type }>[] {
    const unread = this.#process.lines.slice(this.#lines.length);
    this.#lines.push(...unread.map((line) => JSON.parse(line)));
    return this.#lines.filter((line): line is Extract<Line, { type: Type }> =>
      line.type === type
    );
  }

  /** The numbers of the events that it has got from a process. */
  heard(name: string): readonly number[] {
    return this.lines("heard").filter(({ from }) => from === name).map((
      { n },
    ) => n);
  }

  /** Rejects with the output if the process ends first, as it does after a failed call. */
  async until(isDone: () => boolean): Promise<void> {
    if (!isDone()) await this.#process.waitFor(isDone);
  }

  /** Resolves to the number of events that it has published. */
  async stop(): Promise<number> {
    await this.#process.writeLine("stop");
    await this.until(() => this.lines("stopped").length > 0);
    assert.equal((await this.#process.status).code, 0);
    return this.lines("stopped")[0]!.published;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#process[Symbol.asyncDispose]();
  }
}
