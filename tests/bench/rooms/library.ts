/**
 * What `rookery.js` needs. It is bundled from today's code, and from a copy of the latest release.
 *
 * @module
 */
export * as v from "valibot";
export { assign, createMachine } from "xstate";
export { startNode } from "../../../mod.ts";
export { connect } from "../../../src/client/mod.ts";
export { serve } from "../../../src/serve/mod.ts";
