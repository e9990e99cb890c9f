/**
 * The saves of 0.4.0 have timers, but aren't due at them.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { ran } from "../cli/client_world.ts";
import { needsRelease, releaseFolder } from "./checkout.ts";

/** The last release whose saves aren't due at their timers. */
const release = "bfd22e3f";

const today = fileURLToPath(new URL("../../", import.meta.url));
const program = fileURLToPath(new URL("keyed_rows.ts", import.meta.url));

Deno.test(
  `check --wake starts the timers in the saves of ${release}`,
  {
    ignore: needsRelease(release),
  },
  async () => {
    await using stack = new AsyncDisposableStack();
    const folder = await Deno.makeTempDir(), file = `${folder}/lots.db`;
    stack.defer(() => Deno.remove(folder, { recursive: true }));
    const old = releaseFolder(release);
    const host = (code: string, args: string): unknown =>
      JSON.parse(execFileSync(
        Deno.execPath(),
        [
          "run",
          "-A",
          `--config=${code}/deno.json`,
          program,
          file,
          ...args.split(" "),
        ],
        { encoding: "utf8", timeout: 120_000 },
      ));
    const command = async (...args: string[]): Promise<string> => {
      const { code, out, err } = await ran(
        ["durable", ...args, "--store", file],
        () => Promise.reject(new Error("unexpected request")),
      );
      assert.equal(code, 0, err);
      return out.join("\n");
    };

    host(old, "first bid:changed open:vase");
    await command("migrate");
    assert.match(
      await command("check", program),
      /--wake\n.*timers.*\n +1: lot\/vase$/,
    );
    assert.match(await command("check", program, "--wake"), /continue now/);
    assert.equal(await command("check", program), "lot: 2 fit");

    assert.deepEqual(
      host(today, "second sale list read:changed"),
      [["changed draft", "vase sold"], "first"],
    );
  },
);
