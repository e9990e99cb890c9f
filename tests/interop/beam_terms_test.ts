/**
 * Elixir's structs, as docs/examples/elixir/order.ts reads them.
 *
 * @module
 */
import assert from "node:assert/strict";
import { decodeTerm } from "rookery/etf";
import { order, read } from "../../docs/examples/elixir/order.ts";
import { Beam } from "../support/beam/beam.ts";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";

Deno.test({
  name: "the example reads a DateTime, a Decimal and a map with string keys",
  ignore: needs("ip", "erl", "elixir"),
}, async () => {
  await using host = await loneHost();
  await using beam = await Beam.start(host);
  async function sent(
    at: string,
    total: string,
    params: string,
  ): Promise<unknown> {
    const term =
      `%{at: ${at}, total: Map.put(%{${total}}, :__struct__, Decimal), params: ${params}}`;
    const printed = await beam.eval(
      `Base.encode64(:erlang.term_to_binary(${term}))`,
    );
    const decoded = decodeTerm(Uint8Array.fromBase64(JSON.parse(printed)));
    assert(decoded.ok);
    return read(order.read(decoded.value)!);
  }
  const at = "~U[2026-07-01 01:02:03Z]", coef = 10n ** 27n + 1n;
  assert.deepEqual(
    await sent(at, "sign: 1, coef: 1250, exp: -2", '%{"note" => "gift"}'),
    { at: new Date("2026-07-01T01:02:03Z"), total: "1250e-2", note: "gift" },
  );
  assert.deepEqual(
    await sent(
      `%{${at} | utc_offset: 3600, std_offset: 3600}`,
      `sign: -1, coef: ${coef}, exp: 0`,
      "%{}",
    ),
    {
      at: new Date("2026-06-30T23:02:03Z"),
      total: `-${coef}e0`,
      note: undefined,
    },
  );
});
