// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { RestWorld, users } from "../http/rest_world.ts";
import { add, Nodes, room } from "../keyed/rooms.ts";

const [first, second, gone] = ["n@10.0.0.1", "n@10.0.0.2", "n@10.0.0.99"];

const fails = (): never => {
  throw new Error("too many requests");
};

/** Starts a host of rooms that looks its cluster up in these places. */
async function host(all: Nodes, ...connect: any[]): Promise<any> {
  const node = await all.start({
    distribution: { cookie: "biscuit", connect },
  });
  node.host("room", room, { store: false });
  return node;
}

async function secondsUntilReady(all: Nodes, node: any): Promise<number> {
  const beganMs = all.sim.clock.nowMs();
  await all.until(() => node.health().isReady);
  return Math.round((all.sim.clock.nowMs() - beganMs) / 1_000);
}

function warnings(all: Nodes, wanted = "cluster_not_found"): string[] {
  return all.seen("distribution_warning")
    .filter(({ reason }) => reason === wanted).map(({ message }) => message);
}

const lonely: Record<string, [places: unknown[], seconds: number]> = {
  "an empty answer": [[() => []], 2],
  "an answer with only itself": [[() => [first]], 2],
  "a DNS name that doesn't exist": [[{ dns: "missing" }], 2],
  "an SRV name that doesn't exist": [[{ srv: "missing.example" }], 2],
  "its own address in DNS": [[{ dns: "own" }], 2],
  "an answer with itself and a node that is gone": [[() => [first, gone]], 4],
  "a node that is gone, by name": [[gone], 2],
  "an EPMD that is gone": [[{ epmd: "10.0.0.99" }], 2],
  "an answer with only a node that is gone": [[() => [gone]], 45],
  "a stale answer of DNS": [[{ dns: "stale" }], 45],
};

for (const [name, [places, seconds]] of Object.entries(lonely)) {
  Deno.test(`a host with ${name} is ready after ${seconds} s`, async () => {
    await using all = new Nodes();
    all.sim.network.dns.setName("own", ["10.0.0.1"]);
    all.sim.network.dns.setName("stale", ["10.0.0.99"]);
    const node = await host(all, ...places);
    assert.equal(await secondsUntilReady(all, node), seconds);
    await all.pass(60_000);
    assert.deepEqual(node.health(), { isReady: true, blockers: [] });
    assert.equal(warnings(all).length, seconds === 45 ? 1 : 0);
  });
}

const unanswered: Record<string, unknown[]> = {
  "a function that fails": [fails],
  "a function that hangs": [() => new Promise(() => {})],
  "an API of Kubernetes that is gone": [{
    kubernetes: "app=a",
    api: "http://10.0.0.99",
  }],
  "an empty place beside one that fails": [() => [], fails],
};

for (const [name, places] of Object.entries(unanswered)) {
  Deno.test(`a host with ${name} never becomes a cluster of one`, async () => {
    await using all = new Nodes();
    const node = await host(all, ...places);
    for (const _ of "ab") await all.pass(50_000);
    assert.equal(node.health().isReady, false);
    await assert.rejects(
      all.settle(node.actor("room", "1").ask(add)),
      /may run elsewhere/,
    );
    assert.equal(warnings(all).length, 1);
  });
}

Deno.test("a host that searches gives the cause, warns, and joins its cluster after a long outage of the lookup", async () => {
  await using all = new Nodes();
  const old = await host(all, () => []);
  await all.settle(old.actor("room", "1").ask(add));
  let find: () => string[] = fails;
  const node = await host(all, function fails() {
    return find();
  });
  const ask = () => all.settle(node.actor("room", "1").ask(add));
  await assert.rejects(ask(), /room\/1.*a lookup of the cluster has failed/);
  const cause =
    "a lookup of the cluster has failed (Cannot find nodes with fails: too many requests)";
  assert.deepEqual(node.health(), {
    isReady: false,
    blockers: ["keyed/room"],
    cause,
  });
  await all.pass(60_000);
  assert(warnings(all)[0]!.includes(`within 45 s, and isn't ready: ${cause}.`));
  find = () => [first];
  await all.until(() => node.health().isReady);
  assert.equal(await ask(), 2);
  assert.equal(warnings(all).length, 1);
});

Deno.test("a host whose first lookups fail is ready when it has the keys of the cluster in view", async () => {
  await using all = new Nodes();
  const old = await host(all, () => []);
  await all.settle(old.actor("room", "1").ask(add));
  let lookups = 0;
  const next = await host(all, () => ++lookups < 5 ? fails() : [first]);
  assert.equal(await secondsUntilReady(all, next), 4);
  await all.settle(old.stop());
  assert.equal(await all.settle(next.actor("room", "1").ask(add)), 2);
  assert.deepEqual(all.seen("state_lost"), []);
});

Deno.test("a host whose lookups fail is ready once a ready host has found it", async () => {
  await using all = new Nodes();
  const listed: string[] = [];
  await secondsUntilReady(all, await host(all, () => listed));
  const next = await host(all, fails);
  await all.pass(10_000);
  assert(!next.health().isReady);
  listed.push(second);
  assert(await secondsUntilReady(all, next) <= 5);
  assert.deepEqual(warnings(all), []);
});

Deno.test("two hosts that search don't make each other ready, until one has found the cluster", async () => {
  await using all = new Nodes();
  let find: () => string[] = fails;
  const one = await host(all, () => find()),
    other = await host(all, first, fails);
  await all.pass(20_000);
  assert.deepEqual([one, other].map((node) => node.health().isReady), [
    false,
    false,
  ]);
  find = () => [second];
  assert(await secondsUntilReady(all, other) <= 2);
});

Deno.test("a listed node that is reached ends the search, also if it hosts nothing and another place fails", async () => {
  await using all = new Nodes();
  await all.start({ distribution: { cookie: "biscuit" } });
  assert.equal(
    await secondsUntilReady(all, await host(all, () => [first], fails)),
    2,
  );
});

Deno.test("lookups come each second only during the search", async () => {
  await using all = new Nodes();
  let lookups = 0;
  const countIn = async (ms: number) => {
    lookups = 0;
    await all.pass(ms);
    return lookups;
  };
  const connect = [() => (lookups++, fails())];
  const node = await all.start({
    distribution: { cookie: "biscuit", connect },
  });
  await all.pass(500);
  assert.equal(await countIn(20_000), 4);
  assert(node.health().isReady, "it hosts nothing");
  node.host("room", room, { store: false });
  await all.pass(500);
  assert.equal(await countIn(20_000), 20);
  await all.pass(30_000);
  assert.equal(await countIn(20_000), 4);
});

for (
  const [polling_interval, seconds] of [[undefined, 3], [5_000, 5], [8_000, 8]]
) {
  Deno.test(`with the polling_interval ${polling_interval}, a new answer counts after ${seconds} s`, async () => {
    await using all = new Nodes();
    await secondsUntilReady(all, await host(all));
    all.sim.network.dns.setName("web", ["10.0.0.3"]);
    // This host answers at once that it has no such node.
    all.sim.host("10.0.0.3");
    const node = await host(all, { dns: "web", polling_interval });
    all.sim.clock.setTimeout(
      () => all.sim.network.dns.setName("web", ["10.0.0.1"]),
      2_500,
    );
    assert.equal(await secondsUntilReady(all, node), seconds);
  });
}

Deno.test("a node that stops during its search doesn't warn later", async () => {
  await using all = new Nodes();
  await all.settle((await host(all, fails)).stop());
  await all.pass(60_000);
  assert.deepEqual(warnings(all), []);
});

for (
  const [cookies, hosts, count] of [
    [false, true, 2],
    [false, false, 0],
    [true, true, 0],
  ] as const
) {
  Deno.test(`nodes ${cookies ? "with" : "without"} a cookie that see each other and host ${hosts ? "keys" : "nothing"} warn ${count} times`, async () => {
    await using all = new Nodes();
    for (let started = 0; started < 2; started++) {
      const node = await all.start({
        topologies: { gossip: { announce: true } },
        ...cookies && { distribution: { cookie: "biscuit" } },
      });
      await all.pass(10_000);
      if (hosts) node.host("room", room, { store: false });
    }
    await all.pass(60_000);
    const messages = warnings(all, "no_cookie");
    assert.equal(messages.length, count);
    for (const message of messages) {
      assert.match(message, /n@10.0.0.[12].* room.*distribution\.cookie/);
    }
  });
}

Deno.test("/readyz gives the cause, without names or addresses", async () => {
  await using world = await RestWorld.start(
    users,
    undefined,
    undefined,
    {},
    {
      name: first,
      distribution: { cookie: "biscuit", connect: [() => [gone]] },
    },
  );
  world.node.host("room", room, { store: false });
  await world.sim.advanceAsync(20_000);
  const { status, json } = await world.ask("GET", "/readyz");
  assert.equal(status, 503);
  assert.equal(
    json.detail,
    "Not ready: the lookup of the cluster lists only nodes that can't be reached, and not this one",
  );
  assert(world.node.health().cause!.endsWith(`(${gone})`));
});

/** Serves the API of Kubernetes, which always gives this answer. Returns the times of the requests, in ms. */
function serveApi(all: Nodes, head: string, body = ""): number[] {
  const times: number[] = [];
  all.sim.host("10.0.0.98").tcp.listen(
    { address: "10.0.0.98", port: 80 },
    {
      listening() {},
      failed: ({ message }) => assert.fail(message),
      accepted: (socket) => ({
        received(): void {
          times.push(all.sim.clock.nowMs());
          socket.write(
            new TextEncoder().encode(`HTTP/1.0 ${head}\r\n\r\n${body}`),
          );
          socket.close();
        },
        drained() {},
        closed() {},
      }),
    },
  );
  return times;
}

const inApi = { kubernetes: "app=a", api: "http://10.0.0.98" };

Deno.test("a host whose selector matches no service says so, and isn't ready as a cluster of one", async () => {
  await using all = new Nodes();
  serveApi(all, "200 OK", '{"items":[]}');
  const node = await host(all, inApi);
  await all.pass(10_000);
  assert.equal(node.health().isReady, false);
  assert.match(node.health().cause, /no service in the namespace default/);
  const [refused, ...more] = all.seen("discovery_refused");
  assert.match(refused!.advice, /labels of services/);
  assert.deepEqual(more, []);
});

Deno.test("a host obeys the Retry-After of Kubernetes, also while it searches for its cluster", async () => {
  for (const [seconds, first, last] of [[20, 20, 20], [2, 2, 5]] as const) {
    await using all = new Nodes();
    const times = serveApi(all, `429 Busy\r\nRetry-After: ${seconds}`);
    await host(all, inApi);
    await all.pass(35_000);
    await all.pass(35_000);
    const pauses = times.slice(1).map((atMs, at) =>
      Math.floor((atMs - times[at]!) / 1_000)
    );
    assert.deepEqual([Math.min(...pauses), pauses.at(-1)], [first, last]);
    assert.equal(all.seen("discovery_refused")[0]!.retryInMs, last * 1_000);
  }
});
