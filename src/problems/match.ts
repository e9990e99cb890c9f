/**
 * ts-pattern's `match`, typed for patterns that name only the tag of a union. Its own types consider all fields at each
 * case. For unions as large as these, that adds tens of seconds to the type check of a program that imports the sources.
 *
 * @module
 */
import { match as matchAnything, type P } from "ts-pattern";

/** The only field that all members have, except for the time of events. */
type Tag<Union> = Exclude<keyof Union, "atMs">;

/** A pattern is a string, or a `P.union` of them. */
type Matched<Pattern> = Pattern extends string ? Pattern : P.infer<Pattern>;

interface Cases<Union, Result, Left> {
  with<const Pattern extends Left | object>(
    pattern: Record<Tag<Union>, Pattern>,
    handle: (
      it: Union & Record<Tag<Union>, Matched<NoInfer<Pattern>>>,
    ) => Result,
  ): Cases<Union, Result, Exclude<Left, Matched<Pattern>>>;
  exhaustive: [Left] extends [never] ? () => Result : { missing: Left };
}

export const match: <Union, Result>(
  value: Union,
) => Cases<Union, Result, Union[Tag<Union>]> = matchAnything as never;
