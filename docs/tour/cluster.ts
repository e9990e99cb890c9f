/**
 * The cluster that the tour shows: three production nodes in one process, on a simulated network and clock.
 *
 * A run depends only on its seed and on what is done to the cluster, and when. So it is the same in a browser, Deno and Node,
 * and a link can repeat it.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import type { Node } from "../../src/api/node.ts";
import { startNode } from "../../src/node.ts";
import type { HttpNetwork } from "../../src/ports/world.ts";
import type { Run, RunStep } from "../../src/sim/run_link.ts";
import { type Simulation, simulation } from "../../src/sim/world.ts";
import { Fingerprint } from "./fingerprint.ts";
import { News, placeOf } from "./news.ts";
import { Power } from "./power.ts";
import { Shop, type ShopActors } from "./shop.ts";
import {
  type ActorView,
  type ClusterView,
  type Deed,
  type Place,
  places,
} from "./view.ts";

interface Computer {
  readonly power: Power;
  /** Undefined while it starts. */
  node?: Node<ShopActors>;
}

const addresses: Readonly<Record<Place, string>> = {
  north: "10.0.0.1",
  south: "10.0.0.2",
  west: "10.0.0.3",
};

/** A dead node starts again after this time, in ms, as if a service manager did it. */
const rebootMs = 9_000;

/** The inspector asks as this user. Nothing outside the page can reach the nodes. */
export const visitor = { username: "you", password: "sees-everything" };

/** Nothing listens: the page calls the nodes' handlers itself. */
const noServer: HttpNetwork = {
  listen({ address, port }, { listening }) {
    queueMicrotask(() => listening({ address, port }));
    return { close: () => {}, probe: (accepted) => accepted() };
  },
  settled: () => Promise.resolve(),
};

export class Cluster {
  readonly sim: Simulation;
  readonly #startMs: number;
  readonly #fingerprint = new Fingerprint();
  readonly #computers = new Map<Place, Computer>();
  readonly #starts: Record<Place, number> = { north: 0, south: 0, west: 0 };
  readonly #news: News;
  readonly #shop: Shop;
  readonly #done: RunStep[] = [];
  readonly #planned: RunStep[];
  readonly #messages = new Map<string, number>();
  /** Actors on south, as they were last seen. */
  readonly #southern = new Map<string, ActorView>();
  #cutOff: Place | undefined;
  #lossRate = 0;

  constructor({ seed, steps = [] }: Run, own?: AnyStateMachine) {
    this.sim = simulation({ seed });
    this.#startMs = this.sim.clock.nowMs();
    this.#planned = [...steps];
    this.#news = new News(() => this.atMs);
    this.#shop = new Shop({
      clock: this.sim.clock,
      news: this.#news,
      nodes: () => places.flatMap((place) => this.node(place) ?? []),
      kill: (place) => this.#kill(place),
      own,
    });
    for (const place of places) this.#start(place);
  }

  /** Virtual time since the start, in ms. */
  get atMs(): number {
    return this.sim.clock.nowMs() - this.#startMs;
  }

  /** What was done to the cluster so far, and what is still planned. */
  get steps(): readonly RunStep[] {
    return [...this.#done, ...this.#planned];
  }

  /** A running node. */
  node(place: Place): Node<ShopActors> | undefined {
    return this.#computers.get(place)?.node;
  }

  /** Moves time forward by whole milliseconds, and does what is planned on the way. */
  async advance(ms: number): Promise<void> {
    const endMs = this.atMs + ms;
    for (;;) {
      const [next] = this.#planned;
      if (!next || next.atMs > endMs) break;
      await this.sim.advanceAsync(Math.max(0, next.atMs - this.atMs));
      this.#planned.shift();
      this.do(next.what as Deed, next.to);
    }
    await this.sim.advanceAsync(endMs - this.atMs);
  }

  /** Does something to the cluster now. Call it only while time stands still. Ignores what makes no sense. */
  do(what: Deed, to?: string): void {
    this.#done.push({ atMs: this.atMs, what, ...to !== undefined && { to } });
    const place = places.find((place) => place === to);
    switch (what) {
      case "kill":
        return this.#kill(place ?? this.#shop.order?.place);
      case "start":
        return place && this.#start(place);
      case "grind":
        return this.#shop.grind(to === "stone");
      case "order":
        return this.#shop.placeOrder(to === "doomed");
      case "send":
        return this.#shop.send(to!);
      case "cut":
        return this.#cut(place);
      case "heal":
        return this.#cut(undefined);
      case "lose":
        return this.#lose(Number(to));
    }
  }

  /** What to show. Each message between nodes is in one view. */
  view(): ClusterView {
    const { order, served, answers, grinderRestarts } = this.#shop;
    const { network } = this.sim;
    return {
      atMs: this.atMs,
      nodes: places.map((place) => {
        const computer = this.#computers.get(place);
        return {
          place,
          state: !computer ? "dead" : computer.node ? "running" : "starting",
          starts: this.#starts[place],
          connected: (computer?.node?.nodes() ?? [])
            .map(({ node }) => placeOf(node)),
        };
      }),
      order: order && {
        name: `order ${order.key}`,
        place: order.place,
        state: order.state,
        isRunning: this.node(order.place) !== undefined,
        restarts: 0,
      },
      grinder: this.#southernActor("grinder"),
      own: this.#southernActor("yours"),
      cutOff: this.#cutOff,
      lossRate: this.#lossRate,
      messages: this.#newMessages(),
      served,
      answers,
      grinderRestarts,
      packetsLost: network.counters.dropped.loss + network.segmentsLost,
      news: this.#news.latest,
      fingerprint: this.#fingerprint.text,
    };
  }

  #start(place: Place): void {
    if (this.#computers.has(place)) return;
    this.#starts[place]++;
    const power = new Power();
    const computer: Computer = { power };
    this.#computers.set(place, computer);
    const address = addresses[place];
    const world = this.sim.host(address);
    const starting = startNode<ShopActors>(
      {
        name: `${place}@${address}`,
        topologies: {
          gossip: { announce: true, multicast_addr: "233.252.1.32" },
        },
        distribution: { cookie: "tour" },
        durable: { store: power.store(this.#shop.store) },
        allow_chaos: true,
        http: { superuser: visitor },
      },
      { ...world, clock: power.clock(world.clock), http: noServer },
      (event) => {
        this.#fingerprint.add(`${place} ${JSON.stringify(event)}`);
        this.#news.addEvent(event, place);
        if (
          event.type === "actor_restarted" && event.actor === "actors/grinder"
        ) this.#shop.grinderRestarts++;
      },
    );
    starting.then((node) => {
      computer.node = node;
      this.#shop.employ(node);
    });
  }

  #kill(place: Place | undefined): void {
    const computer = place && this.#computers.get(place);
    if (!computer) return;
    this.#news.add(`${place} is dead`, "bad");
    computer.power.turnOff();
    this.sim.network.host(addresses[place]).kill();
    this.#computers.delete(place);
    this.sim.clock.setTimeout(() => this.#start(place), rebootMs);
  }

  #cut(place: Place | undefined): void {
    this.#cutOff = place;
    const { network } = this.sim;
    if (place) network.partition([[addresses[place]]]);
    else network.heal();
    this.#news.add(
      place ? `${place} is cut off` : "The network is whole again",
      place ? "bad" : "good",
    );
  }

  #lose(percent: number): void {
    if (!(percent >= 0 && percent <= 100)) return;
    this.#lossRate = percent / 100;
    this.sim.network.setConditions({ lossRate: this.#lossRate });
    this.#news.add(
      percent > 0
        ? `The network drops ${percent}% of packets`
        : "The network no longer drops packets",
      percent > 0 ? "bad" : "good",
    );
  }

  /** An actor on south. If that is dead, the actor is as it was before. */
  #southernActor(name: string): ActorView | undefined {
    const running = [...this.node("south")?.tree() ?? []]
      .find(({ path }) => path === `actors/${name}`);
    const before = this.#southern.get(name);
    const actor = running
      ? {
        name,
        place: "south" as const,
        isRunning: true,
        state: running.state,
        restarts: running.restarts,
      }
      : before && { ...before, isRunning: false };
    if (actor) this.#southern.set(name, actor);
    return actor;
  }

  #newMessages(): ClusterView["messages"] {
    return places.flatMap((from) =>
      (this.node(from)?.nodes() ?? []).flatMap(({ node, messagesOut }) => {
        const to = placeOf(node);
        const link = `${from}>${to}`;
        const before = this.#messages.get(link) ?? 0;
        this.#messages.set(link, messagesOut);
        return messagesOut > before ? [[from, to] as const] : [];
      })
    );
  }
}
