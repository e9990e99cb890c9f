/**
 * A simulated cluster in which things go wrong, and what its nodes say about that.
 *
 * @module
 */
import {
  type AnyActorLogic,
  type AnyStateMachine,
  assign,
  createMachine,
  setup,
} from "xstate";
import { defineOverlay } from "../../mod.ts";
import { type DurableStore, MemoryStore } from "rookery/durable";
import { type RunningNode, runNode } from "../../src/node.ts";
import type { NodeSettings as Settings } from "../../src/protocol/settings/node.ts";
import { simulation } from "../../src/sim/mod.ts";
import { HttpPorts } from "../support/http_ports.ts";
import type { Finding } from "../../src/problems/finding.ts";
import { intercepted } from "../support/store_link.ts";

export const A = "10.0.0.1", B = "10.0.0.2", C = "10.0.0.3";

/** Nothing with `HUSH` may appear in a problem. */
export const cookie = "HUSH: a long random cookie",
  symmetric_key = "HUSH: 32 random characters here.",
  card = "HUSH-4111";

export const bus = defineOverlay("office");

export const room: AnyStateMachine = createMachine({
  context: { n: 0 },
  on: { add: { actions: assign({ n: ({ context }) => context.n + 1 }) } },
});

export function order(charge: AnyActorLogic): AnyStateMachine {
  return setup({ actors: { charge } }).createMachine({
    initial: "open",
    states: {
      open: { on: { pay: "paying" } },
      paying: { invoke: { src: "charge", onDone: "paid" } },
      paid: {},
    },
  });
}

export function pay(node: RunningNode, count: number): void {
  for (let n = 0; n < count; n++) {
    node.actor("order", `${n}`).send({ type: "pay", card });
  }
}

export function ignore(): void {}

export function fail(text: string): never {
  throw new Error(text);
}

type Seed = string | { dns: string } | (() => string[]);

export function joining(...connect: Seed[]): Settings {
  return { distribution: { cookie, connect } };
}

export function office(
  ip: string,
  seeds: string[] = [A, B],
  more: object = {},
): Settings {
  const racks = { default: seeds };
  return {
    overlays: {
      office: {
        ip,
        port: 6666,
        symmetric_key,
        racks,
        gossip_round_every: 4,
        ...more,
      },
    },
  };
}

export function multicast(ip: string, more: object = {}): Settings {
  const multicast = {
    ip: "239.255.1.1",
    local_iface_address: ip,
    local_port: 7007,
  };
  return {
    overlays: {
      office: {
        port: 6666,
        symmetric_key,
        multicast,
        gossip_round_every: 4,
        ...more,
      },
    },
  };
}

export function durable(store: DurableStore = new MemoryStore()): Settings {
  return { durable: { store } };
}

export const kinds = ["spawned", "memory", "saved", "durable"] as const;
export type ActorKind = typeof kinds[number];

export const hosting = {
  memory: { store: false },
  saved: { store: { everyMs: 1_000 } },
  durable: {},
} as const;

export interface Member {
  readonly node: RunningNode;
  /** Its standard error. */
  readonly lines: string[];
  /** The same, with `fieldsOf` each problem in place of its words. */
  readonly logged: string[];
}

/** Such as `work_failing: work order: retrying 503`. Tests match this, so that only one depends on the wording. */
export function fieldsOf({ kind, about, cause }: Finding): string {
  const values = [about, cause].map((it) => Object.values(it).join(" "));
  return [kind, ...values].join(": ").replaceAll("\n", " ");
}

interface Look {
  /** The kinds whose gauge is above 0, and those of them that are critical. */
  readonly kinds: readonly string[];
  readonly critical: readonly string[];
  readonly rows: readonly string[];
}

export class Scene {
  readonly sim: ReturnType<typeof simulation>;
  /** The first one is watched in an incident. */
  members: Member[] = [];
  isBroken = false;
  /** The noise thins out once the log is checked, to save time. */
  isLoud = true;
  round = 0;
  readonly #habits: ((round: number) => unknown)[] = [];

  constructor(seed = 1) {
    this.sim = simulation({ seed });
  }

  /** The first node's log. An entry includes its stack. */
  get log(): readonly string[] {
    return this.members[0]!.logged.join("\n").split(/\n(?!\s)/).filter(Boolean);
  }

  async start(ip: string, settings: Settings = {}): Promise<RunningNode> {
    const lines: string[] = [], logged: string[] = [];
    const world = { ...this.sim.host(ip), http: new HttpPorts() };
    const onProblem = (line: string, finding?: Finding): void => {
      lines.push(line);
      logged.push(finding ? fieldsOf(finding) : line);
    };
    const all = {
      name: `web@${ip}`,
      topologies: {},
      ...joining(),
      ...settings,
    };
    const node = await this.sim.settle(runNode(all, { world, onProblem }));
    this.members.push({ node, lines, logged });
    return node;
  }

  /** Starts a lone node with the actor `desk` or `desk/1`. */
  async desk(
    kind: ActorKind,
    machine: AnyStateMachine,
    store?: DurableStore,
  ): Promise<ReturnType<RunningNode["actor"]>> {
    const isStored = kind === "saved" || kind === "durable";
    const node = await this.start(A, {
      distribution: undefined,
      ...isStored && durable(store),
    });
    if (kind === "spawned") {
      node.spawn("desk", machine);
      return node.actor("desk");
    }
    node.host("desk", machine, hosting[kind]);
    return node.actor("desk", "1");
  }

  async stop(node: RunningNode): Promise<void> {
    this.members = this.members.filter((member) => member.node !== node);
    await this.sim.settle(node.stop());
  }

  switchOff(ip: string): void {
    this.members = this.members.filter(({ node }) => node.name !== `web@${ip}`);
    this.sim.network.host(ip).kill();
    this.sim.host(ip).clock.sleep();
  }

  /** Runs `habit` every ten seconds. Its calls may fail. */
  often(habit: (round: number) => unknown): void {
    this.#habits.push(habit);
  }

  async pass(seconds: number): Promise<void> {
    for (let left = seconds; left > 0; left -= 10) {
      this.round++;
      for (const habit of this.#habits) {
        Promise.resolve(habit(this.round)).catch(ignore);
      }
      await this.sim.advanceAsync(10_000);
    }
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.sim.clock.setTimeout(resolve, ms));
  }

  /** A call to a service that fails during the incident. */
  call(text: string): Promise<void> {
    return this.isBroken ? Promise.reject(new Error(text)) : Promise.resolve();
  }

  /** A store whose matching methods fail during the incident. */
  store(methods: RegExp, text: string): DurableStore {
    return intercepted(new MemoryStore(), (call, method) => {
      const fails = this.isBroken && methods.test(String(method));
      return fails ? this.call(text) : call();
    });
  }

  async look({ node: { meter } }: Member = this.members[0]!): Promise<Look> {
    await this.sim.settle(meter.refresh());
    const raised = [
      ...meter.text().matchAll(
        /^rookery_problems\{kind="(\w+)",severity="(\w+)"\} [1-9]/gm,
      ),
    ];
    return {
      kinds: raised.map((it) => it[1]!),
      critical: raised.filter((it) => it[2] === "critical").map((it) => it[1]!),
      rows: meter.detectors.list().map(fieldsOf),
    };
  }

  /** Invalid moves, messages for nobody, and a stranger with a wrong cookie. */
  async noise(): Promise<void> {
    const { node } = this.members[0]!;
    const actions = ({ event }: { event: object }): never => {
      throw new Error(`Not your turn, player ${Reflect.get(event, "player")}`);
    };
    node.host("game", createMachine({ on: { move: { actions } } }), {
      store: false,
    });
    const stranger = await this.start("10.0.0.66", {
      distribution: { cookie: "the cookie of another team" },
    });
    this.members.pop();
    this.often((round) => {
      for (let n = 0; n < (this.isLoud ? 8 : 1); n++) {
        const player = round * 8 + n;
        node.actor("game", `${player % 100}`).ask({
          type: "move",
          player,
          card,
        }).catch(ignore);
      }
      node.actor(`guest${round}`).send({ type: "wave", card });
      return round % 6 === 0 && stranger.connect(node.name);
    });
  }
}
