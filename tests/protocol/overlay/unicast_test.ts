import assert from "node:assert/strict";
import {
  AckRows,
  secondsOf,
  takeRows,
} from "../../../src/protocol/overlay/ack_rows.ts";
import { MemberRegistry } from "../../../src/protocol/overlay/member_registry.ts";
import { gossipTargets } from "../../../src/protocol/overlay/seeds.ts";
import { thresholdsOf } from "../../../src/protocol/overlay/thresholds.ts";
import { Secret } from "../../../src/wire/secret.ts";
import { stageOf } from "./stages.ts";

const secret = new Secret("overlay");
const roundMs = 2_000;
const seed = "10.0.0.1";
const port = 6666;
const thresholds = thresholdsOf({
  quarantine_after: 20,
  max_quarantined: 10,
  drop_unreachable_after: 60,
});

/** A node of a unicast overlay. Digests and their answers take no time. */
class UnicastNode {
  readonly registry: MemberRegistry;
  readonly rows: AckRows;
  /** Number of dropped members. */
  dropped = 0;

  constructor(
    readonly name: string,
    readonly address: string,
    readonly skewMs: number,
  ) {
    this.registry = new MemberRegistry({
      memberName: name,
      secret,
      family: "ipv4",
      thresholds,
      membersMax: 1_000,
    }, (atMs = 0) => atMs);
    this.rows = new AckRows(this.registry.table);
  }

  /** Receives a digest from `from` and answers it. */
  answer(from: UnicastNode, nowMs: number): void {
    const ours = nowMs + this.skewMs;
    const origin = { address: from.address, kind: "remote" } as const;
    const result = this.registry.receive(
      { name: from.name, port, secret },
      origin,
      ours,
    );
    assert(result.refusal === undefined);
    const heartbeat = secondsOf(ours);
    const { rows } = this.rows.rows("remote", ours);
    const own = { name: this.name, ip: "0.0.0.0", port, heartbeat };
    const fit = Math.min(rows.length, 14);
    const taken = takeRows(rows, result.member, () => fit);
    const membership = [own, ...taken];
    const ack = { name: this.name, heartbeat, replyId: "id", membership };
    from.registry.report(
      { type: "digestAck", ...ack },
      { address: this.address, kind: "remote" },
      nowMs + from.skewMs,
    );
  }

  sweep(nowMs: number): void {
    const ours = nowMs + this.skewMs;
    for (const { name, lastSeenAtMs } of [...this.registry.table.all()]) {
      const stage = stageOf(ours - lastSeenAtMs, thresholds);
      if (stage !== "dropped") this.registry.setStage(name, stage);
      else if (this.registry.drop(name)) this.dropped++;
    }
  }
}

function cluster(count: number, skewMs: number) {
  let state = 42;
  const random = () => (state = state * 48_271 % 2_147_483_647) / 2_147_483_647;
  const nodes = Array.from(
    { length: count },
    (_, i) => new UnicastNode(`n${i}`, `10.0.0.${i + 1}`, (i % 3 - 1) * skewMs),
  );
  let nowMs = 1_000_000_000;
  const run = (
    rounds: number,
    reaches: (one: UnicastNode, other: UnicastNode) => boolean = () => true,
  ) => {
    for (let round = 0; round < rounds; round++) {
      for (const node of nodes) {
        nowMs += roundMs / nodes.length;
        const targets = gossipTargets({
          members: node.registry.table.all(),
          seeds: [seed],
          ownAddresses: [node.address],
          port,
        }, random);
        for (const { address } of targets) {
          const other = nodes.find((each) => each.address === address);
          if (other && reaches(node, other)) other.answer(node, nowMs);
        }
        node.sweep(nowMs);
      }
    }
  };
  return { nodes, run };
}

const sizes = (
  nodes: readonly UnicastNode[],
) => [...new Set(nodes.map(({ registry }) => registry.table.size))];

Deno.test("nodes with a common seed find each other, and drop nobody who is alive", () => {
  for (const [count, skewMs] of [[3, 0], [12, 3_600_000], [40, 0]] as const) {
    const { nodes, run } = cluster(count, skewMs);
    run(30);
    assert.deepEqual(sizes(nodes), [count - 1], `${count} nodes`);
    run(120);
    assert.deepEqual(sizes(nodes), [count - 1], `${count} nodes`);
    assert.deepEqual(nodes.filter(({ dropped }) => dropped > 0), []);
  }
});

Deno.test("all nodes drop a dead one for good, with clocks hours apart", () => {
  const { nodes, run } = cluster(12, 3_600_000);
  run(30);
  const dead = nodes[5]!;
  const alive = nodes.filter((node) => node !== dead);
  const reaches = (one: UnicastNode, other: UnicastNode) =>
    one !== dead && other !== dead;
  run(45, reaches);
  for (let i = 0; i < 20; i++) {
    run(5, reaches);
    assert.deepEqual(sizes(alive), [10]);
  }
  assert.deepEqual([...new Set(alive.map(({ dropped }) => dropped))], [1]);
});

Deno.test("two halves that dropped each other find each other again", () => {
  const { nodes, run } = cluster(10, 0);
  run(30);
  const half = (node: UnicastNode) => nodes.indexOf(node) % 2;
  run(60, (one, other) => half(one) === half(other));
  assert.deepEqual(sizes(nodes), [4]);
  run(60);
  assert.deepEqual(sizes(nodes), [9]);
});
