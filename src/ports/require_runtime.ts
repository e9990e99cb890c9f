/**
 * Throws on a runtime that is too old. Import it first, so that no other module fails with a less clear error.
 *
 * @module
 */
import { runtimeProblem } from "./old_runtime.ts";

const problem = runtimeProblem();
if (problem) throw new Error(problem);
