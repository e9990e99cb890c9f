/**
 * The hooks for runners that don't use `run_with.ts` yet.
 *
 * @module
 */
export { refuseStop } from "./actor_hooks.ts";
