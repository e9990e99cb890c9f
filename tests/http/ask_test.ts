import assert from "node:assert/strict";
import { fromCallback, fromTransition } from "xstate";
import * as v from "valibot";
import { registerClass, type Reply } from "rookery";
import { jsonOfValue } from "../../src/http/bodies/value_json.ts";
import { simulation } from "../../src/sim/mod.ts";
import { counter, worker } from "../processes/typed/actors.ts";
import { as, RestWorld, users } from "./rest_world.ts";

async function post(
  world: RestWorld,
  path: string,
  json: unknown = { type: "get" },
  who: Readonly<Record<string, string>> = as.root,
) {
  const url = `/v1/actors/${path}`;
  return await world.ask("POST", url, { as: who, json });
}

Deno.test("ask returns an actor's reply, or its snapshot if the event has no reply", async () => {
  await using world = await RestWorld.start();
  world.node.spawn("counter", counter);
  const added = await post(world, "counter/ask", { type: "add", n: 5 });
  assert.equal(added.status, 200);
  assert.deepEqual(added.json, {
    status: "active",
    value: {},
    tags: [],
    context: { count: 5 },
  });
  const sent = await post(world, "counter/send", { type: "add", n: 2 });
  assert.deepEqual([sent.status, sent.json], [202, { ready: true }]);
  const { status, text } = await post(world, "counter/ask");
  assert.deepEqual([status, text], [200, "7"]);
});

Deno.test("ask finds an actor on another node by its name, unless two nodes use it", async () => {
  const sim = simulation({ seed: 1 });
  const start = (address: string) =>
    RestWorld.start(
      users,
      sim,
      address,
      {},
      { name: `web@${address}`, distribution: { cookie: "monster" } },
    );
  await using one = await start("10.0.0.1");
  await using other = await start("10.0.0.2");
  await one.done(one.node.connect(other.node.name));
  other.node.spawn("counter", counter);
  assert.equal((await post(one, "counter/ask")).json, 0);
  one.node.spawn("counter", counter);
  const { status, json } = await post(one, "counter/ask");
  assert.equal(status, 409);
  assert.match(json.detail, /^Several actors are named counter, on .* and /);
});

Deno.test("the status of a failed request says why it failed", async () => {
  await using world = await RestWorld.start();
  const { node } = world;
  node.spawn("counter", counter);
  node.spawn("jobs", worker);
  node.spawn("silent", fromCallback(() => {}));
  const Buy = v.object({ type: v.literal("buy"), n: v.number() });
  type Buy = v.InferOutput<typeof Buy> & { reply: Reply<number> };
  const shop = fromTransition((state: null, { reply }: Buy) => {
    reply(Promise.reject(new RangeError("sold out")));
    return state;
  }, null);
  node.spawn("shop", shop, { accepts: Buy });
  const refused = async (path: string, event: unknown, who = as.root) => {
    const { status, json } = await post(world, path, event, who);
    return [status, json.detail];
  };
  const expected: [string, unknown, number, RegExp][] = [
    ["nobody/ask", { type: "get" }, 404, /^nobody is not running/],
    ["counter/ask", { type: "nope" }, 409, /ignores "nope"/],
    ["counter/ask", "get", 422, /^An event is an object with a type/],
    ["counter/send", { n: 5 }, 422, /^An event is an object with a type/],
    ["counter/ask", { type: "xstate.stop" }, 422, /^Cannot send an event/],
    ["counter/send", { type: "xstate.stop" }, 422, /^Cannot send an event/],
    ["shop/ask", { type: "buy", n: "1" }, 422, /^Invalid event "buy": n: /],
    ["shop/ask", { type: "buy", n: 1 }, 422, /^sold out$/],
    ["jobs/ask", { type: "square", n: 5_000 }, 503, /crashed while .* too big/],
    ["silent/ask", { type: "get" }, 504, /did not reply to "get" within 5000/],
  ];
  for (const [path, event, status, detail] of expected) {
    const [answered, why] = await refused(path, event);
    assert.equal(answered, status, `${path} ${JSON.stringify(event)}: ${why}`);
    assert.match(why, detail);
  }
  const [status] = await refused("counter/ask", { type: "get" }, as.reader);
  assert.equal(status, 403);
});

Deno.test("an actor learns that the client of a request has disconnected", async () => {
  await using world = await RestWorld.start();
  const waiting = Promise.withResolvers<AbortSignal>();
  type Wait = { type: "wait"; reply: Reply<never> };
  const slow = fromTransition((state: null, { reply }: Wait) => {
    waiting.resolve(reply.signal!);
    return state;
  }, null);
  world.node.spawn("slow", slow);
  const sender = new AbortController();
  const request = new Request("http://127.0.0.1/v1/actors/slow/ask", {
    method: "POST",
    headers: as.root,
    body: '{"type": "wait"}',
    signal: sender.signal,
  });
  const answered = world.node.http!.fetch(request);
  const signal = await waiting.promise;
  sender.abort();
  await answered;
  assert(signal.aborted);
});

Deno.test("values that JSON doesn't have are readable", () => {
  const reference = { id: "counter", sessionId: "counter", send: () => {} };
  const error = new RangeError("sold out", { cause: new Error("no stock") });
  const value = {
    at: new Date(0),
    big: 2n ** 64n,
    bytes: new TextEncoder().encode("hello"),
    error: Object.assign(error, { code: 7 }),
    floats: new Float64Array([0.5, NaN]),
    infinite: -Infinity,
    nothing: undefined,
    pairs: new Map([[1, new Date(1)]]),
    pattern: /a+/g,
    reference,
    stock: new Map([["tea", 5n]]),
    tags: new Set(["a", undefined]),
    view: new DataView(new TextEncoder().encode("hello").buffer, 1, 3),
    buffer: new TextEncoder().encode("hello").buffer,
  };
  assert.deepEqual(JSON.parse(JSON.stringify(jsonOfValue(value))), {
    at: "1970-01-01T00:00:00.000Z",
    big: "18446744073709551616",
    bytes: "aGVsbG8=",
    error: {
      code: 7,
      name: "RangeError",
      message: "sold out",
      cause: { name: "Error", message: "no stock" },
    },
    floats: [0.5, "NaN"],
    infinite: "-Infinity",
    pairs: [[1, "1970-01-01T00:00:00.001Z"]],
    pattern: "/a+/g",
    reference: "counter",
    stock: { tea: "5" },
    tags: ["a", null],
    view: "ZWxs",
    buffer: "aGVsbG8=",
  });
});

Deno.test("an instance of a registered class is never answered as an empty object", () => {
  class Price {
    readonly #cents = 250n;
    readonly cost = 100;
    toJSON = () => ({ cents: this.#cents });
  }
  class Code {
    readonly #text = "a7";
    static textOf = (code: Code) => code.#text;
  }
  class Point {
    x = 1;
  }
  registerClass("rest.Price", Price, {
    encode: () => 0,
    decode: () => new Price(),
  });
  registerClass("rest.Code", Code, {
    encode: Code.textOf,
    decode: () => new Code(),
  });
  registerClass("rest.Point", Point, {
    encode: () => 0,
    decode: () => new Point(),
  });
  const day = Temporal.PlainDate.from("2027-03-01");
  assert.deepEqual(
    jsonOfValue([new Price(), new Code(), new Point(), day]),
    [{ cents: "250" }, "a7", { x: 1 }, "2027-03-01"],
  );
});
