/**
 * The tests of interoperability and stores, with newer peers than the gate has. They must come first on PATH.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { filesUnder, readSource, root } from "../architecture/source.ts";
import { needs, whereIs } from "../support/needs.ts";
import { lacks } from "../support/system.ts";

const otp = 29, postgres = 18;

const printRelease = "io:put_chars(erlang:system_info(otp_release)), halt().";

Deno.test(`interoperability with OTP ${otp} or later`, {
  ignore: needs("erl", "elixir", "ip") ||
    lacks(
      `OTP ${otp}`,
      versionOf("erl", "-noshell", "-eval", printRelease) >= otp,
    ),
}, () =>
  runTests(
    filesUnder(["tests/interop"], "_test.ts").filter((path) =>
      /beam_|"(erl|elixir)"/.test(path + readSource(path).text)
    ),
  ));

Deno.test(`stores on PostgreSQL ${postgres} or later`, {
  ignore: needs("postgres") ||
    lacks(
      `PostgreSQL ${postgres}`,
      versionOf("postgres", "--version") >= postgres,
    ),
}, () =>
  runTests([
    "tests/durable/postgres_",
    "tests/durable/logs_databases_test.ts",
    "tests/keyed/saved/stores_test.ts",
  ]));

function versionOf(program: string, ...args: string[]): number {
  const text = execFileSync(whereIs(program)!, args, { encoding: "utf8" });
  return Number(/\d+/.exec(text)?.[0]);
}

async function runTests(places: readonly string[]): Promise<void> {
  const { success } = await new Deno.Command(Deno.execPath(), {
    args: ["task", "--quiet", "test:all", ...places],
    cwd: root,
  }).spawn().status;
  assert(success, "The failures are printed above");
}
