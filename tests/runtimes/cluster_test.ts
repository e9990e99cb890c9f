/**
 * Clusters of a Deno, a Node and a Bun process, each on a host of its own.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  RookeryNode,
  type RookeryNodeOptions,
} from "../support/beam/rookery_node.ts";
import { certificates } from "../support/beam/tls.ts";
import { eventually } from "../support/eventually.ts";
import { needs, whereIs } from "../support/needs.ts";
import { type Segment, segment } from "../support/netns.ts";
import { someOf } from "../support/sim_scenario.ts";
import { inSoak } from "../support/soak.ts";
import { bundle } from "./bundle.ts";

const ignore = needs("ip", "openssl", "node26", "bun");

Deno.test({
  name:
    "Deno, Node and Bun share work and an overlay, and each may be killed and return",
  ignore,
}, async () => {
  await using lan = await segment(3);
  await using cluster = await Cluster.start(lan, ["deno", "node26", "bun"]);
  await cluster.isComplete();
  for (const killed of someOf("killed", cluster.names)) {
    const names = cluster.names.filter((name) => name !== killed);
    const others = names.map((name) => cluster.member(name));
    await Promise.all(others.map((other) => askSquares(other, 30)));
    const { node } = cluster.member(killed);
    await cluster.member(killed).kill();
    await Promise.all(others.map(async (other) => {
      const squares = await answers(other);
      assert.deepEqual(squares.map(([n]) => n), squaresTo(30));
      await other.waitFor("node_down", { node });
      await other.waitFor("member_quarantine", { member: killed });
      await askSquares(other, 10);
      const workers = new Set((await answers(other)).map(([, name]) => name));
      assert.deepEqual([...workers].sort(), [...names].sort());
    }));
    await cluster.launch(killed);
    await cluster.isComplete();
  }
});

// In the gate, cookie_test.ts encrypts the connections between all runtimes, and tls_test.ts has their certificates.
Deno.test(
  inSoak({
    name: "Deno, Node and Bun connect over TLS",
    ignore,
  }),
  async () => {
    await using lan = await segment(3);
    await using made = await certificates(
      lan.hosts.map(({ address }) => address),
    );
    const { ca, cert, key } = made;
    const names = ["bun", "node26", "deno"];
    await using cluster = await Cluster.start(lan, names, { ca, cert, key });
    await cluster.isComplete();
  },
);

type Tls = NonNullable<RookeryNodeOptions["distribution"]>["tls"];

class Cluster implements AsyncDisposable {
  readonly names: readonly string[];
  readonly #lan: Segment;
  readonly #tls: Tls;
  readonly #folder: string;
  readonly #stack = new AsyncDisposableStack();
  readonly #members = new Map<string, RookeryNode>();

  /** Starts a process for each runtime, which gives it its name. */
  static async start(
    lan: Segment,
    names: readonly string[],
    tls?: Tls,
  ): Promise<Cluster> {
    const bundles = await bundle([`${driver}.ts`]);
    const cluster = new Cluster(lan, names, tls, bundles.folder);
    cluster.#stack.use(bundles);
    await Promise.all(names.map((name) => cluster.launch(name)));
    return cluster;
  }

  private constructor(
    lan: Segment,
    names: readonly string[],
    tls: Tls,
    folder: string,
  ) {
    this.names = names;
    this.#lan = lan;
    this.#tls = tls;
    this.#folder = folder;
  }

  member(name: string): RookeryNode {
    return this.#members.get(name)!;
  }

  /** Starts a node with an actor of its own name, a worker of the group `squares` and the overlay `room`. */
  async launch(name: string): Promise<void> {
    const { hosts } = this.#lan;
    const host = hosts[this.names.indexOf(name)]!;
    const nodes = this.names.map((name, at) => `${name}@${hosts[at]!.address}`);
    const member = await RookeryNode.start(host, {
      name,
      distribution: {
        connect: nodes.filter((node) => !node.startsWith(name)),
        ...this.#tls && { tls: this.#tls },
      },
      overlays: {
        room: {
          member_name: name,
          port: 6_666,
          symmetric_key: "32 random characters, not a word",
          multicast: {
            ip: "239.255.77.9",
            local_iface_address: host.address,
          },
          quarantine_after: 3,
        },
      },
      ...name !== "deno" && {
        command: [whereIs(name)!, `${this.#folder}/${driver}.js`],
      },
    });
    this.#stack.use(member);
    this.#members.set(name, member);
    await member.run(
      ({ node, actors, shared }, name, workMs) => {
        node.spawn(name, actors.doubler);
        node.spawn("squarer", actors.squarer(name, workMs), {
          groups: ["squares"],
        });
        const greetings = node.overlays.subscribe("room", ["greeting"]);
        shared.set("greetings", greetings[Symbol.asyncIterator]());
      },
      name,
      workMs,
    );
  }

  /** Waits until all members have found each other, and checks that they reach each other's actors and subscriptions. */
  async isComplete(): Promise<void> {
    for (const name of this.names) {
      const member = this.member(name);
      await member.run(async ({ node }, size) => {
        for await (const { length } of node.group("squares").changes()) {
          if (length === size) return;
        }
      }, this.names.length);
      const doubles = await member.run(
        ({ node }, names) =>
          Promise.all(
            names.map((name) =>
              node.actor(name).ask({ type: "double", n: 21 })
            ),
          ),
        this.names,
      );
      assert.deepEqual(doubles, this.names.map(() => 42));
    }
    for (const name of this.names) await this.#greet(name);
  }

  /** Publishes an event, which must reach all members. */
  async #greet(from: string): Promise<void> {
    const member = this.member(from);
    await eventually(async () => {
      const known = await member.run(({ node }) =>
        node.overlays.subscriptions("room").map(({ memberName }) => memberName)
      );
      assert.deepEqual(known.toSorted(), this.names.toSorted());
    });
    await member.run(({ node }, value) => {
      const field = { id: 1, type: "string", value } as const;
      node.overlays.publish("room", "greeting", [field]);
    }, from);
    for (const name of this.names) {
      const greeting = await this.member(name).run(async ({ shared }) => {
        const greetings = shared.get("greetings") as AsyncIterator<
          { readonly fields: readonly { readonly value: string }[] }
        >;
        return (await greetings.next()).value.fields[0].value;
      });
      assert.equal(greeting, from);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}

const driver = "tests/support/beam/driver";

/** How long a square takes: long enough to kill a process meanwhile. */
const workMs = 300;

/** Asks the group for this many squares at once. */
function askSquares(member: RookeryNode, count: number): Promise<void> {
  return member.run(({ node, shared }, count) => {
    const asked = Array.from(
      { length: count },
      (_, n) =>
        node.group("squares").ask({ type: "square", n }, { retries: 1 }),
    );
    shared.set("squares", Promise.all(asked));
  }, count);
}

/** The squares that `askSquares` asked for, each with the name of its worker. */
function answers(member: RookeryNode): Promise<[number, string][]> {
  return member.run(({ shared }) =>
    shared.get("squares") as Promise<[number, string][]>
  );
}

function squaresTo(count: number): readonly number[] {
  return Array.from({ length: count }, (_, n) => n ** 2);
}
