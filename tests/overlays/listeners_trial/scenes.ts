/**
 * Short random scenes, each named after the rule that it checks.
 *
 * @module
 */
import assert from "node:assert/strict";
import { stepsOf } from "../../operations/procedure.ts";
import { key } from "../worlds.ts";
import {
  type Counted,
  ipOf,
  type Lan,
  listen,
  type Member,
  range,
} from "./lan.ts";

export const scenes: Record<string, (lan: Lan) => Promise<void>> = {
  "a member's listeners get all types in one order": oneOrder,
  "a listener's exit repeats nothing, and loses only events of its burst":
    listenerExits,
  "a publisher's exit delivers all events, or warns once": publisherExits,
  "a late network causes a gap only if events were missed": lateNetwork,
  "a slow device doesn't delay fast ones": slowDevice,
  "a client's flush names the silent members that lack its events":
    clientFlushes,
  "two rotations lose nothing, and then only the latest key joins":
    twoRotations,
};

const types = ["on", "off", "dim"];

/** Time in which nodes meet and learn each other's subscriptions, in ms. */
const meetMs = 5_000;

function burst(lan: Lan, { bus }: Member, sent: Counted[], count: number) {
  for (const n of range(count, sent.length)) {
    sent.push({ type: lan.pick(types), n });
    bus.publish(sent[n]!);
  }
}

async function oneOrder(lan: Lan) {
  const { pick, below, wait, sim: { network } } = lan;
  const publisher = await lan.member(1);
  const subscriber = await lan.member(2), { bus } = subscriber;
  const sent: Counted[] = [], calls: number[] = [];
  const listeners = range(2 + below(4)).map(() => {
    const list = range(1 + below(2)).map(() => pick([...types, "*"]));
    bus.on(list, ({ n }) => calls.push(n));
    return { list, got: listen(subscriber, list) };
  });
  // These await one event of the last burst, which may follow a pause, and then unsubscribe.
  const awaited = range(below(3)).map(() => {
    const got: number[] = [], first = Promise.withResolvers<void>();
    const { unsubscribe } = bus.on("last", ({ n }) => {
      got.push(n);
      calls.push(n);
      first.resolve();
    });
    first.promise.then(unsubscribe);
    return got;
  });
  await wait(meetMs);
  network.setConditions({ lossRate: pick([0, 0.05]) });
  for (const count of [below(10), below(100), pick([5, 1_100, 2_500])]) {
    if (below(3) === 0) lan.unplug(2);
    await wait(below(2_000));
    burst(lan, publisher, sent, count);
  }
  const last = range(3, sent.length).map((n) => ({ type: "last", n }));
  for (const event of last) publisher.bus.publish(event);
  network.heal();
  await wait(3_000);
  network.setConditions({ lossRate: 0 });
  await wait(3_000);
  assert.equal(calls.findIndex((n, at) => n < calls[at - 1]!), -1, "misplaced");
  for (const got of awaited) assert.deepEqual(got, [sent.length]);
  for (const { list, got } of listeners) {
    const wanted = [...sent, ...last].filter(({ type }) =>
      list.includes("*") || list.includes(type)
    );
    assert.deepEqual(got, wanted.map(({ n }) => n));
  }
}

async function listenerExits(lan: Lan) {
  const { below, wait } = lan;
  const publisher = await lan.member(1),
    start = await lan.program(2);
  const sent: Counted[] = [], got: number[] = [], mayBeLost = new Set<number>();
  let gaps = 0;
  for (const exits of [true, true, false]) {
    const { run, bus } = await start(), count = 1 + below(200);
    const fatal = exits ? sent.length + below(count) : Infinity;
    for (const type of types) {
      bus.on(type, ({ n }) => {
        if (run.hasEnded) return;
        got.push(n);
        if (n === fatal) run.exit();
      }, { onMissed: () => gaps++ });
    }
    if (below(2)) {
      const slowLoop = run.client?.subscribe(types) ??
        run.node!.overlays.subscribe("bus", types);
      slowLoop[Symbol.asyncIterator]().next();
    }
    await wait(meetMs);
    burst(lan, publisher, sent, count);
    for (const { n } of sent.slice(fatal + 1)) mayBeLost.add(n);
    await wait(500);
    burst(lan, publisher, sent, below(20));
    await wait(500 + below(3_000));
    assert.deepEqual([run.hasEnded, run.warnings], [exits, []]);
  }
  const due = range(sent.length).filter((n) =>
    !mayBeLost.has(n) || got.includes(n)
  );
  assert.deepEqual({ got, gaps }, { got: due, gaps: 0 });
}

async function publisherExits(lan: Lan) {
  const { pick, below, wait } = lan;
  const delayMs = pick([1, 40]);
  lan.sim.network.setConditions({ delayMsMin: delayMs, delayMsMax: delayMs });
  const got = listen(await lan.member(1), "price");
  await wait(meetMs);
  const publisher = await lan.member(2), { run, bus } = publisher;
  if (below(2)) listen(publisher, "price");
  const ageMs = pick([0, below(250), meetMs]);
  if (ageMs > 0) await wait(ageMs);
  const [count, bytes] = pick([
    [1, 10],
    [20, 100],
    [1 + below(1_000), 100],
    [1, below(200_000)],
  ]);
  const text = "x".repeat(bytes);
  for (const n of range(count)) bus.publish({ type: "price", n, text });
  run.exit();
  await wait(meetMs);
  assert.deepEqual(got, range(got.length));
  assert.deepEqual(
    run.warnings.map((line) => /overlay .*, stopped: /.test(line)),
    got.length < count ? [true] : [],
  );
  if (ageMs === meetMs && count * bytes <= 2_000) {
    assert.equal(got.length, count);
  }
}

/** Each device publishes its own type, and listens to those of some others. Unicast overlays lack this rule. */
async function lateNetwork(lan: Lan) {
  const { pick, below, wait, sim: { network } } = lan;
  lan.form = pick(["group", "name"]);
  const hosts = range(2 + below(4), 1), devices = [];
  const lateInterface = below(2) ? network.host(ipOf(pick(hosts))) : undefined;
  lateInterface?.setInterface(pick(["down", "deleted"]));
  lan.unplug(...hosts);
  for (const host of hosts) {
    const member = await lan.node(host);
    // Nobody misses this event, which precedes all subscriptions.
    member.bus.publish({ type: `from${host}`, n: -1 });
    await wait(below(700));
    devices.push({ host, member, publishesOffline: below(3) === 0 });
  }
  const listeners = [];
  for (const { host, member } of devices) {
    const sources = devices.filter((other) => other.host !== host && below(3));
    const listener = below(3) ? member : await lan.client(host);
    listeners.push({
      sources,
      got: listen(listener, sources.map((it) => `from${it.host}`)),
    });
  }
  await wait(1_500 + below(2_000));
  for (const { host, member, publishesOffline } of devices) {
    if (publishesOffline) member.bus.publish({ type: `from${host}`, n: 0 });
  }
  await wait(below(2_000));
  network.heal();
  lateInterface?.setInterface("up");
  await wait(15_000);
  for (const { host, member } of devices) {
    member.bus.publish({ type: `from${host}`, n: 1 });
  }
  await wait(1_000);
  for (const { sources, got } of listeners) {
    const gaps = sources.some((it) => it.publishesOffline) ? ["gap"] : [];
    assert.deepEqual(got, [...gaps, ...sources.map(() => 1)]);
  }
}

async function slowDevice(lan: Lan) {
  const { below, wait, now } = lan;
  const camera = await lan.node(1), tablet = await lan.node(2);
  const delaysMs: number[] = [],
    sentAtMs: number[] = [],
    hosts = range(1 + below(2), 3);
  for (const host of hosts) {
    const { bus } = await lan.node(host);
    bus.on("picture", ({ n }) => delaysMs.push(now() - sentAtMs[n]!));
  }
  const got = listen(tablet, "picture");
  await wait(meetMs);
  tablet.run.downlink = {
    bitsPerMs: 200 + below(600),
    // Behind a shorter queue, it can answer within 30 ms, and the others then wait for it.
    queueMsMax: 70 + below(280),
  };
  for (const n of range(4)) {
    sentAtMs.push(now());
    camera.bus.publish({ type: "picture", n, text: "x".repeat(60_000) });
    await wait(400);
  }
  assert(got.length < 4, "the tablet keeps up");
  assert.equal(delaysMs.length, 4 * hosts.length);
  assert(Math.max(...delaysMs) < 200, `delays of ${delaysMs} ms`);
  tablet.run.downlink = undefined;
  await wait(meetMs);
  assert.deepEqual(got, range(4));
}

async function clientFlushes(lan: Lan) {
  const { pick, below, wait, sim } = lan;
  const node = await lan.node(1), client = await lan.client(1);
  const neighbour = await lan.client(1, {
    settings: { member_name: "neighbour" },
  });
  const devices = range(3, 2).map((host) => ({ host, type: pick(types) }));
  for (const { host, type } of devices) {
    listen(await lan.member(host), type);
  }
  await wait(meetMs);
  for (const _round of range(2)) {
    const silent = devices.filter(() => below(2)), own: Counted[] = [];
    lan.unplug(...silent.map(({ host }) => host));
    burst(lan, pick([node, neighbour]), [], below(3));
    burst(lan, client, own, below(4));
    burst(lan, pick([node, neighbour]), [], below(3));
    await wait(pick([0, 3_000]));
    const names = silent.filter((it) =>
      own.some(({ type }) => type === it.type)
    )
      .map(({ host }) => `node${host}`);
    assert.deepEqual(await sim.settle(client.bus.flush()), names);
    assert.deepEqual(await sim.settle(client.bus.flush()), names, "again");
    sim.network.heal();
    await wait(3_000);
    assert.deepEqual(await sim.settle(client.bus.flush()), []);
  }
}

/** The manual's steps: who changes, and to which keys. */
function rotation(from: string, to: string) {
  const steps = stepsOf(
    "Rotate an overlay's key",
    (name) => name === "OLD" ? from : to,
  );
  return steps.flatMap(({ lead, settings }) =>
    lead.toLowerCase().match(/nodes|clients/g)!
      .map((who) => [who, { symmetric_key: from, ...settings }] as const)
  );
}

async function twoRotations(lan: Lan) {
  const { pick, below, wait, sim } = lan;
  const nodes = [await lan.node(1), await lan.node(2)], sent: Counted[] = [];
  const clients = [await lan.client(1)],
    atClients = [listen(clients[0]!, types)];
  const atNodes = nodes.map((node) => listen(node, types));
  const publish = async () => {
    burst(lan, pick([...nodes, clients.at(-1)!]), sent, 1);
    await wait(1_000);
  };
  await wait(meetMs);
  for (
    const [who, keys] of [
      ...rotation(key, "second"),
      ...rotation("second", "third"),
    ]
  ) {
    if (who === "clients") {
      const settings = { ...keys, member_name: `successor${clients.length}` };
      clients.push(await lan.client(1, { settings }));
      atClients.push(listen(clients.at(-1)!, types));
      await publish();
      await clients.at(-2)!.run.stop();
      await publish();
      continue;
    }
    for (const host of below(2) ? [1, 2] : [2, 1]) {
      const { overlays } = nodes[host - 1]!.run.node!;
      await sim.settle(
        overlays.reconfigure("bus", { ...lan.settingsOf(host), ...keys }),
      );
      await publish();
    }
  }
  for (const got of [...atNodes, [...new Set(atClients.flat())]]) {
    assert.deepEqual(got, range(sent.length));
  }
  assert.deepEqual(
    [...nodes, ...clients].flatMap(({ run }) => run.warnings),
    [],
  );

  const join = async (host: number, symmetric_key: string) =>
    listen(
      await lan.node(host, { settings: { symmetric_key } }),
      types,
    );
  const newcomers = [
    await join(3, "third"),
    await join(4, pick([key, "second"])),
  ];
  await wait(meetMs);
  await publish();
  assert.deepEqual(newcomers, [[sent.length - 1], []]);
}
