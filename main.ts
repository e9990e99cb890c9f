/**
 * The command-line program: `deno run -A main.ts --help`.
 *
 * @module
 */
import process from "node:process";
import { withCheckedOutput } from "./src/cli/printing.ts";
import { run } from "./src/cli/program.ts";

process.exit(await withCheckedOutput(() => run(process.argv.slice(2))));
