// What a view changes shows in its own result, and nowhere else. The model runs the same view on a new value.
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { registerClass } from "rookery";
import { connect } from "rookery/client";
import { append } from "rookery/durable";
import { serve } from "rookery/serve";
import { createMachine } from "xstate";
import { isContainer, jsonText } from "../../src/serve/json.ts";
import { bytesOf } from "../../src/wire/values/encode.ts";
import { Replicas } from "../durable/replicas.ts";
import { scenario } from "../support/sim_scenario.ts";
import { moves, numbers, room } from "./room.ts";
import { isObject, type Random, randomOf } from "./trial/values.ts";

class Box {
  constructor(readonly held: unknown) {}
}

registerClass("Box", Box, {
  encode: ({ held }) => held,
  decode: (held) => new Box(held),
});

function valueOf(random: Random, depth = 3): unknown {
  const n = random(100), part = (): unknown => valueOf(random, depth - 1);
  const kinds = depth === 0 || random(5) === 0
    ? [
      () => n,
      () => ({ secret: [n] }),
      () => new Date(n),
      () => new RegExp(`${n}`, "g"),
      () => Buffer.from([n, 1]),
      () => Int32Array.of(n, 1),
      () => Uint8Array.of(n).buffer,
      () => new DataView(Uint8Array.of(n).buffer),
    ]
    : [
      () => ({ secret: part(), other: part() }),
      () => [part(), part()],
      () => new Map([["a", part()], [part(), part()]]),
      () => new Set([part(), part()]),
      () => new Box(part()),
      () => Object.assign(new RangeError(`${n}`), { secret: part() }),
    ];
  return kinds[random(kinds.length)]!();
}

const isCollection = (value: unknown): boolean =>
  value instanceof Map || value instanceof Set;

function changesOf(part: any): string[] {
  if (isCollection(part)) {
    return [
      "it.delete([...it.keys()][0])",
      "it.forEach((a, b, c) => c.clear())",
    ];
  }
  if (part instanceof Date) return ["it.setTime(n)", "it.toJSON = () => n"];
  if (part instanceof RegExp) return ["it.lastIndex += n"];
  if (part.byteLength) return ["bytesOf(it)[0] += n", "bytesOf(it).fill(n)"];
  if (Array.isArray(part)) return ["it[0] = n", "it.push(n)", "it.length = 0"];
  return [
    "delete it.secret",
    "it.message += n",
    "Reflect.defineProperty(it, 'added', { value: n, enumerable: true })",
  ];
}

function partOf(value: any, random: Random): unknown {
  if (!isCollection(value)) return Object.values(value)[random(2)];
  const key = [...value.keys()][random(2)];
  assert.ok(key === undefined || value.has(key));
  return value instanceof Map && random(3) ? value.get(key) : key;
}

/** Includes what JSON leaves out. */
function described(value: any): unknown {
  if (!isObject(value) || value.byteLength) return value;
  const parts = isCollection(value) ? [...value] : Object.values(value);
  return [value, value.lastIndex, parts.map(described)];
}

/** Follows one path into the value, and changes parts on it. Records and lists count only inside something else. */
function careless(value: unknown, seed: number): unknown {
  const random = randomOf(seed);
  let mayChange = false;
  for (let part = value; isObject(part); part = partOf(part, random)) {
    mayChange ||= !isContainer(part);
    if (!mayChange || random(3)) continue;
    const changes = changesOf(part), change = changes[random(changes.length)];
    const code = [
      change,
      `"use strict"; ${change}`,
      `try { ${change} } catch {}`,
    ];
    new Function("it", "n", "bytesOf", code[random(3)]!)(
      part,
      1 + random(99),
      bytesOf,
    );
  }
  if (random(6) === 0) return structuredClone(value);
  return random(2) ? value : described(value);
}

const USERS = ["1", "2", "3", "4", "5"];
const identify = (request: Request) => request.headers.get("user");
const json = (value: unknown): unknown => JSON.parse(jsonText(value));

scenario(
  "what a view changes in a snapshot reaches only its viewer",
  async (seed) => {
    const view = ({ context: { moves, texts } }: any, { caller }: any) => ({
      own: careless(texts[0].value, seed + 10 * moves + Number(caller)),
    });
    let authorized: unknown;
    await using world = await room(
      { identify },
      {
        view,
        async authorize({ snapshot }: any) {
          authorized = json(
            described((await snapshot()).context.texts[0].value),
          );
          return true;
        },
      },
      seed % 2 === 0,
    );
    const pages = USERS.map((user) => world.page({ headers: { user } }));
    for (const round of numbers(80)) {
      const fields = () => ({ value: valueOf(randomOf(seed + (round >> 1))) });
      if (round % 2 === 0) {
        await world.sim.settle(
          world.own.ask({ type: "change", fields: fields() }),
        );
      }
      if (round === 0) {
        for (const page of pages) {
          page.subscribe({ error() {} });
        }
      }
      await world.sim.settle(moves(pages[0], 1));
      await world.pass(500);
      const expected = USERS.map((caller) =>
        json(
          view({ context: { moves: round + 1, texts: [fields()] } }, { caller })
            .own,
        )
      );
      assert.deepEqual(world.errors, []);
      assert.deepEqual(pages.map((page) => page.getSnapshot().own), expected);
      const read: any = await world.sim.settle(pages[1].snapshot());
      assert.deepEqual(read.own, expected[1]);
      assert.deepEqual(authorized, json(described(fields().value)));
    }
  },
);

scenario(
  "what a view changes in a log entry reaches only its viewer",
  async (seed) => {
    const all = new Replicas<any>(), node: any = await all.start();
    const { sim } = all, { clock } = sim.host("10.0.0.9");
    node.host(
      "diary",
      createMachine({
        on: {
          add: { actions: append("notes", ({ event }: any) => event.note) },
        },
      }),
    );
    const noteOf = (n: number) => ({ n, value: valueOf(randomOf(seed + n)) });
    const notes = ({ n, value }: any, { caller }: any) =>
      careless(value, seed + 10 * n + Number(caller));
    const view = { snapshot: () => ({}), logs: { notes } };
    const api: any = serve(node, {
      diary: {
        events: [],
        authorize: () => true,
        view,
      },
    } as any, { identify, clock });
    const clients = USERS.map((user): any =>
      connect("http://localhost/api", {
        clock,
        headers: { user },
        fetch: (url, init) => api(new Request(url, init)),
      })
    );
    try {
      const logs = clients.map((client) =>
        client.actor("diary", "1").log("notes")
      );
      const seen: any[] = [];
      logs.forEach((log, at) =>
        log.subscribe((state: unknown) => seen[at] = state)
      );
      for (const n of numbers(15)) {
        await sim.settle(
          node.actor("diary", "1").ask({ type: "add", note: noteOf(n) }),
        );
        await sim.advanceAsync(1_500);
      }
      for (const [at, caller] of USERS.entries()) {
        const expected = numbers(15).map((n) =>
          json(notes(noteOf(n), { caller }))
        );
        for (const entries of [seen[at], await sim.settle(logs[at].read())]) {
          assert.deepEqual(entries.map(({ value }: any) => value), expected);
        }
      }
    } finally {
      for (const client of clients) client.close();
      await sim.settle(node.stop());
    }
  },
);
