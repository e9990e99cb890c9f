/**
 * The calls of a trial, and what has become of them.
 *
 * @module
 */
import { defineOverlay, type Node } from "rookery";
import { range } from "../sites.ts";
import { roundMs } from "./application.ts";
import { openTab, type Tab } from "./client.ts";
import type { Box, Cluster, Life } from "./cluster.ts";
import { type Flow, routeOf } from "./plan.ts";

/** The default time limit of a call, and a second to notice it. */
const deadlineMs = 11_000;

export const feedCount = 20;

export interface Sent {
  readonly flow: Flow;
  readonly id: string;
  readonly atMs: number;
  /** How often it should reach the end of its route. */
  readonly copies: number;
  isAcknowledged: boolean;
}

interface Call {
  readonly what: string;
  readonly life: Life;
  readonly atMs: number;
}

export class Traffic {
  readonly sent: Sent[] = [];
  /** The first violation of each rule. */
  readonly broken = new Map<string, string>();
  /** From then on, all calls must succeed. */
  healthyAtMs = Infinity;
  readonly #cluster: Cluster;
  readonly #open = new Set<Call>();
  #tab: Tab | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  get nowMs(): number {
    return this.#cluster.sim.clock.nowMs();
  }

  must(holds: boolean, rule: string, text: string): void {
    if (!holds && !this.broken.has(rule)) this.broken.set(rule, text);
  }

  /** Starts what runs by itself. The timer and the schedule belong to an actor whose outbox will fill. */
  async start(): Promise<void> {
    const { sim, plan, front } = this.#cluster, { node } = front.life!;
    const main = isWork(plan.flooded[0]!) ? "chain" : plan.flooded[0]!;
    const [type, key] = routeOf(
      plan,
      main,
      0,
    )[["chain", "fan"].includes(main) ? 1 : 0]!;
    const ticker = node.actor(type, key);
    await sim.settle(
      Promise.all(
        range(feedCount).map((n) => node.actor("feed", `${n}`).create()),
      ),
    );
    if (plan.extras.includes("timer")) {
      await sim.settle(ticker.ask({ type: "tick" }));
    }
    if (plan.extras.includes("schedule")) {
      await sim.settle(
        ticker.schedule(
          "often",
          { cron: "*/10 * * * * *" },
          { type: "occurrence" },
        ),
      );
    }
    if (plan.extras.includes("client")) this.#tab = openTab(this.#cluster);
    this.subscribe();
  }

  subscribe(): void {
    const cluster = this.#cluster;
    if (!cluster.plan.extras.includes("subscriber")) return;
    cluster.front.life!.node.actor("sink0", "seen").subscribe(() =>
      cluster.beat("subscriber")
    );
  }

  stop(): void {
    this.#tab?.close();
  }

  /** Sends enough to fill the limits. */
  flood(): void {
    const { flooded, floodSize, ringLength, padLength } = this.#cluster.plan;
    for (const flow of flooded) {
      const count = isWork(flow)
        ? 30
        : floodSize * (flow === "circle" ? ringLength : 1);
      const pad = isWork(flow) ? "" : "x".repeat(padLength);
      for (const n of range(count)) {
        this.#send(
          flow,
          flow === "saved" || n % 11 === 0 ? "ask" : "enqueue",
          pad,
        );
      }
    }
  }

  /** Lets time pass with steady traffic. After each round, all dates jump by `jumpMs`. */
  async pass(ms: number, jumpMs = 0): Promise<void> {
    const { sim, plan, front, victims, boxes } = this.#cluster;
    for (let leftMs = ms; leftMs > 0; leftMs -= roundMs) {
      for (const flow of plan.flows) this.#send(flow, "ask", "");
      this.#call(victims[0]!, "count", (node) => node.count("feed"));
      this.#call(
        front,
        "sink",
        (node) => node.actor("sink0", "seen").ask({ type: "hop", id: "" }),
      );
      if (this.#tab) this.#call(front, "client", this.#tab.ask);
      if (plan.extras.includes("listener")) {
        defineOverlay("bus").via(front.life!.node).publish({
          type: "news",
        });
      }
      await sim.advanceAsync(Math.min(leftMs, roundMs));
      for (const call of this.#open) this.#checkDeadline(call);
      for (const { ip } of jumpMs ? boxes : []) {
        sim.host(ip).clock.aheadMs += jumpMs;
      }
    }
  }

  /** By id: how often an event has reached the end of its route. */
  async effects(): Promise<ReadonlyMap<string, number>> {
    const { sim, plan, front, arrivedInMemory } = this.#cluster;
    const ids = [...arrivedInMemory], counts = new Map<string, number>();
    for (const flow of plan.flows.filter((flow) => flow !== "memory")) {
      const [type, key] = routeOf(plan, flow, 0).at(-1)!;
      this.#call(front, "snapshot", async (node) => {
        ids.push(...(await node.actor(type, key).snapshot()).context.ids);
      });
    }
    await sim.advanceAsync(1_000);
    for (const id of ids) counts.set(id, (counts.get(id) ?? 0) + 1);
    return counts;
  }

  #send(flow: Flow, how: "ask" | "enqueue", pad: string): void {
    const { plan, front, boxes } = this.#cluster;
    const n = this.sent.length, id = `${flow} ${n}`;
    const [first, ...route] = routeOf(plan, flow, n), [type, key] = first!;
    const copies = route.reduce((all, [, , copies = 1]) => all * copies, 1);
    const sent = { flow, id, atMs: this.nowMs, copies, isAcknowledged: false };
    const box = how === "ask"
      ? front
      : boxes.find(({ site }) => type.endsWith(`${site}`))!;
    this.sent.push(sent);
    this.#call(box, flow, async (node) => {
      await node.actor(type, key)[how]({ type: "hop", id, pad, route });
      sent.isAcknowledged = true;
    });
  }

  #call(box: Box, what: string, act: (node: Node) => Promise<unknown>): void {
    const life = box.life!, call = { what, life, atMs: this.nowMs };
    if (life.ended.signal.aborted) return;
    this.#open.add(call);
    act(life.node).catch(({ message }: Error) => {
      this.must(call.atMs < this.healthyAtMs, "refuses", `${what}: ${message}`);
      // Large events leave a gap below the limit.
      if (what === "note" && this.#cluster.plan.padLength > 0) {
        this.must(!message.includes("have not arrived"), "crowded", message);
      }
    }).then(() => {
      this.#open.delete(call);
      this.#checkDeadline(call);
    });
  }

  #checkDeadline({ what, life, atMs }: Call): void {
    this.must(
      life.ended.signal.aborted || this.nowMs - atMs < deadlineMs,
      "hangs",
      what,
    );
  }
}

function isWork(flow: Flow): boolean {
  return flow === "job" || flow === "steps";
}
