/**
 * The program that runs in the cluster: a coffee shop. Each order is a durable actor, the grinder an ordinary one.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import type { ActorError } from "../../src/api/actor_error.ts";
import type { ByKey } from "../../src/api/actor_types.ts";
import type { Node } from "../../src/api/node.ts";
import { MemoryStore } from "../../src/durable/store/memory/memory_store.ts";
import type { Append } from "../../src/ports/store.ts";
import type { Clock } from "../../src/ports/world.ts";
import { grinderMachine } from "./grinder.ts";
import { type News, placeOf } from "./news.ts";
import { orderMachine } from "./order.ts";
import type { Place } from "./view.ts";

export interface ShopActors {
  grinder: typeof grinderMachine;
  order: ByKey<typeof orderMachine>;
  yours: { readonly type: string };
}

interface ShopParts {
  readonly clock: Clock;
  readonly news: News;
  /** The running nodes. */
  readonly nodes: () => readonly Node<ShopActors>[];
  readonly kill: (place: Place) => void;
  /** The machine that the visitor has written. */
  readonly own: AnyStateMachine | undefined;
}

/** The latest order, as the store has it. */
export interface Order {
  readonly key: string;
  readonly state: string;
  readonly place: Place;
}

/** Where the grinder runs. */
const grinderPlace: Place = "south";

/** How often the shop looks whether a guest should order, in ms. */
const lookMs = 250;

/** Time between a served order and the next one, in ms. */
const pauseMs = 2_000;

/** Time until an order that no node has accepted is placed again, in ms. */
const patienceMs = 3_000;

/** Time until a call that has failed is repeated, in ms. */
const againMs = 1_000;

/** The stone reaches the grinder after this time, in ms. */
const stoneMs = 900;

const finalStates = new Set(["served", "cancelled"]);

export class Shop {
  /** The disk that all nodes share. */
  readonly store: MemoryStore;
  served = 0;
  answers = 0;
  /** Restarts of the grinder, also of those before on south. */
  grinderRestarts = 0;
  readonly #parts: ShopParts;
  #order: Order | undefined;
  #changedAtMs = 0;
  #placed = 0;
  /** The order whose node dies as soon as the coffee runs. */
  #doomed: string | undefined;

  constructor(parts: ShopParts) {
    this.#parts = parts;
    const stored = (append: Append) => this.#stored(append);
    this.store = new class extends MemoryStore {
      override async append(batch: readonly Append[]) {
        const accepted = await super.append(batch);
        for (const [at, append] of batch.entries()) {
          if (accepted[at]) stored(append);
        }
        return accepted;
      }
    }();
    this.#look();
  }

  get order(): Order | undefined {
    return this.#order;
  }

  /** Lets a node work for the shop. */
  employ(node: Node<ShopActors>): void {
    node.host("order", orderMachine);
    if (placeOf(node.name) === grinderPlace) {
      node.spawn("grinder", grinderMachine);
      const { own } = this.#parts;
      try {
        if (own) node.spawn("yours", own);
      } catch {
        // It crashed at its start. The node has reported why, and that is in the news.
      }
    }
  }

  /** Places an order. With `isDoomed`, the node that runs it dies in the middle. */
  placeOrder(isDoomed = false): void {
    this.#placed++;
    if (isDoomed) this.#doomed = `${this.#placed}`;
    this.#ask();
  }

  /** Another node calls the grinder until it answers. With a stone, the grinder crashes in the middle. */
  grind(hasStone = false, isRepeated = false): void {
    const { news, clock } = this.#parts;
    const again = (ms: number) =>
      void clock.setTimeout(() => this.grind(hasStone, true), ms);
    const caller = this.#caller();
    if (!caller) return again(againMs);
    const grinder = caller.actor("grinder");
    const from = placeOf(caller.name);
    const askedAtMs = clock.nowMs();
    grinder.ask({ type: "grind" }).then((cups) => {
      this.answers++;
      const ms = Math.max(1, Math.round(clock.nowMs() - askedAtMs));
      news.add(`grinder answered ${from} in ${ms} ms: cup ${cups}`, "good");
      if (!hasStone) return;
      const before = this.grinderRestarts;
      clock.setTimeout(() => void grinder.send({ type: "stone" }), stoneMs);
      // The stone is lost if south dies or the network fails.
      clock.setTimeout(() => {
        if (this.grinderRestarts === before) this.grind(true, true);
      }, patienceMs);
    }, (error: ActorError) => {
      // It still works on another cup.
      if (error.code === "unhandled") return again(lookMs);
      if (!isRepeated) {
        news.add(`${from} got an error: ${error.message}`, "bad");
      }
      again(againMs);
    });
  }

  /** Sends an event to the visitor's machine, from another node. */
  send(type: string): void {
    this.#caller()?.actor("yours").send({ type });
  }

  #caller(): Node<ShopActors> | undefined {
    return this.#parts.nodes()
      .find(({ name }) => placeOf(name) !== grinderPlace);
  }

  /** A guest asks again until the order is stored. The id makes sure that it counts once. */
  #ask(): void {
    const [node] = this.#parts.nodes();
    const key = `${this.#placed}`;
    this.#changedAtMs = this.#parts.clock.nowMs();
    node?.actor("order", key).ask({ type: "place" }, { id: `place ${key}` })
      .catch(() => {});
  }

  /** Guests come one after the other. */
  #look(): void {
    const { clock, nodes } = this.#parts;
    const isQuiet = (ms: number) => clock.nowMs() - this.#changedAtMs >= ms;
    if (nodes().length > 0) {
      if (this.#placed > Number(this.#order?.key ?? 0)) {
        if (isQuiet(patienceMs)) this.#ask();
      } else if (!this.#order || finalStates.has(this.#order.state)) {
        if (!this.#order || isQuiet(pauseMs)) this.placeOrder();
      }
    }
    clock.setTimeout(() => this.#look(), lookMs);
  }

  #stored({ id, value, writer }: Append): void {
    const key = id.slice(id.indexOf("/") + 1);
    const before = this.#order;
    if (!id.startsWith("order/") || Number(key) < Number(before?.key ?? 0)) {
      return;
    }
    const place = placeOf(writer);
    const hasChanged = before?.key !== key || before.state !== value;
    if (!hasChanged && before.place === place) return;
    if (hasChanged) this.#changedAtMs = this.#parts.clock.nowMs();
    this.#order = { key, state: value, place };
    if (before?.key === key && before.place !== place) {
      this.#parts.news.add(`${place} continues order ${key}`, "good");
    }
    if (hasChanged && value === "served") {
      this.served++;
      this.#parts.news.add(`order ${key} is served`, "good");
    }
    if (this.#doomed === key && value === "making.brewing") {
      this.#doomed = undefined;
      this.#parts.kill(place);
    }
  }
}
