/** Reads Elixir's DateTime, Decimal and a map with string keys. */
import { t, type ValueOf } from "rookery/erlang";
import { mapGet, type Term, text, toTerm } from "rookery/etf";

export const order = t.map({
  at: t.map({
    year: t.int,
    month: t.int,
    day: t.int,
    hour: t.int,
    minute: t.int,
    second: t.int,
    utc_offset: t.int,
    std_offset: t.int,
  }),
  total: t.map({ sign: t.int, coef: t.term, exp: t.int }), // coef may be a bigint
  params: t.term, // %{"note" => "gift"}
});

export function read({ at, total, params }: ValueOf<typeof order>) {
  const { year, month, day, hour, minute } = at;
  const second = at.second - at.utc_offset - at.std_offset;
  return {
    at: new Date(Date.UTC(year, month - 1, day, hour, minute, second)),
    total: `${total.sign < 0 ? "-" : ""}${total.coef}e${total.exp}`, // "1250e-2"
    note: text(mapGet(params as Map<Term, Term>, toTerm("note")) ?? null),
  };
}
