/**
 * No viewer sees a `Secret` or bytes. This test plants both wherever an actor of any kind has data, and then reads everything
 * that the read token may. It takes the routes from the server's own tables, so it reads a new route too, or fails.
 */
import assert from "node:assert/strict";
import { type Node, registerClass, reply, Secret } from "rookery";
import { append, fromSteps, MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import {
  assign,
  createMachine,
  emit,
  fromPromise,
  raise,
  sendTo,
} from "xstate";
import { routes } from "../../src/http/routes/mod.ts";
import { routes as inspectorRoutes } from "../../src/inspector/server/routes.ts";
import { durableRequest } from "../../src/inspector/watch/viewer_input.ts";
import { isFullRun } from "../support/sim_scenario.ts";
import { as, office, RestWorld, users } from "./rest_world.ts";

class Password extends Secret {}
registerClass("PlantedPassword", Password, {
  encode: (password) => password.reveal(),
  decode: (text) => new Password(text),
});

const key = new Password("open-sesame"),
  bytes = new TextEncoder().encode("private-bytes");

/** `note` proves that a response shows the place where the others are. */
const planted = {
  note: "in-plain-sight",
  key,
  bytes,
  more: new Map([[key, [bytes]]]),
};

/** The start of the secret, and of the bytes as text, Base64, hex, an array and an object. */
const leak =
  /open-ses|private-b|cHJpdmF0|70726976617465|112, ?114, ?105|"?0\\?"?: ?112,/;

function fail(): never {
  throw Object.assign(new Error("a bug", { cause: planted }), planted);
}

const account = createMachine({
  context: ({ input }) => ({ ...planted, input, last: {} }),
  invoke: {
    id: "child",
    src: createMachine({ context: planted }),
    input: planted,
  },
  initial: "open",
  states: {
    open: { on: { work: "working" } },
    working: {
      invoke: {
        src: fromPromise(() => Promise.resolve(planted)),
        input: planted,
        onDone: "open",
      },
    },
    closed: { type: "final" },
  },
  output: planted,
  on: {
    link: {
      actions: [
        assign({ last: ({ event }) => ({ ...event }) }),
        // Patches and lists of changes have only what differs.
        assign(({ context: { key, bytes } }) => ({
          key: new Password(`${key.reveal()}!`),
          bytes: Uint8Array.of(...bytes, 1),
        })),
        sendTo("child", { type: "sent", ...planted }),
        raise({ type: "later", ...planted }, { delay: 3_600_000 }),
        emit({ type: "emitted", ...planted }),
      ],
    },
    get: { actions: reply(() => planted as never) },
    write: { actions: append("notes", () => planted) },
    fail: { actions: assign(fail) },
    close: ".closed",
  },
});

const flow = fromSteps(async ({ step }) => {
  await step("first", () => planted);
  await step("second", fail);
});

const kinds = {
  keyed: { store: false },
  saved: { store: { everyMs: 100 } },
  durable: {},
} as const;
const types = [...Object.keys(kinds), "flow"];
const ids = types.flatMap((type) => [1, 2, 3].map((key) => `${type}/${key}`));

/** The actors that a viewer selects in turn. The short run takes those that handle the program's events. */
const watched = isFullRun
  ? /^/
  : /^(named|child|keyed|saved|durable|flow|processes)$|@/;

/** Reads with the read token, and keeps the text of all responses. */
class Viewer {
  readonly texts = new Map<string, string>();
  readonly #stop = new AbortController();

  constructor(readonly world: RestWorld) {}

  /** Returns the status. The text goes on growing under `label` while a stream is open. */
  async read(path: string, json?: object, label = path): Promise<number> {
    const { world, texts } = this, { signal } = this.#stop;
    const { status, body } = await world.done(
      world.send(json ? "POST" : "GET", path, { as: as.reader, json }),
    );
    const write = (chunk: Uint8Array) =>
      void texts.set(
        label,
        (texts.get(label) ?? "") + new TextDecoder().decode(chunk),
      );
    body?.pipeTo(new WritableStream({ write }), { signal }).catch((error) =>
      assert(signal.aborted, error)
    );
    return status;
  }

  /** The distinct values of a field in the inspector's stream. */
  streamed(field: string): string[] {
    const pattern = new RegExp(`(?<="${field}":")[^"]+`, "g");
    return [...new Set(this.texts.get("/inspector/stream")!.match(pattern))];
  }

  /** The ids of the actors with a matching name, in the order of their start. */
  idsOf(names: RegExp): string[] {
    const rows = this.texts.get("/inspector/stream")!.matchAll(
      /"id":"([^"]+)"[^{}]*"name":"([^"]+)","kind"/g,
    );
    return [
      ...new Set(rows.filter((it) => names.test(it[2]!)).map((it) => it[1]!)),
    ];
  }

  async select(selected: string): Promise<void> {
    const path = `/inspector/viewers/${this.streamed("viewer")[0]}`;
    assert.equal(
      await this.read(path, { selected, facts: true, log: true }),
      204,
    );
  }

  async readRest(): Promise<void> {
    for (const { method, path, scope } of routes) {
      if (!/read|metrics|public/.test(scope)) continue;
      assert.equal(method, "GET", `Give ${path} a body in this test`);
      const filled = path.replace(":overlay", "office").replace(":window", "60")
        .replace(/chart$/, "chart?path=actors");
      const urls = path.includes(":name")
        ? ["durable", "flow"].map((it) => `${path.replace(":name", it)}?key=1`)
        : [filled];
      for (const url of urls) assert.equal(await this.read(url), 200, url);
    }
  }

  async readInspector(): Promise<void> {
    for (const [pattern, handlers] of Object.entries(inspectorRoutes)) {
      const name = pattern.replace("/:name", "");
      const path = `/inspector/${name}`;
      if (["stream", "viewers", "durable"].includes(name)) continue;
      if (name === "charts") {
        for (const chart of this.streamed("chart")) {
          await this.read(`${path}/${encodeURIComponent(chart)}`);
        }
      } else if (name === "busy") {
        assert.equal(await this.read(path, { viewer: "reader" }), 200, path);
      } else if (handlers.GET) {
        assert.equal(await this.read(path), 200, path);
      } else {
        const body = { action: "send", id: "x", event: { type: "get" } };
        assert.match(`${await this.read(path, body)}`, /40[13]/, path);
      }
    }
    for (const text of ["named", "nobody", "office", ...ids]) {
      await this.read(`/inspector/recent?text=${text}`);
    }
  }

  async readKeys(): Promise<void> {
    const kinds = durableRequest.options.flatMap((it): readonly string[] =>
      it.entries.what.options
    );
    for (const what of kinds) {
      for (const id of ids) {
        const [type] = id.split("/");
        const body = {
          what,
          id,
          type,
          name: "notes",
          withKeyed: true,
          event: { type: "get" },
        };
        const status = await this.read(
          "/inspector/durable",
          body,
          `${what} ${type}`,
        );
        assert.match(`${status}`, /200|403/, `${what} ${id}`);
      }
    }
  }

  [Symbol.dispose](): void {
    this.#stop.abort();
  }
}

function actorsOf({ node }: RestWorld) {
  return [
    node.actor("named"),
    ...Object.keys(kinds).map((type) => node.actor(type, "1")),
  ];
}

/** Sends events that are handled, ignored, answered, dropped and published. */
async function plant(world: RestWorld): Promise<void> {
  const { node, sim } = world;
  for (const actor of actorsOf(world)) {
    for (const type of ["link", "work", "ignored"]) {
      actor.send({ type, ...planted });
    }
    assert.equal(
      (await sim.settle(actor.ask({ type: "get", ...planted }))).key.reveal(),
      key.reveal(),
    );
  }
  node.actor("durable", "1").send({ type: "write", ...planted });
  node.actor("nobody").send({ type: "link", ...planted });
  node.actor("nobody", "1").send({ type: "link", ...planted });
  // An overlay refuses to publish a Secret, and takes bytes only in an untyped event.
  node.overlays.publish("office", "news", [{
    id: 1,
    type: "binary",
    value: bytes,
  }]);
  await sim.advanceAsync(500);
}

Deno.test("the read token sees no Secret and no bytes, in any kind of actor and on any route", async () => {
  const sim = simulation({ seed: 1 }), store = new MemoryStore();
  const start = (name: string, address: string) =>
    RestWorld.start(
      users,
      sim,
      address,
      {},
      {
        name: `${name}@${address}`,
        warnings: false,
        recent_details: true,
        distribution: { cookie: "biscuit" },
        durable: { store },
        overlays: { office: { ...office, member_name: name } },
      },
    );
  const host = await start("host", "10.0.0.1"),
    caller = await start("caller", "10.0.0.2");
  await host.done(host.node.connect(caller.node.name));
  host.node.spawn("named", account, { input: planted });
  for (const [type, options] of Object.entries(kinds)) {
    host.node.host(type, account, options);
  }
  (host.node as Node).host("flow", flow);
  host.node.overlays.subscribe("office", ["news"]);

  using near = new Viewer(host), far = new Viewer(caller);
  for (const viewer of [near, far]) {
    for (
      const path of [
        "/inspector/stream",
        "/v1/events",
        "/v1/overlays/office/events",
      ]
    ) await viewer.read(path);
  }
  await sim.advanceAsync(6_000);
  for (const type of ["durable", "flow"]) {
    await sim.settle(caller.node.actor(type, "1").create(planted));
  }
  await plant(host);
  for (const actor of actorsOf(caller)) actor.subscribe({ error() {} });
  // From now on, the node records the steps of these keys.
  await near.readKeys();
  await plant(caller);
  await near.readKeys();

  // A viewer gets the payloads of the selected actor only. Rookery's own actors pass the program's events on.
  for (const viewer of [near, far]) {
    for (const id of viewer.idsOf(watched)) {
      await viewer.select(id);
      await plant(caller);
    }
  }

  caller.node.actor("named").send({ type: "fail", ...planted });
  for (const type of Object.keys(kinds)) {
    caller.node.actor(type, "2").send({ type: "fail", ...planted });
    caller.node.actor(type, "3").send({ type: "close", ...planted });
  }
  await sim.settle(
    caller.node.actor("durable", "2").enqueue({ type: "fail", ...planted }),
  );
  await sim.advanceAsync(15_000);
  for (const viewer of [near, far]) {
    await viewer.readRest();
    await viewer.readInspector();
    await viewer.readKeys();
  }

  // The keys move to the other node, while a viewer there watches their new host.
  caller.node.host("keyed", account, kinds.keyed);
  await sim.advanceAsync(300);
  await far.select(far.idsOf(/^keyed$/).at(-1)!);
  await sim.settle(host.node.stop());
  await sim.advanceAsync(1_000);
  await sim.settle(caller.node.stop());

  const leaks = [...near.texts, ...far.texts].flatMap(([label, text]) => {
    const at = text.search(leak);
    return at < 0 ? [] : `${label}: ${text.substring(at - 400, at + 50)}`;
  });
  assert.deepEqual(leaks, []);
  const withData = [
    "/inspector/stream",
    "/inspector/recent?text=named",
    "/inspector/recent?text=nobody",
    "key keyed",
    "save saved",
    "actor durable",
    "actor flow",
    "log durable",
    "refused durable",
  ];
  assert.deepEqual(
    withData.filter((label) => !near.texts.get(label)!.includes(planted.note)),
    [],
  );
});
