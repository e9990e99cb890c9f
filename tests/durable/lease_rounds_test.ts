/** Single rounds of a lease's renewal, with a clock that the test moves and answers that it delays. */
import assert from "node:assert/strict";
import { MemoryStore } from "rookery/durable";
import { Lease, RENEW_MS } from "../../src/durable/cluster/lease.ts";
import { cluster, reported } from "../support/sim_cluster.ts";

const LEASE_MS = 5_000;

/** Processes on one store. */
class Replicas {
  readonly store = new MemoryStore();
  nowMs = 0;

  start(process: string) {
    const { store } = this;
    /** Which of `lost`, `rewound`, `changed` and `warn` the lease has called. */
    const calls: string[] = [];
    const coordination = {
      takeLease: store.takeLease.bind(store),
      renewLease: store.renewLease.bind(store),
      endLease: store.endLease.bind(store),
      readLedger: store.readLedger.bind(store),
      writeLedger: store.writeLedger.bind(store),
    };
    const access = {
      store: coordination,
      health: { fails: (): boolean => false },
      probe: (): Promise<void> => Promise.resolve(),
    };
    const links = {
      node: process,
      nodeOf: (): string | undefined => undefined,
      hasEnded: (): Promise<boolean> => Promise.resolve(false),
    };
    const lease = new Lease({
      process,
      clock: { nowMs: () => this.nowMs } as never,
      access: access as never,
      links: links as never,
      proofMs: LEASE_MS,
      isTold: false,
      about: () => ({
        node: process,
        leaseMs: LEASE_MS,
        types: [],
        isTaking: true,
      }),
      lost: () => calls.push("lost"),
      rewound: () => calls.push("rewound"),
      changed: () => calls.push("changed"),
      revoked: () => {},
      hurry: () => {},
      warn: () => calls.push("warn"),
    });
    return { lease, calls, access, coordination, links };
  }

  /** Lets time pass in which only this lease is renewed. */
  async pass(ms: number, lease: Lease): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += RENEW_MS) {
      this.nowMs += RENEW_MS;
      await lease.renew();
    }
  }
}

Deno.test("a round whose probe is answered late doesn't end the lease that the next round is taking", async () => {
  const { lease, calls, access, coordination } = new Replicas().start("a");
  const probe = Promise.withResolvers<void>();
  access.health.fails = () => true;
  access.probe = () => probe.promise;
  const late = lease.renew();

  access.health.fails = () => false;
  const { renewLease } = coordination;
  coordination.renewLease = async (id, about) => {
    coordination.renewLease = renewLease;
    const leases = await renewLease(id, about);
    probe.resolve();
    await late;
    return leases;
  };
  await lease.renew();
  await lease.renew();
  assert.equal(lease.isSure, true);
  assert.deepEqual(calls, ["changed"]);
});

Deno.test("a round that hears late of the end of an earlier lease leaves the present one alone", async () => {
  const { lease, calls, coordination } = new Replicas().start("a");
  await lease.renew();
  lease.replace();
  const { endLease } = coordination, answer = Promise.withResolvers<void>();
  coordination.endLease = async (id) => {
    coordination.endLease = endLease;
    const wasThere = await endLease(id);
    await answer.promise;
    return wasThere;
  };
  const late = lease.renew();
  await lease.renew();
  const { id } = lease;

  answer.resolve();
  await late;
  await lease.renew();
  assert.deepEqual([lease.id, lease.isSure], [id, true]);
  assert.ok(!calls.includes("lost"));
});

Deno.test("a process that finds a rewind makes the others start over, unless its own lease was gone", async () => {
  for (const wasGone of [false, true]) {
    const replicas = new Replicas();
    const a = replicas.start("a"), b = replicas.start("b");
    await b.lease.renew();
    await a.lease.renew();
    if (wasGone) await replicas.store.endLease(a.lease.id);
    a.lease.startOver();
    await a.lease.renew();
    await b.lease.renew();
    assert.equal(b.calls.includes("rewound"), !wasGone);
  }
});

Deno.test("the renewal that ends a doubt reports a change, and one of a sure lease doesn't", async () => {
  const replicas = new Replicas(), { lease, calls } = replicas.start("a");
  await lease.renew();
  await replicas.pass(1_000, lease);
  assert.deepEqual(calls.splice(0), ["changed"]);

  replicas.nowMs += LEASE_MS;
  assert.equal(lease.isSure, false);
  await lease.renew();
  assert.deepEqual(calls, ["changed"]);
});

Deno.test("a renewal that is answered after a whole lease ends no doubt, and reports no change", async () => {
  const replicas = new Replicas(), { lease, calls } = replicas.start("a");
  await lease.renew();
  const slow = lease.renew();
  replicas.nowMs += LEASE_MS;
  await slow;
  assert.deepEqual([lease.isSure, calls], [false, ["changed"]]);
});

Deno.test("a host is asked about a process only once that is silent and has lost its connection, one question at a time", async () => {
  const peers = [
    { wasConnected: true, isConnected: false, silentMs: 3_000, questions: 1 },
    { wasConnected: true, isConnected: false, silentMs: 500, questions: 0 },
    { wasConnected: true, isConnected: true, silentMs: 3_000, questions: 0 },
    { wasConnected: false, isConnected: false, silentMs: 3_000, questions: 0 },
  ];
  for (const peer of peers) {
    const replicas = new Replicas(), { lease, links } = replicas.start("a");
    let questions = 0;
    links.hasEnded = () => new Promise(() => questions++);
    links.nodeOf = () => peer.wasConnected ? "b" : undefined;
    await replicas.start("b").lease.renew();
    await lease.renew();
    links.nodeOf = () => peer.isConnected ? "b" : undefined;
    await replicas.pass(peer.silentMs, lease);
    assert.deepEqual({ ...peer, questions }, peer);
  }
});

Deno.test("a ledger of silences that can't be written gets one warning, and hurries no renewal", async () => {
  const store = new MemoryStore(), renewLease = store.renewLease.bind(store);
  let renewals = 0;
  store.renewLease = (id, about) => (renewals++, renewLease(id, about));
  // It works in the end, since renewals without a pause would never let the simulated time pass.
  store.writeLedger = () =>
    renewals < 100
      ? Promise.reject(new Error("permission denied"))
      : Promise.resolve(true as never);
  const dead = { node: "dead", leaseMs: LEASE_MS, types: [], isTaking: true };
  await store.takeLease("dead.1", JSON.stringify(dead));
  const { sim, members: [member] } = await cluster(
    1,
    { seed: 1 },
    { topologies: {}, durable: { store } },
  );
  await sim.advanceAsync(7_000);
  assert(renewals <= 7_000 / RENEW_MS + 3, `${renewals} renewals`);
  assert.equal(reported(member, "lease_revoked").length, 1);
  assert.deepEqual(reported(member, "store_failed"), []);
  assert.deepEqual(
    reported(member, "store_warning").map((it) => Object(it).message),
    [
      "Cannot store how long other replicas have been silent: permission denied",
    ],
  );
  await sim.settle(member.node.stop());
});
