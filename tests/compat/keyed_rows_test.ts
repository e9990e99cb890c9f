/**
 * Hosts of 0.4.0 and of today take turns on the same rows of saved actors.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { ran } from "../cli/client_world.ts";
import { needsRelease, releaseFolder } from "./checkout.ts";

/** The last release without unlisted rows, and whose saves aren't due at their timers. */
const release = "bfd22e3f";

const today = fileURLToPath(new URL("../../", import.meta.url));
const program = fileURLToPath(new URL("keyed_rows.ts", import.meta.url));

Deno.test(
  `${release} and the commands handle unlisted rows, and check --wake starts the timers of its saves`,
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

    host(
      today,
      "first read:kept read:changed read:deleted read:erased read:seen",
    );
    assert.doesNotMatch(
      await command("list") + await command("counts"),
      /lot|unchanged/,
    );
    assert.equal(await command("check", program, "--wake"), "lot: 0 fit");
    assert.equal(await command("delete", "lot/erased"), "1 of 1 actors");

    assert.deepEqual(
      host(old, "second list read:seen bid:changed delete:deleted open:vase"),
      [[], "first"],
    );
    assert.match(
      await command("check", program),
      /--wake\n.*timers.*\n +1: lot\/vase$/,
    );
    assert.match(await command("check", program, "--wake"), /continue now/);
    assert.equal(await command("check", program), "lot: 3 fit");

    // The earlier release lists each row that it has written.
    assert.deepEqual(
      host(
        today,
        "third sale list read:kept read:changed read:deleted read:erased",
      ),
      [
        ["changed draft", "seen draft", "vase sold"],
        "first",
        "first",
        "third",
        "third",
      ],
    );
    assert.match(await command("list"), /lot\/changed/);
  },
);
