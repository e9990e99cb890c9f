/**
 * Offers functions of the program to `rpc` and `erpc` of Erlang and Elixir.
 *
 * @module
 */
import type { FunctionModules } from "../../api/erlang_events.ts";
import { reasonOfCrash } from "../../protocol/distribution/exit.ts";
import type { FunctionOutcome } from "../../protocol/distribution/functions.ts";
import { resultTerm } from "../../protocol/erlang/result_term.ts";
import { plainValue } from "../../protocol/erlang/plain_value.ts";
import type { Term } from "../../wire/etf/mod.ts";
import type { ProcessAccess } from "../access.ts";

type Offered = (...args: unknown[]) => unknown;

/** Makes these functions callable. Those offered before stay. */
export function offerFunctions(
  { registry, due }: Pick<ProcessAccess, "registry"> & {
    readonly due: () => void;
  },
  modules: FunctionModules,
): void {
  for (const [name, functions] of Object.entries(modules)) {
    // Elixir's module `Prices` is the atom `Elixir.Prices`.
    const module = /^(?!Elixir\.)\p{Lu}/u.test(name) ? `Elixir.${name}` : name;
    for (const [called, run] of Object.entries(functions)) {
      registry.functions.define(module, called, (args, done) => {
        void outcomeOf(run as Offered, args).then((outcome) => {
          done(outcome);
          due();
        });
      });
    }
  }
}

async function outcomeOf(
  run: Offered,
  args: readonly Term[],
): Promise<FunctionOutcome> {
  try {
    const result = await run(...args.map(plainValue));
    return { ok: true, value: resultTerm(result) };
  } catch (error) {
    return { ok: false, reason: reasonOfCrash(error) };
  }
}
