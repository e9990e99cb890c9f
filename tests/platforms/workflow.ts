import { execFileSync } from "node:child_process";
import { filesUnder, root } from "../architecture/source.ts";
import { needs } from "../support/needs.ts";

Deno.test(
  "actionlint accepts the workflows",
  { ignore: needs("actionlint") },
  () => {
    const workflows = filesUnder([".github/workflows"], ".yml");
    execFileSync("actionlint", workflows, { cwd: root, stdio: "inherit" });
  },
);
