/**
 * Plain XState, in a process without Rookery.
 *
 * @module
 */
import { takeLoads } from "./process.js";
import { plainMachines } from "./work.js";

const { start } = plainMachines();
await takeLoads(({ work }) => start(work));
