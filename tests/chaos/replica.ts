/**
 * A process of the bank. Its argument is a `ReplicaOptions` as JSON.
 *
 * It prints `ready`. A line of input ends its load, and it answers `calm` when its
 * last call has ended. On SIGTERM it stops its node, and prints `stopped`. It exits when its input ends, so that it never outlives the test.
 *
 * @module
 */
import process from "node:process";
import { type NodeSettings, startNode } from "rookery";
import { accountCount, hostBank } from "./bank.ts";
import { Customers } from "./customers.ts";
import { logWriter } from "./log.ts";
import { Random } from "./random.ts";

export interface ReplicaOptions {
  /** Differs for each process. */
  readonly name: string;
  readonly folder: string;
  readonly store: string;
  readonly settings: NodeSettings;
  readonly seed: number;
  readonly pace: number;
  readonly openMax: number;
  readonly skewMs: number;
  readonly hasLimits: boolean;
  /** Also how long a stop waits for work. Calls wait twice as long. */
  readonly leaseMs: number;
  /** Logs the state of the bank, and ends. */
  readonly isAuditor: boolean;
}

const options: ReplicaOptions = JSON.parse(process.argv[2]!);
const { name, folder, store, skewMs, leaseMs } = options;
const nowMs = (): number => Date.now() - skewMs;
const write = logWriter(folder, name, nowMs);
const random = new Random(options.seed);

process.stdin.on("end", () => process.exit(2)).resume();

const node = await startNode(
  {
    ...options.settings,
    topologies: {},
    warnings: false,
    wait_for_network: true,
    drain_ms: leaseMs,
    durable: { store, lease_ms: leaseMs },
  },
  undefined,
  (event) => write({ type: "event", event }),
);
hostBank(node, { ...options, write, random });

if (options.isAuditor) await audit();
else serve();

function serve(): void {
  const customers = new Customers(node, {
    ...options,
    timeoutMs: 2 * leaseMs,
    write,
    random,
    nowMs,
  });
  process.stdin.on(
    "data",
    () => customers.finish().then(() => console.log("calm")),
  );
  process.on("SIGTERM", () => {
    customers.leave();
    stop();
  });

  let beatMs = performance.now();
  setInterval(() => {
    const ms = performance.now() - beatMs - 100;
    beatMs = performance.now();
    if (ms > 150) write({ type: "stall", ms });
  }, 100);
  console.log("ready");
}

async function audit(): Promise<void> {
  const contextOf = async (type: string, key: number) =>
    (await node.actor(type, `${key}`).snapshot({ timeoutMs: 60_000 })).context;
  const accounts = await Promise.all(
    Array.from({ length: accountCount }, (_, key) => contextOf("account", key)),
  );
  const transfers: string[] = [];
  let after: string | undefined;
  do {
    const page = await node.list("transfer", { after });
    transfers.push(...page.actors.map(({ key }) => key));
    after = page.next;
  } while (after);
  write({
    type: "audit",
    accounts,
    ticks: (await contextOf("clock", 0)).ticks,
    transfers,
  });
  await stop();
}

async function stop(): Promise<void> {
  await node.stop();
  console.log("stopped");
  process.exit(0);
}
