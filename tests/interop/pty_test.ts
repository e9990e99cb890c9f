/**
 * The `rookery` command on a terminal, on which Deno could show permission prompts.
 *
 * @module
 */
import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { loneHost, type RunningProcess } from "../support/netns.ts";
import { patienceMs } from "../support/node_process.ts";
import {
  childOf,
  exitCodeOf,
  onTerminal,
  permissionPrompt,
  plain,
} from "../support/pty.ts";
import { sampleOf } from "../support/sim_scenario.ts";
import { takingTurns } from "../support/soak.ts";

const ignore = needs("ip", "script");

/** The gate has one of these two nodes. */
const inTurn = takingTurns("interop pty", 2);

Deno.test(
  inTurn({
    name:
      "on a terminal, a node starts without permission prompts and prints formatted lines",
    ignore,
  }),
  async () => {
    await using host = await loneHost();
    await using terminal = onTerminal(host, [
      "--name",
      "a@127.0.0.1",
      "--announce",
    ]);
    await terminal.waitFor(/a@127\.0\.0\.1 started/, patienceMs);
    const pid = await childOf(terminal);

    const quiet = terminal.lines.filter((line) => line.includes("heartbeat"));
    assert.deepEqual(quiet, []);
    Deno.kill(pid, "SIGUSR2");
    await terminal.waitFor(/gossip {2}sent heartbeat/, patienceMs);

    assert.equal(await exitCodeAfter("SIGINT", pid, terminal), 0);
    const all = terminal.lines.map(plain);
    const generated = all.filter((line) =>
      line.startsWith("generated for this run: ")
    );
    assert.equal(generated.length, 3, "credentials are printed once");
    const [inspector] = all.filter((line) => line.startsWith("inspector: "));
    assert.match(
      inspector!,
      /^inspector: http:\/\/127\.0\.0\.1:\d+\/#token=\w+$/,
    );
    const shown = all.filter((line) =>
      !generated.includes(line) && line !== inspector
    );
    for (const line of shown) {
      assert.match(line, /^\d\d:\d\d:\d\d\.\d{3} {2}\S.*\S$/);
    }
    assert.match(shown.at(-1)!, /a@127\.0\.0\.1 stopped$/);
    assert.doesNotMatch(shown.join("\n"), permissionPrompt);
  },
);

Deno.test(
  inTurn({
    name: "a listening-only node says so on a terminal, and ends by SIGTERM",
    ignore,
  }),
  async () => {
    await using host = await loneHost();
    await using terminal = onTerminal(host, ["--no-announce"]);
    // One goes to standard error, the other to standard output, so their order may vary.
    const either = /listening only|rookery-[0-9a-f]{8}@127\.0\.0\.1 started/;
    const first = await terminal.waitFor(either, patienceMs);
    const second = await terminal.waitFor(either, patienceMs);
    assert.notEqual(first.includes("only"), second.includes("only"));
    assert.equal(
      await exitCodeAfter("SIGTERM", await childOf(terminal), terminal),
      0,
    );
    assert.doesNotMatch(terminal.lines.join("\n"), permissionPrompt);
  },
);

Deno.test({
  name:
    "help, version and usage errors end at once, without permission prompts",
  ignore,
}, async () => {
  await using host = await loneHost();
  const commands: readonly (readonly [
    args: readonly string[],
    code: number,
    says: RegExp,
  ])[] = [
    [["--help"], 0, /^Usage: rookery/m],
    [["--version"], 0, /^\d+\.\d+\.\d+/m],
    [["--nonsense"], 2, /unknown option '--nonsense'/],
    [["--port", "http"], 2, /--port/],
    [["--port", "65536"], 2, /port: given 65536; allowed: /],
    [["--name", "a b"], 2, /name: given "a b"; allowed: name@host/],
    [["--multicast-addr", "10.0.0.1"], 2, /multicast_addr: /],
    [["--secret", "@/etc/hostname"], 2, /--allow-read=\/etc\/hostname/],
    [["chekc"], 2, /unknown command "chekc"/],
  ];
  for (const [args, wanted, expected] of sampleOf("usage", commands, 3)) {
    await using terminal = onTerminal(host, args);
    const code = await exitCodeOf(terminal, patienceMs);
    const shown = plain(terminal.lines.join("\n"));
    assert.equal(code, wanted, `${args.join(" ")}: ${shown}`);
    assert.match(shown, expected);
    assert.doesNotMatch(shown, permissionPrompt);
  }
});

/** Sends a signal and returns the exit code. */
function exitCodeAfter(
  signal: Deno.Signal,
  pid: number,
  terminal: RunningProcess,
): Promise<number> {
  Deno.kill(pid, signal);
  return exitCodeOf(terminal, patienceMs);
}
