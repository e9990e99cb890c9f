/**
 * The hooks for runners that don't use `run_with.ts` yet.
 *
 * @module
 */
export {
  allowObservers,
  hookChild as watchChild,
  hookRoot as watchRoot,
  refuseStop,
  runsAction,
} from "./actor_hooks.ts";
