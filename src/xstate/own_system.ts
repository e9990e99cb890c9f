/**
 * The hooks for runners that don't use `run_with.ts` yet.
 *
 * @module
 */
export {
  hookChild as watchChild,
  hookRoot as watchRoot,
  refuseStop,
} from "./actor_hooks.ts";
