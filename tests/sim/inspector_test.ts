/** A node of a simulated cluster shows the actors of another one over the distribution. */
import assert from "node:assert/strict";
import { fromTransition } from "xstate";
import type { NodeSettings } from "../../mod.ts";
import type { ActorRow, Frame } from "../../src/inspector/watch/frame.ts";
import { type Logic, pool } from "../../src/otp/mod.ts";
import { type Simulation, simulation } from "../../src/sim/mod.ts";
import { as, RestWorld, users } from "../http/rest_world.ts";
import { configuredOnly } from "../support/sim_distribution.ts";

/** Two connected nodes: `a`, which receives the requests, and `b`. */
class Pair implements AsyncDisposable {
  private constructor(
    readonly sim: Simulation,
    readonly a: RestWorld,
    readonly b: RestWorld,
  ) {}

  static async start(
    ofB: NodeSettings = {},
    ofA: NodeSettings = {},
  ): Promise<Pair> {
    const sim = simulation({ seed: 11 });
    const node = (name: string, address: string, more: NodeSettings) =>
      RestWorld.start(
        users,
        sim,
        address,
        {},
        {
          ...configuredOnly({ net_ticktime: 20 }),
          ...more,
          name: `${name}@${address}`,
        },
      );
    const a = await node("a", "10.0.0.1", ofA);
    const b = await node("b", "10.0.0.2", ofB);
    const pair = new Pair(sim, a, b);
    await a.done(a.node.connect(b.node.name));
    return pair;
  }

  /** Sends a request about `b` to `a`. */
  async request(method: string, path: string, json?: unknown) {
    const target = `${path}${path.includes("?") ? "&" : "?"}node=${nameOfB}`;
    const sent = { as: as.root, ...(json !== undefined && { json }) };
    const response = await this.a.done(this.a.send(method, target, sent));
    const { status } = response;
    return { status, text: await response.text() };
  }

  /** Opens a stream of `b` through `a`. */
  async openStream(): Promise<FrameStream> {
    const path = `/inspector/stream?node=${nameOfB}`;
    const response = await this.a.done(
      this.a.send("GET", path, { as: as.root }),
    );
    assert.equal(response.status, 200, "the inspector shows it");
    return new FrameStream(this.a, response.body!.getReader());
  }

  /** State of the actor on `b` that serves remote inspectors. */
  get inspectorState(): string | undefined {
    return [...this.b.node.tree()]
      .find(({ path }) => path === "distribution/inspector")?.state;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const world of [this.a, this.b]) await world.node.stop();
    assert.deepEqual(this.sim.network.openSockets(), [], "sockets left open");
    this.sim.advance(1_000);
    assert.equal(this.sim.clock.timersWaiting, 0, "timers left behind");
  }
}

const nameOfB = "b@10.0.0.2";

/** A stream of frames as a browser receives it. */
class FrameStream {
  readonly #world: RestWorld;
  readonly #reader: ReadableStreamDefaultReader<Uint8Array>;
  readonly #decoder = new TextDecoder();
  #text = "";

  constructor(
    world: RestWorld,
    reader: ReadableStreamDefaultReader<Uint8Array>,
  ) {
    this.#world = world;
    this.#reader = reader;
  }

  /** Type and data of the next event. */
  async next(): Promise<readonly [type: string, data: unknown]> {
    while (!this.#text.includes("\n\n")) {
      const { done, value } = await this.#world.done(
        this.#reader.read(),
      );
      assert(!done, "the stream continues");
      this.#text += this.#decoder.decode(value, { stream: true });
    }
    const end = this.#text.indexOf("\n\n");
    const event = this.#text.slice(0, end);
    this.#text = this.#text.slice(end + 2);
    const type = /^event: (.*)$/m.exec(event)?.[1] ?? "comment";
    const data = /^data: (.*)$/m.exec(event)?.[1];
    return [type, data === undefined ? undefined : JSON.parse(data)];
  }

  /** The id for requests that change the view. */
  async viewer(): Promise<string> {
    while (true) {
      const [type, data] = await this.next();
      if (type === "hello") return (data as { readonly viewer: string }).viewer;
      assert.equal(type, "comment");
    }
  }

  /** The next frame that matches. */
  async frame(isIt: (frame: Frame) => boolean = () => true): Promise<Frame> {
    for (let left = 1_000; left > 0; left--) {
      const [type, data] = await this.next();
      if (type === "frame" && isIt(data as Frame)) return data as Frame;
      assert.notEqual(type, "bye", JSON.stringify(data));
    }
    throw new Error("There is no such frame");
  }

  /** The reason for its end. */
  async end(): Promise<string> {
    for (let left = 10_000; left > 0; left--) {
      const [type, data] = await this.next();
      if (type === "bye") return (data as { readonly reason: string }).reason;
    }
    throw new Error("It does not end");
  }

  async close(): Promise<void> {
    await this.#reader.cancel();
  }
}

function rowOf(rows: readonly ActorRow[] | undefined, name: string): ActorRow {
  const row = rows?.find((row) => row.name === name);
  assert(row, `there is no ${name}`);
  return row;
}

const idle = fromTransition((count: number) => count + 1, 0);

Deno.test("a node shows the actors of another: tree, charts, selection and facts", async () => {
  await using pair = await Pair.start();
  const { a, b } = pair;
  b.node.erlang.spawn("counter", idle);
  const about = await pair.request("GET", "/inspector/about");
  assert.deepEqual(JSON.parse(about.text).nodes, [
    { name: a.node.name, isSelf: true },
    { name: b.node.name, isSelf: false },
  ]);
  assert.equal(pair.inspectorState, "quiet");
  const stream = await pair.openStream();
  const viewer = await stream.viewer();
  const { all, lifecycle } = await stream.frame();
  assert.equal(pair.inspectorState, "watched");
  const counter = rowOf(all, "counter");
  assert(lifecycle!.some(({ path }) => path === "actors/counter"));
  const selecting = await pair.request("POST", `/inspector/viewers/${viewer}`, {
    selected: counter.id,
  });
  assert.equal(selecting.status, 204);
  const { detail } = await stream.frame(({ detail }) => detail !== undefined);
  assert.equal(detail!.id, counter.id);
  const { facts } = await stream.frame(({ facts }) =>
    facts?.connections[0] !== undefined
  ).catch(() => ({ facts: undefined }));
  assert.equal(facts?.connections[0]?.node, a.node.name);
  const { chart } = rowOf(all, "listener");
  const drawn = await pair.request("GET", `/inspector/charts/${chart}`);
  assert.equal(JSON.parse(drawn.text).id, "listener");
  assert.equal(
    (await pair.request("GET", "/inspector/charts/none")).status,
    404,
  );
  await stream.close();
  await pair.sim.advanceAsync(20_000);
  assert.equal(pair.inspectorState, "quiet", "no viewer is left");
});

Deno.test("events on the other node appear live, and its actors can be restarted from here", async () => {
  await using pair = await Pair.start();
  const counter = pair.b.node.erlang.spawn("counter", idle);
  const stream = await pair.openStream();
  const viewer = await stream.viewer();
  const before = rowOf((await stream.frame()).all, "counter");
  await pair.request("POST", `/inspector/viewers/${viewer}`, {
    selected: before.id,
  });
  counter.send({ type: "tick" });
  const { steps } = await stream.frame(({ steps = [] }) =>
    steps.some(({ type }) => type === "tick")
  );
  assert(steps!.some(({ to }) => to === before.id));
  const act = (action: string, id: string) =>
    pair.request("POST", "/inspector/actions", { action, id });
  const done = await act("restart", before.id);
  assert.equal(done.status, 200, done.text);
  const { gone, rows } = await stream.frame(({ gone = [] }) =>
    gone.includes(before.id)
  );
  assert(gone!.includes(before.id));
  assert.notEqual(rowOf(rows, "counter").id, before.id);
  assert.equal((await act("restart", before.id)).status, 404);
  assert.equal(
    (await act("crash", rowOf(rows, "counter").id)).status,
    403,
    "not without --allow-chaos",
  );
  await stream.close();
});

Deno.test("another node's actors can be crashed from here only if both settings allow it", async () => {
  for (const [ofA, ofB] of [[false, true], [true, false], [true, true]]) {
    await using pair = await Pair.start(
      { allow_chaos: ofB! },
      { allow_chaos: ofA! },
    );
    pair.b.node.erlang.spawn("counter", idle);
    const stream = await pair.openStream();
    const { id } = rowOf((await stream.frame()).all, "counter");
    const action = { action: "crash", id };
    const { status } = await pair.request("POST", "/inspector/actions", action);
    const isAllowed = ofA! && ofB!;
    assert.equal(status, isAllowed ? 200 : 403);
    const { events } = pair.b;
    const crashed = events.some(({ type }) => type === "actor_crashed");
    assert.equal(crashed, isAllowed);
    await stream.close();
  }
});

Deno.test("5,000 actors of another node are complete", async () => {
  await using pair = await Pair.start();
  const poolRef = pair.b.node.erlang.spawn(
    "pool",
    pool({ logic: idle }) as Logic,
  );
  for (let i = 0; i < 5_000; i++) {
    poolRef.send({ type: "pool.start", id: `m${i}`, input: undefined } as {
      type: string;
    });
  }
  const stream = await pair.openStream();
  const { all } = await stream.frame();
  assert(all!.length > 5_000, `${all!.length} rows`);
  rowOf(all, "m4999");
  await stream.close();
});

Deno.test("a viewer sees that a node stops, and can't open it afterwards", async () => {
  await using pair = await Pair.start();
  const stream = await pair.openStream();
  await stream.frame();
  const stopped = pair.b.node.stop();
  assert.match(
    await stream.end(),
    /^(?:b@10.0.0.2 is unreachable|The stream has ended)/,
  );
  await stopped;
  await pair.sim.advanceAsync(1_000);
  assert.equal((await pair.request("GET", "/inspector/stream")).status, 404);
  const { text } = await pair.request("GET", "/inspector/about");
  assert.equal(JSON.parse(text).nodes.length, 1);
});

Deno.test("an unreachable node is reported, forgets its viewers, and can be opened again later", async () => {
  await using pair = await Pair.start();
  const { a, sim } = pair;
  const stream = await pair.openStream();
  await stream.frame();
  sim.network.partition([["10.0.0.1"], ["10.0.0.2"]]);
  assert.match(
    await stream.end(),
    /^b@10.0.0.2 is unreachable: /,
  );
  await sim.advanceAsync(20_000);
  assert.equal(pair.inspectorState, "quiet");
  assert.equal((await pair.request("GET", "/inspector/stream")).status, 404);
  sim.network.heal();
  await a.done(a.node.connect(nameOfB));
  const again = await pair.openStream();
  assert((await again.frame()).all!.length > 0);
  await again.close();
});

Deno.test("a node without an inspector reports that", async () => {
  await using pair = await Pair.start({ inspector: false });
  assert.equal(pair.inspectorState, undefined);
  const { status, text } = await pair.request("GET", "/inspector/stream");
  assert.equal(status, 503);
  assert.match(
    JSON.parse(text).detail,
    /b@10.0.0.2 has no inspector: it doesn't run/,
  );
  // A script would take an entry without rows for a node without actors, so it must ask for one.
  const answered = await pair.request("GET", "/inspector/actors");
  assert.deepEqual(JSON.parse(answered.text).slice(1), []);
  const overviews = await pair.request("GET", "/inspector/actors?unknown=true");
  assert.deepEqual(JSON.parse(overviews.text).slice(1), [
    { node: nameOfB, rows: [], count: 0, unknown: "no inspector" },
  ]);
});

Deno.test("a restarted inspector actor is a process again, and viewers continue", async () => {
  await using pair = await Pair.start();
  const stream = await pair.openStream();
  const { all } = await stream.frame();
  const { id } = rowOf(all, "inspector");
  const { status } = await pair.request("POST", "/inspector/actions", {
    action: "restart",
    id,
  });
  assert.equal(status, 200);
  // The poll is lost with the actor that held it, so the viewer begins anew.
  const first = await stream.frame(({ all }) => all !== undefined);
  // Its first frame has the rows of the last flush, which may precede the restart.
  const rows = rowOf(first.all, "inspector").id === id
    ? (await stream.frame(({ gone = [] }) => gone.includes(id))).rows
    : first.all;
  assert.notEqual(rowOf(rows, "inspector").id, id);
  await stream.close();
});
