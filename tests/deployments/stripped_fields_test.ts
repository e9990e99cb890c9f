// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import * as v from "valibot";
import { z } from "zod";
import { check } from "../../src/api/validated.ts";
import { withStrippedFields } from "../../src/statecharts/stripped_fields.ts";

function loaded(context: object, schema: any): unknown {
  const run = (value: unknown) => check(value, schema).value;
  return withStrippedFields(context, run(context), run);
}

Deno.test("stripped fields come back in lists, maps, sets and records, with and without defaults", () => {
  const contextOf = (item: object) => ({
    list: [item],
    map: new Map([[1, { ...item }]]),
    set: new Set([{ ...item }]),
    players: { ada: { ...item } },
    at: new Date(5),
    unknown: 1,
  });
  for (const added of [{}, { added: 0 }]) {
    const item = z.object(
      "added" in added ? { added: z.number().default(0) } : {},
    );
    const schema = z.object({
      list: z.array(item),
      map: z.map(z.number(), item),
      set: z.set(item),
      players: z.record(z.string(), item),
      at: z.date(),
    });
    assert.deepEqual(
      loaded(contextOf({ old: 1 }), schema),
      contextOf({ old: 1, ...added }),
    );
  }
});

Deno.test("a field that a schema has moved into or out of an object stays removed", () => {
  const moving = (entries: any, move: (context: any) => object) =>
    v.pipe(v.object(entries), v.transform(move));
  assert.deepEqual(
    loaded(
      { street: "Mill Lane", address: {}, unknown: 1 },
      moving({ street: v.string() }, ({ street }) => ({ address: { street } })),
    ),
    { address: { street: "Mill Lane" }, unknown: 1 },
  );
  assert.deepEqual(
    loaded(
      { wallet: { euros: 0 } },
      moving(
        { wallet: v.object({ euros: v.number() }) },
        ({ wallet }) => ({ wallet: {}, cents: wallet.euros * 100 }),
      ),
    ),
    { wallet: {}, cents: 0 },
  );
});

Deno.test("the items of a list that a schema has sorted get no fields of other items", () => {
  const sorted = z.array(z.object({ n: z.number() }))
    .transform((items) => items.toSorted((a, b) => a.n - b.n));
  const items = [{ n: 2, of: 2 }, { n: 1, of: 1 }, { n: 3, of: 3 }];
  assert.deepEqual(loaded({ items }, z.object({ items: sorted })), {
    items: [{ n: 1 }, { n: 2 }, { n: 3, of: 3 }],
  });
});
