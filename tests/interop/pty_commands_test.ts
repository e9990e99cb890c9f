/**
 * All commands on a terminal, with only `--allow-net`, against running nodes.
 *
 * @module
 */
import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { type Host, loneHost, type RunningProcess } from "../support/netns.ts";
import { NodeProcess, patienceMs, program } from "../support/node_process.ts";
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

const enterScreen = "\u001b[?1049h";
const leaveScreen = "\u001b[?25h\u001b[?1049l";

/** The gate has one of these commands that run until they are ended. */
const inTurn = takingTurns("interop pty commands", 3);

Deno.test({
  name: "each command works on a terminal without permission prompts",
  ignore,
}, async () => {
  await using host = await loneHost();
  const { user, reader } = await startDemoOn(host);
  const overlayArgs = ["town", ...user];
  const commands: readonly (readonly [
    args: readonly string[],
    code: number,
    says: RegExp,
  ])[] = [
    [["overlays", ...reader], 0, /^town +multicast +north +6666/m],
    [["members", "town", ...reader], 0, /^north +reachable +127\.0\.0\.1/m],
    [["subscribe", ...overlayArgs, "--history", "--count", "1"], 0, / {2}\w+/],
    [["publish", "town", "chat", ...user], 0, /^published chat as \S+$/m],
    [["actors", "actors", ...reader], 0, /^ {2}lights +cars\./m],
    // This actor is on another node.
    [["chart", "actors/pong", ...reader], 1, /^error: There is no such/m],
    [["chart", "actors/lights", ...reader], 0, /"redAndAmber"/],
    [["call", "counter", '{"add": 1}', ...user], 0, /^\{ok,\d+\}$/m],
    [["completions", "bash"], 0, /complete -o default -F _rookery rookery/],
    [
      ["doctor", "--seconds", "1", "--no-gossip"],
      0,
      /^(ok|hint|fault) +\w+: /m,
    ],
    // A missing permission is an error that names it.
    [["check", "/etc/hostname"], 2, /--allow-read=\/etc\/hostname/],
    [["overlays", "--user", "@/etc/hostname"], 2, /--allow-read=/],
    [["publish", ...overlayArgs, "chat", "@/etc/hostname"], 2, /--allow-read=/],
  ];
  for (const [args, wanted, expected] of sampleOf("terminal", commands, 3)) {
    await using terminal = onTerminal(host, args);
    const code = await exitCodeOf(terminal, patienceMs);
    const all = terminal.lines.join("\n");
    assert.equal(code, wanted, `${args.join(" ")}: ${all}`);
    assert.match(plain(all), expected);
    assert.doesNotMatch(all.replaceAll("--no-prompt", ""), permissionPrompt);
    assert(!printed(all).includes("\u001b"), JSON.stringify(all));
  }
});

Deno.test(
  inTurn({
    name:
      "`actors --watch` updates in place, waits for a restarted node, and ends by Ctrl+C",
    ignore,
  }),
  async () => {
    await using host = await loneHost();
    const node = () =>
      NodeProcess.start(host, [
        ...["--no-gossip", "--http", "127.0.0.1:8085"],
        ...["--superuser", "root:root-password"],
      ]);
    const first = node();
    await first.waitFor("node_started");
    await using terminal = onTerminal(host, [
      ...["actors", "--watch", "--url", "http://127.0.0.1:8085"],
      ...["--user", "root:root-password"],
    ]);
    await terminal.waitFor(/8085 {2}\d+ actors, 0 restarts/, patienceMs);
    await terminal.waitFor(/^ {2}http +open\.serving +0/, patienceMs);
    await first.interrupt();
    await terminal.waitFor(/Waiting: Cannot reach the node/, patienceMs);
    const second = node();
    await second.waitFor("node_started");
    await terminal.waitFor(/8085 {2}\d+ actors, 0 restarts/, patienceMs);
    Deno.kill(await childOf(terminal), "SIGINT");
    assert.equal(await exitCodeOf(terminal, patienceMs), 0);
    await second.interrupt();

    const all = terminal.lines.join("\n");
    assert.doesNotMatch(all, permissionPrompt);
    assert.equal(
      all.split(enterScreen).length,
      2,
      "the alternate screen is entered once",
    );
    assert(all.trimEnd().endsWith(leaveScreen), JSON.stringify(all.slice(-80)));
  },
);

Deno.test(
  inTurn({
    name:
      "`actors --watch` leaves the alternate screen when the node refuses it",
    ignore,
  }),
  async () => {
    await using host = await loneHost();
    const node = (password: string) =>
      NodeProcess.start(host, [
        ...["--no-gossip", "--http", "127.0.0.1:8085"],
        ...["--superuser", `root:${password}`],
      ]);
    const first = node("root-password");
    await first.waitFor("node_started");
    await using terminal = onTerminal(host, [
      ...["actors", "--watch", "--url", "http://127.0.0.1:8085"],
      ...["--user", "root:root-password"],
    ]);
    await terminal.waitFor(/8085 {2}\d+ actors/, patienceMs);
    await first.interrupt();
    const second = node("another-password");
    await second.waitFor("node_started");
    assert.equal(await exitCodeOf(terminal, patienceMs), 1);
    const [shown, rest] = terminal.lines.join("\n").split(leaveScreen);
    assert(shown!.includes(enterScreen));
    assert.match(plain(rest!), /^error: Wrong user name/);
    await second.interrupt();
  },
);

Deno.test(
  inTurn({
    name: "a demo on a terminal shows no permission prompt, and ends by Ctrl+C",
    ignore,
  }),
  async () => {
    await using host = await loneHost();
    await using terminal = onTerminal(host, ["demo"]);
    await terminal.waitFor(/^Press Ctrl\+C/, patienceMs);
    Deno.kill(await childOf(terminal), "SIGINT");
    assert.equal(await exitCodeOf(terminal, patienceMs), 0);
    const all = terminal.lines.join("\n");
    assert.doesNotMatch(all, permissionPrompt);
    assert(!printed(all).includes("\u001b"));
  },
);

/** Removes the escape sequence with which Deno clears its own progress. */
function printed(all: string): string {
  return all.replaceAll("\u001b[0G\u001b[2K\u001b[J", "");
}

/** Starts a demo. Returns the options with its credentials. */
async function startDemoOn(host: Host): Promise<{
  readonly user: readonly string[];
  readonly reader: readonly string[];
}> {
  const demo: RunningProcess = host.spawn([...program, "demo"]);
  await demo.waitFor(/^Press Ctrl\+C/, patienceMs);
  const text = demo.lines.join("\n");
  const [, token] = /--token (\w+)/.exec(text)!;
  const [, user] = /--user (\w+:\w+)/.exec(text)!;
  return { user: ["--user", user!], reader: ["--token", token!] };
}
