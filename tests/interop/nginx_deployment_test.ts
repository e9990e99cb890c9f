/**
 * The nginx configurations of the guide and the template, unchanged.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { needs } from "../support/needs.ts";

const documents = ["docs/guides/browser.md", "docs/examples/auction/README.md"];

Deno.test({
  name: "a rolling deployment behind the documented nginx has no outage",
  ignore: needs("ip", "unshare", "nginx"),
}, async () => {
  const program = fileURLToPath(
    new URL("../support/browser/rolling_deployment.ts", import.meta.url),
  );
  const isolated = [
    "--net",
    "sh",
    "-c",
    'ip link set lo up && exec timeout 180 "$@"',
    "sh",
  ];
  const { stdout } = await new Deno.Command("unshare", {
    args: [...isolated, Deno.execPath(), "run", "-A", program, ...documents],
    stderr: "inherit",
  }).output();
  assert.equal(
    new TextDecoder().decode(stdout),
    documents.map((path) => `${path}: 100\n`).join(""),
  );
});
