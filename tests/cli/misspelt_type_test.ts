import assert from "node:assert/strict";
import { isMisspelling } from "../../src/cli/durable/refused.ts";

Deno.test("durable refused tells a misspelt type from another type with a similar name", () => {
  const known = ["cart", "order", "mail_v1"];
  const isRefused = (name: string) =>
    known.some((it) => isMisspelling(name, it));
  const misspelt = ["crat", "crt", "Cart", "carts", "ordar", "mial_v1"];
  const others = ["part", "card", "order2", "mail_v2", "invoice"];
  assert.deepEqual([...misspelt, ...others].filter(isRefused), misspelt);
});
