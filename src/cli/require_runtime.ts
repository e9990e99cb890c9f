/**
 * Ends the command on a runtime that is too old, with one line instead of a stack. It must be the first import.
 *
 * @module
 */
import process from "node:process";
import { runtimeProblem } from "../ports/old_runtime.ts";

const problem = runtimeProblem();
if (problem) {
  console.error(`error: ${problem}`);
  process.exit(1);
}
