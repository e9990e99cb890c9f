/** What `host.js` needs of Rookery, for the bundler. */
export { connectOverlay, defineOverlay, startNode } from "../../../mod.ts";
export { fromTransition } from "xstate";
