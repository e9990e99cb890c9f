/**
 * Plays a random machine and story twice on two nodes, with and without `freeze`. Replies, snapshots, views, stored
 * texts and messages between nodes must be equal. Patches may differ, since several can lead to the same view. A change in
 * place either throws, or shows everywhere.
 * Stories of stored actors also have steps that throw, and restarts of the host, some with `migrate`.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { connect } from "rookery/client";
import { MemoryStore } from "rookery/durable";
import { serve } from "rookery/serve";
import { SeededRandom, simulation } from "rookery/sim";
import { Peer } from "../../src/protocol/messaging/peer.ts";
import { encodeValue } from "../../src/wire/values/encode.ts";
import { Dice } from "../keyed/moves_trial/dice.ts";
import { isFullRun, scenario, someOf } from "../support/sim_scenario.ts";
import { assertRefusesChanges, Edits, type Mix, mixes } from "./edits.ts";
import { editTypes, randomMachine } from "./random_machine.ts";
import { replaced } from "./replaced.ts";
import { migrating } from "../support/migrations.ts";

const optionsByKind = {
  named: {},
  keyed: { store: false },
  saved: { store: { everyMs: 200 } },
  durable: {},
};

type Kind = keyof typeof optionsByKind;

for (
  const kind of someOf("frozen twins", Object.keys(optionsByKind) as Kind[])
) {
  scenario(`a frozen ${kind} actor behaves like its twin`, async (seed) => {
    const plain = await new Story(seed, kind, false).play();
    const frozen = await new Story(seed, kind, true).play();
    assert.ok(plain.has("near views") && plain.has("far snapshots"));
    for (const name of new Set([...plain.keys(), ...frozen.keys()])) {
      // A durable snapshot has two forms between nodes, text and JSON, and the twins may choose differently.
      if (kind === "durable" && name === "messages") continue;
      assertSameText(name, plain.get(name), frozen.get(name));
    }
  }, { count: isFullRun ? 24 : 8 });
}

/** Shows only the first difference, since the texts have megabytes. */
function assertSameText(name: string, plain = "", frozen = ""): void {
  if (plain === frozen) return;
  let at = 0;
  while (plain[at] === frozen[at]) at++;
  const excerpt = (text: string) => text.slice(Math.max(0, at - 70), at + 70);
  assert.fail(`The ${name} differ:\n${excerpt(plain)}\n${excerpt(frozen)}`);
}

/** A node with a subscriber, a server and a client. */
interface Side {
  readonly actor: any;
  readonly page: any;
  stop(): Promise<void>;
}

class Story {
  readonly #seed: number;
  readonly #kind: Kind;
  readonly #freeze: boolean;
  readonly #mix: Mix;
  readonly #isStored: boolean;
  readonly #sim: ReturnType<typeof simulation>;
  readonly #store = new MemoryStore();
  readonly #logs = new Map<string, string>();
  #version = 1;

  constructor(seed: number, kind: Kind, freeze: boolean) {
    this.#seed = seed;
    this.#kind = kind;
    this.#freeze = freeze;
    this.#mix = mixes[seed % mixes.length]!;
    this.#isStored = kind === "saved" || kind === "durable";
    this.#sim = simulation({ seed });
    // With random delays, a patch of another length would shift all later times.
    this.#sim.network.setConditions({ delayMsMin: 5, delayMsMax: 5 });
  }

  /** Returns all that was seen, by the place where it was seen. */
  async play(): Promise<ReadonlyMap<string, string>> {
    using _random = this.#seeded();
    using _taps = this.#tapped();
    const sim = this.#sim, edits = new Edits(`data ${this.#seed}`, this.#mix);
    const { below, chance, pick } = new Dice(`story ${this.#seed}`);
    const rareTypes = ["read", "probe", ...this.#isStored ? ["fail"] : []];
    let near = await this.#start("near");
    const far = await this.#start("far"), replies: unknown[] = [];
    const answered = async (call: Promise<unknown>) =>
      replies.push(await sim.settle(call.catch(({ code }) => code)));
    for (let step = 0; step < 40; step++) {
      const { actor, page } = chance(0.7) ? near : far, n = below(1e6);
      const type = pick(chance(0.15) ? rareTypes : editTypes);
      const event = { type, n, data: edits.value(30) };
      if (this.#isStored && chance(0.04)) {
        await near.stop();
        this.#version += below(2);
        near = await this.#start("near");
        await answered(near.actor.ask({ type: "probe" }));
      } else if (chance(0.15)) actor.send(event);
      else if (chance(0.16)) await answered(page.ask({ type: "e0", n }));
      else if (this.#kind !== "named" && chance(0.12)) {
        await answered(actor.ask(event, { id: `id${below(4)}` }));
      } else await answered(actor.ask(event));
      if (chance(0.7)) await sim.advanceAsync(below(400));
    }
    await sim.advanceAsync(2_000);
    // Replies are read last, since later steps must not have changed them.
    for (const reply of replies) this.#log("replies", textOf(reply));
    if (this.#mix !== "anything") {
      const { context } = await sim.settle<any>(near.actor.snapshot());
      assert.equal(Object.isFrozen(context.undo), this.#freeze);
    }
    await far.stop();
    await near.stop();
    return this.#logs;
  }

  #log(name: string, text: string): void {
    this.#logs.set(name, `${this.#logs.get(name) ?? ""}${text}\n`);
  }

  /** Gives clients and servers the same random ids in both runs. */
  #seeded(): Disposable {
    const random = new SeededRandom(this.#seed);
    const digits = () => 1e11 + Math.floor(random.next() * 1e9);
    const fill = (bytes: Uint8Array) => {
      bytes.set(random.bytes(bytes.length));
      return bytes;
    };
    return replaced(
      [Math, "random", () => random.next()],
      [crypto, "getRandomValues", fill],
      [crypto, "randomUUID", () => `00000000-0000-4000-8000-${digits()}`],
    );
  }

  /** Logs what is stored, and what the nodes send each other. */
  #tapped(): Disposable {
    const store = this.#store, { append } = store, { post } = Peer.prototype;
    const log = this.#log.bind(this);
    const loggedAppend: typeof append = (batch) => {
      for (const { state } of batch) log("stored texts", state);
      return append.call(store, batch);
    };
    function loggedPost(this: any, text: string) {
      if (!this.isLocal && !text.includes("mirror")) {
        // Two observers that ask at the same time may swap the numbers of their requests.
        log("messages", text.replace(/,\d+/, ""));
      }
      return post.call(this, text);
    }
    return replaced(
      [store, "append", loggedAppend],
      [Peer.prototype, "post", loggedPost],
    );
  }

  /** The near node runs the actor. */
  async #start(side: "near" | "far"): Promise<Side> {
    const sim = this.#sim, isNear = side === "near";
    const world = sim.host(isNear ? "10.0.0.1" : "10.0.0.2"), { clock } = world;
    const durable = { store: this.#store, state_bytes_max: 2 ** 22 };
    const node: any = await sim.settle(startNode({
      distribution: { cookie: "trial" },
      warnings: false,
      ...isNear && this.#isStored && { durable },
    }, world));
    if (isNear) this.#host(node);
    const isNamed = this.#kind === "named";
    const thing = {
      ...isNamed && { spawned: true },
      events: ["e0"],
      authorize: () => true,
      view,
    };
    const api = serve(node, { thing } as any, {
      clock,
      onError: (error) => this.#log("errors", String(error)),
      limits: { viewBytes: 2 ** 23 },
    });
    const fetch = (url: any, init?: RequestInit) => api(new Request(url, init));
    const client: any = connect("http://localhost/api", { clock, fetch });
    const address = isNamed ? ["thing"] : ["thing", "1"];
    const actor = node.actor(...address), page = client.actor(...address);
    await sim.settle(actor.snapshot({ timeoutMs: 30_000 }));
    const subscription = actor.subscribe((seen: any) => {
      const text = textOf([seen.value, seen.context, seen.possibleEvents]);
      this.#log(`${side} snapshots`, text);
    });
    page.subscribe({
      next: (seen: unknown) => this.#log(`${side} views`, JSON.stringify(seen)),
      error: ({ code }: any) => this.#log("errors", code),
    });
    await sim.advanceAsync(500);
    async function stop(): Promise<void> {
      subscription.unsubscribe();
      client.close();
      api.close();
      await sim.settle(node.stop());
    }
    return { actor, page, stop };
  }

  #host(node: any): void {
    const freeze = this.#freeze, paths = new Dice(`paths ${this.#seed}`);
    const probe = (data: unknown): void => {
      try {
        if (freeze) assertRefusesChanges(data, paths);
      } catch (error) {
        this.#log("changes in place", String(error));
      }
    };
    const machine = randomMachine(this.#seed, this.#mix, this.#version, probe);
    // `migrate` may change its argument in place, even with the option.
    const migrate = migrating((state: any) => {
      state.context.undo.length = 0;
      state.context.c = this.#version;
      return state;
    });
    const options = { ...optionsByKind[this.#kind], freeze };
    if (this.#kind === "named") node.spawn("thing", machine, options);
    else node.host("thing", machine, { ...options, migrate });
  }
}

function view({ value, context }: any): object {
  const part = Array.isArray(context.a) ? context.a.slice(0, 3) : null;
  return { value, context, part };
}

function textOf(value: unknown): string {
  return encodeValue(value, { lenient: true });
}
