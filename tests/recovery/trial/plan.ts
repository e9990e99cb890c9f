/**
 * What a seed decides: the trouble, the cluster, and the ways that events take through it.
 *
 * @module
 */
import { SeededRandom } from "../../../src/sim/mod.ts";
import { range } from "../sites.ts";

const troubles = [
  "link",
  "store",
  "service",
  "unhosted",
  "crashes",
  "blackout",
  "burst",
  "slow",
  "scripts",
] as const;
export type Trouble = typeof troubles[number];

const flows = [
  "chain",
  "circle",
  "fan",
  "family",
  "job",
  "steps",
  "saved",
  "savedCircle",
  "memory",
] as const;
export type Flow = typeof flows[number] | "note";

const extras = [
  "timer",
  "schedule",
  "singleton",
  "subscriber",
  "listener",
  "client",
] as const;
export type Extra = typeof extras[number];

/** An actor that an event visits, and how many copies of the event it gets. */
export type Hop = readonly [type: string, key: string, copies?: number];

export interface Plan {
  readonly trouble: Trouble;
  /** In a long trouble, all dates jump by five minutes in each round, which is cheaper than waiting. */
  readonly isLong: boolean;
  /** The number of replicas on each store. Site 0 has the trouble, and the work. */
  readonly replicas: readonly number[];
  /** Whether the nodes know only one seed, which is gone before the trouble. */
  readonly losesSeed: boolean;
  /** Whether every other replica is replaced after the trouble. */
  readonly isDeployed: boolean;
  /** How long processes live that crash or are scripts, and how often. */
  readonly lifeMs: number;
  readonly lives: number;
  readonly ringLength: number;
  readonly flows: readonly Flow[];
  readonly flooded: readonly Flow[];
  readonly floodSize: number;
  /** Large events fill an outbox at less cost than many. */
  readonly padLength: number;
  readonly extras: readonly Extra[];
}

export function planOf(seed: number): Plan {
  const random = new SeededRandom(`plan ${seed}`);
  const pick = <const Items extends readonly unknown[]>(
    ...items: Items
  ): Items[number] => items[Math.floor(random.next() * items.length)];
  const mostly = (): boolean => pick(true, true, false);

  const trouble = troubles[seed % troubles.length]!;
  const sites = ["link", "slow"].includes(trouble) ? pick(2, 3) : pick(1, 2, 3);
  const keepsProcesses = !["unhosted", "crashes", "blackout", "scripts"]
    .includes(trouble);
  const cluster = keepsProcesses ? pick("plain", "seed", "deployed") : "plain";
  const [lifeMs, lives] = trouble === "scripts"
    ? pick([300, 12], [3_000, 12])
    : pick([10_000, 16], [30_000, 8], [30_000, 26], [60_000, 16]);
  const main = trouble === "service"
    ? pick("job", "steps")
    : pick("chain", "circle", "circle", "fan", "family", "savedCircle");
  const chosen = flows.filter((flow) => flow === main || mostly());
  const isMany = main === "chain" && pick(true, false);
  const [floodSize, padLength] = isMany
    ? [1_100, 0]
    : pick([12, 120_000], [7, 240_000]);
  return {
    trouble,
    isLong: pick(true, false),
    replicas: range(sites).map((site) =>
      site === 0 ? pick(1, 1, 2, 3) : pick(1, 1, 2)
    ),
    losesSeed: cluster === "seed",
    isDeployed: cluster === "deployed",
    lifeMs,
    lives,
    ringLength: pick(2, 3, 3, 4),
    flows: [...chosen, "note"],
    flooded: [...new Set([main, isMany ? main : pick(...chosen)])],
    floodSize,
    padLength,
    // In 0.7.0, a timer that finds no room parks its actor.
    extras: extras.filter((extra) =>
      mostly() && !(extra === "timer" && cluster === "deployed")
    ),
  };
}

/** The actors that the nth event of a flow visits. The last one counts it. Each type ends in the number of its site. */
export function routeOf(
  { replicas, ringLength }: Plan,
  flow: Flow,
  n: number,
): readonly Hop[] {
  const at = (
    site: number,
    type: string,
    key: string,
    copies = 1,
  ): Hop => [`${type}${site % replicas.length}`, key, copies];
  const ring = range(ringLength + 1).map((hop) => (n + hop) % ringLength)
    .map((place) => at(place, "relay", `ring${place}`));
  const tail = at(0, "relay", "tail");
  const pair = [at(0, "relay", "pair"), at(1, "saved", "pair")];
  const routes: Record<Flow, readonly Hop[]> = {
    chain: [
      at(2, "relay", "head"),
      at(1, "relay", "middle"),
      tail,
      at(1, "sink", flow),
    ],
    note: [tail, at(1, "sink", flow)],
    circle: [...ring, at(0, "sink", flow)],
    fan: [
      at(2, "relay", `device${n % 4}`),
      at(1, "relay", "hub"),
      at(0, "relay", "leaf", 3),
      at(1, "sink", flow),
    ],
    family: [
      at(1, "parent", "1"),
      ["child", ""],
      ["parent", "", 2],
      at(0, "sink", flow),
    ],
    job: [at(0, "job", `${n}`), at(1, "sink", flow)],
    steps: [at(0, "steps", `${n}`), at(1, "sink", flow)],
    saved: [at(1, "saved", "1"), at(0, "relay", flow), at(0, "sink", flow)],
    savedCircle: [...pair, ...pair, at(0, "sink", flow)],
    memory: [at(1, "relay", flow), at(0, "memory", "1")],
  };
  return routes[flow];
}
