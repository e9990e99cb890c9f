/**
 * What the first release did: by default where that adds to the second one, otherwise with `rookery/compat`.
 *
 * @module
 */
import assert from "node:assert/strict";
import * as rookery from "rookery";
import * as compat from "rookery/compat";
import { atom, tuple } from "rookery/etf";
import { inspectSystem } from "rookery/inspector";
import { Lifecycle } from "rookery/otp";
import { simulation } from "rookery/sim";
import { createActor, createMachine, fromTransition } from "xstate";
import { levelOf } from "../../src/cli/log/log.ts";
import { currentPath } from "../../src/api/legacy/paths.ts";
import { scxmlOf } from "../../src/inspector/legacy/scxml.ts";
import { chartOf } from "../../src/inspector/chart/chart.ts";
import { RemoteSource } from "../../src/inspector/node/remote_source.ts";
import {
  replyOf,
  replyTerm,
  requestOf,
  requestTerm,
} from "../../src/inspector/node/request.ts";
import { everythingMachine } from "../inspector/chart/everything.ts";
import { freePort } from "../support/free_port.ts";
import { fileOf, firstRelease } from "./releases.ts";

const superuser = { username: "root", password: "a long password" };

/** Answers calls with the types of the events that it has received. */
const recorder = fromTransition((seen: string[], event: rookery.ActorEvent) => {
  if (event.type === "call") event.reply(seen.map((type) => atom(type)));
  return [...seen, event.type];
}, []);

function settingsOf(name: string): rookery.NodeSettings {
  return {
    name,
    warnings: false,
    distribution: { cookie: "test" },
    http: { superuser },
  };
}

interface Pair extends AsyncDisposable {
  readonly sim: ReturnType<typeof simulation>;
  readonly now: rookery.Node;
  readonly old: compat.Node;
  readonly oldEvents: readonly string[];
}

/** A default node and one of `rookery/compat`, connected. */
async function pair(): Promise<Pair> {
  const sim = simulation({ seed: 1 });
  const oldEvents: string[] = [];
  const now = await sim.settle(
    rookery.startNode(settingsOf("now@10.0.0.1"), sim.host("10.0.0.1")),
  );
  const old = await sim.settle(compat.startNode(
    settingsOf("old@10.0.0.2"),
    sim.host("10.0.0.2"),
    ({ type }) => oldEvents.push(type),
  ));
  await sim.advanceAsync(10_000);
  const stack = new AsyncDisposableStack();
  stack.use(now);
  stack.use(old);
  return Object.assign(stack, { sim, now, old, oldEvents });
}

function request(
  node: Pick<rookery.Node, "http">,
  path: string,
  method = "GET",
): Promise<Response> {
  const authorization = `Basic ${btoa(`root:${superuser.password}`)}`;
  return node.http!.fetch(
    new Request(`http://localhost${path}`, {
      method,
      headers: { authorization },
    }),
  );
}

async function get(
  node: Pick<rookery.Node, "http">,
  path: string,
): Promise<string> {
  const response = await request(node, path);
  assert.equal(response.status, 200, path);
  return await response.text();
}

/** Reads a stream up to the first match. */
async function first(response: Response, pattern: RegExp): Promise<string> {
  let text = "";
  for await (const bytes of response.body!) {
    text += new TextDecoder().decode(bytes);
    const match = pattern.exec(text);
    if (match) return match[1]!;
  }
  throw new Error(`The stream ended without ${pattern}: ${text}`);
}

Deno.test("connect resolves to true, and with compat to false if it fails", async () => {
  await using nodes = await pair();
  const { sim, now, old } = nodes;
  const asBoolean: Promise<boolean> = now.connect(old.name);
  const asVoid: Promise<void> = now.connect(old.name);
  assert.deepEqual(
    await Promise.all([asBoolean, asVoid, old.connect(now.name)]),
    [true, true, true],
  );

  await assert.rejects(
    sim.settle(now.connect("x@10.0.0.2")),
    rookery.DistributionError,
  );
  assert.equal(await sim.settle(old.connect("x@10.0.0.1")), false);
  await assert.rejects(old.connect("no name"), TypeError);

  await Promise.all([get(now, "/livez"), get(old, "/livez")]);
  const path = "/v1/connections/x@10.0.0.1";
  assert.equal((await sim.settle(request(now, path, "PUT"))).status, 503);
  const response = await sim.settle(request(old, path, "PUT"));
  assert.deepEqual([response.status, await response.json()], [200, {
    node: "x@10.0.0.1",
    connected: false,
  }]);
});

Deno.test("node.actor exchanges terms with a process, by each form of address", async () => {
  await using nodes = await pair();
  const { sim, now, old } = nodes;
  const named = { name: "log", node: old.name };
  for (const target of [`log@${old.name}`, "log@10.0.0.2", named, undefined]) {
    const actor = old.spawn("log", recorder);
    const handle = now.actor(target ?? actor.pid);
    assert.deepEqual(handle.address, target ? named : actor.pid);
    using monitor = handle.monitor();
    handle.cast(1);
    handle.send(tuple(atom("hello")));
    assert.deepEqual(await sim.settle(handle.call(0)), [
      atom("cast"),
      atom("info"),
    ]);
    assert.partialDeepStrictEqual(actor.snapshot(), { status: "active" });
    actor.stop();
    assert.deepEqual((await sim.settle(monitor.down)).reason, atom("shutdown"));
  }
});

Deno.test("a typed actor has a pid, joins groups, monitors, links and exits", async () => {
  await using nodes = await pair();
  const { sim, now, old } = nodes;
  const logic = fromTransition(
    (seen: string[], { type }) => [...seen, type],
    [],
  );
  const typed = now.spawn("typed", logic);
  const groups = old.groups();
  now.groups().join("jobs", typed);
  await sim.advanceAsync(1_000);
  assert.deepEqual(groups.members("jobs"), [typed.pid]);
  assert(now.groups().leave("jobs", [typed]));
  assert.deepEqual(
    await sim.settle(typed.call(1)),
    tuple(atom("error"), atom("not_understood")),
  );

  const [victim, linked, unlinked] = [
    old.spawn("victim", recorder),
    old.spawn("linked", recorder, { trapExit: true }),
    old.spawn("unlinked", recorder, { trapExit: true }),
  ];
  typed.monitor(victim);
  typed.demonitor(typed.monitor(victim));
  typed.exit(victim, atom("kill"));
  typed.link(linked);
  typed.link(unlinked);
  typed.unlink(unlinked);
  await sim.advanceAsync(1_000);
  assert.deepEqual((await sim.settle(typed.snapshot())).context, ["down"]);
  typed.stop();
  await sim.advanceAsync(1_000);
  assert.deepEqual(await sim.settle(linked.call(0)), [atom("exit")]);
  assert.deepEqual(await sim.settle(unlinked.call(0)), []);
});

Deno.test("node.rpc calls a function of another node", async () => {
  await using nodes = await pair();
  const { sim, now, old } = nodes;
  old.functions({ math: { double: (n: number) => 2 * n } });
  assert.equal(await sim.settle(now.rpc(old.name, "math", "double", [4])), 8);
});

Deno.test("peers have both times, and with compat the earlier state", async () => {
  await using nodes = await pair();
  for (
    const [node, state] of [[nodes.now, "alive"], [nodes.old, "heard"]] as const
  ) {
    const peer = node.peers()[0]!;
    assert.deepEqual([peer.state, peer.heardAtMs], [state, peer.lastSeenAtMs]);
    const { peers } = JSON.parse(await get(node, "/v1/peers"));
    assert.partialDeepStrictEqual(peers, [{
      state,
      heard_at_ms: peer.heardAtMs,
    }]);
    const lines = (await get(node, "/metrics")).split("\n");
    assert(
      lines.includes(`rookery_peers{topology="gossip",state="${state}"} 1`),
    );
    assert(
      lines.includes(
        'rookery_crowd_members{crowd="topologies/gossip/peers/crowd"} 1',
      ),
    );
  }
});

Deno.test("with compat, every reader gets the earlier event types; ?types= takes both", async () => {
  await using nodes = await pair();
  const { sim, now, old, oldEvents } = nodes;
  const iterated = Array.fromAsync(old.events, ({ type }) => type);
  const subscribed: string[] = [];
  old.events.subscribe(({ type }) => subscribed.push(type));
  const streams = await Promise.all(
    [now, old].flatMap((node) =>
      ["peer_heard", "peer_alive"].map((type) =>
        request(node, `/v1/events?types=${type}`)
      )
    ),
  );
  await using _third = await sim.settle(
    rookery.startNode(settingsOf("third@10.0.0.3"), sim.host("10.0.0.3")),
  );
  const streamed = Promise.all(
    streams.map((one) => first(one, /event: (\w+)/)),
  );
  assert.deepEqual(await sim.settle(streamed), [
    "peer_alive",
    "peer_alive",
    "peer_heard",
    "peer_heard",
  ]);
  await old.stop();
  for (const types of [oldEvents, subscribed, await iterated as string[]]) {
    assert(types.includes("peer_heard") && !types.includes("peer_alive"));
  }
});

Deno.test("with compat, a node starts although its HTTP port is taken", async () => {
  const settings = {
    topologies: {},
    warnings: false,
    http: { port: freePort(), local_token: false },
  };
  await using _owner = await rookery.startNode(settings);
  await assert.rejects(
    rookery.startNode(settings),
    rookery.HttpError,
  );
  const events: compat.NodeEvent[] = [];
  await using _waiting = await compat.startNode(
    settings,
    undefined,
    (event) => events.push(event),
  );
  assert.partialDeepStrictEqual(events, [{
    type: "http_refused",
    reason: "address_in_use",
  }]);
});

Deno.test("paths with crowd and line find their actors, and users' names stay", async () => {
  await using nodes = await pair();
  const { now } = nodes;
  const { path } = now.nodes()[0]!;
  const crowd = path.replace("/pool/", "/crowd/");
  const { actors } = JSON.parse(
    await get(now, `/v1/actors?under=${crowd}/line`),
  );
  assert.partialDeepStrictEqual(actors, [{ path: `${path}/socket` }]);
  assert.equal(
    await get(now, `/v1/chart?path=${crowd}`),
    await get(now, `/v1/chart?path=${path}`),
  );
  const levels = { "distribution/connections/crowd": "debug" } as const;
  assert.equal(levelOf(path, { level: "off", levels }), "debug");
  for (const own of ["actors/crowd/line", "overlays/crowd/members"]) {
    assert.equal(currentPath(own), own);
  }
});

Deno.test("a world without wallMs, dns, probe and prove runs a node that others reach", async () => {
  const sim = simulation({ seed: 1 });
  const { dns: _, clock, tcp, ...rest } = sim.host("10.0.0.1");
  const bare = (socket: rookery.TcpSocket): rookery.TcpSocket =>
    Object.assign(socket, { prove: undefined });
  const world: compat.World = {
    ...rest,
    clock: {
      nowMs: () => clock.nowMs() + 777,
      setTimeout: (fire, ms) => clock.setTimeout(fire, ms),
      clearTimeout: (timer) => clock.clearTimeout(timer),
    },
    tcp: {
      connect: (options, handlers) => bare(tcp.connect(options, handlers)),
      listen(options, handlers) {
        const listener = tcp.listen(options, {
          ...handlers,
          accepted: (socket, ...ends) =>
            handlers.accepted(bare(socket), ...ends),
        });
        return { close: () => listener.close() };
      },
    },
  };
  const events: rookery.NodeEvent[] = [];
  await using node = await sim.settle(
    rookery.startNode(settingsOf("a@10.0.0.1"), world, (e) => events.push(e)),
  );
  await using other = await sim.settle(
    rookery.startNode(settingsOf("b@10.0.0.1"), sim.host("10.0.0.1")),
  );
  await sim.settle(other.connect(node.name));
  await sim.advanceAsync(120_000);
  assert.equal(node.nodes().length, 1);
  assert.deepEqual(
    events.filter(({ type }) =>
      /crashed|(distribution|epmd)_refused/.test(type)
    ),
    [],
  );
  await node.stop();
  assert.equal(events.at(-1)!.atMs, world.clock.nowMs());

  const handler = inspectSystem(createActor(createMachine({})).start(), {
    clock: world.clock,
  });
  const stream = await handler(
    new Request("http://localhost/inspector/stream"),
  );
  assert.equal(
    Number(await first(stream, /"atMs":(\d+)/)),
    Math.round(world.clock.nowMs()),
  );
  handler.close();
});

Deno.test("a Lifecycle with one clock dates its events by it", () => {
  const lifecycle = new Lifecycle(() => 42);
  lifecycle.record(
    { type: "started", path: "a" },
    createActor(createMachine({})),
  );
  assert.equal(lifecycle.recent()[0]!.atMs, 42);
});

Deno.test("the inspector of an earlier node gets log, dropped and heardAtMs", async () => {
  await using nodes = await pair();
  const { sim, now, old } = nodes;
  await get(now, "/livez"); // loads the inspector
  const actor = now.erlang.spawn("log", recorder);
  const inspector = old.actor(`rookery_inspector@${now.name}`);
  async function ask(
    what: "open" | "wish" | "next",
    args: Record<string, unknown>,
  ): Promise<Record<string, unknown>> {
    const reply = replyOf(
      await sim.settle(inspector.call(requestTerm({ what, args }))),
    );
    if (reply?.type === "ok") return Object(reply.value);
    assert(reply?.type === "frame", JSON.stringify(reply));
    return JSON.parse(new TextDecoder().decode(reply.piece));
  }
  const { viewer } = await ask("open", {});
  actor.send({ type: "unseen" });
  assert.doesNotMatch(
    JSON.stringify(await ask("next", { viewer })),
    /heard|"log":/,
  );

  await ask("wish", { viewer, wish: { selected: null } });
  for (let i = 0; i < 2_000; i++) actor.send({ type: "tick" });
  const { log, dropped, facts } = await ask("next", { viewer });
  assert.equal((log as unknown[]).length, 200);
  assert.partialDeepStrictEqual(log, [{ type: "tick" }]);
  assert(Number(dropped) >= 1_800);
  assert.match(JSON.stringify(facts), /"state":"heard".*"heardAtMs":\d/);
});

Deno.test("a chart's SCXML is what the first release wrote", async () => {
  await using nodes = await pair();
  const { now } = nodes;
  assert.equal(
    scxmlOf(chartOf(everythingMachine)!),
    fileOf(firstRelease, "everything.scxml"),
  );
  const lamp = createMachine({ id: "lamp" });
  now.spawn("lamp", lamp);
  const stream = await request(now, "/inspector/stream");
  const key = await first(stream, /"name":"lamp"[^}]*"chart":"([^"]+)"/);
  for (
    const path of [
      "/v1/chart?path=actors/lamp&",
      `/inspector/charts/${encodeURIComponent(key)}?`,
    ]
  ) {
    assert.equal(
      await get(now, `${path}format=scxml`),
      scxmlOf(chartOf(lamp)!),
    );
  }
});

Deno.test("with compat, events begin when the program subscribes", async () => {
  await using nodes = await pair();
  const types = Array.fromAsync(nodes.old.events, ({ type }) => type);
  await nodes.old.stop();
  assert.deepEqual((await types).filter((type) => /^node_st/.test(type)), [
    "node_stopped",
  ]);
});

Deno.test("a selection reaches the inspector of an earlier node", async () => {
  const wished = Promise.withResolvers<unknown>();
  const source = new RemoteSource({
    node: "old@host",
    call(term) {
      const request = requestOf(term);
      assert("what" in request);
      if (request.what === "wish") wished.resolve(request.args["wish"]);
      return Promise.resolve(
        replyTerm(
          request.what === "configure"
            ? { type: "error", code: "malformed", why: "unknown" }
            : { type: "ok", value: { viewer: "1" } },
        ),
      );
    },
  });
  (await source.open()).configure({ selected: "x:1" });
  assert.deepEqual(await wished.promise, { log: false, selected: "x:1" });
});
