import assert from "node:assert/strict";
import { format } from "node:util";
import config from "../../deno.json" with { type: "json" };
import { run } from "../../src/cli/program.ts";

Deno.test("--help lists the options", async () => {
  const { code, out, err } = await ran("--help");
  assert.equal(code, 0);
  assert.equal(err, "");
  const options = [
    "--name <name>",
    "--multicast-addr <address>",
    "--port <port>",
    "--if-addr <address>",
    "--multicast-if <address>",
    "--multicast-ttl <hops>",
    "--broadcast-only",
    "--secret <secret>",
    "--announce",
    "--cookie <cookie>",
    "--hidden",
    "--dist-port <port>",
    "--epmd-port <port>",
    "--net-ticktime <seconds>",
    "--connect <name@host>",
    "--debug",
    "--json",
    "--quiet",
    "--version",
    "--help",
  ];
  for (const option of options) {
    assert.ok(out.includes(option), `${option} is not in the help`);
  }
  assert.match(out, /Examples:\n {2}deno run -A main\.ts demo/);
});

Deno.test("--help says what Rookery does, and lists the commands before the options", async () => {
  const { out } = await ran("--help");
  assert.match(out, /^Usage: .*\n\nRookery runs XState actors /);
  for (const help of [out, (await ran("durable", "--help")).out]) {
    assert.deepEqual(
      help.match(/(?<=[^\n]\n\n)(Commands|Options):$/gm),
      ["Commands:", "Options:"],
    );
  }
});

Deno.test("`up` is the default command", async () => {
  assert.deepEqual(await ran("up", "--help"), await ran("--help"));
});

Deno.test("--version prints the version", async () => {
  assert.deepEqual(await ran("--version"), {
    code: 0,
    out: config.version,
    err: "",
  });
});

Deno.test("`help call` is `call --help`", async () => {
  assert.deepEqual(await ran("help", "call"), await ran("call", "--help"));
  assert.deepEqual(await ran("help"), await ran("--help"));
});

const mistakes: [string, readonly string[], RegExp][] = [
  ["an unknown option", ["--prot", "1"], /^error: unknown option '--prot'/],
  ["an extra argument", ["up", "now"], /^error: too many arguments/],
  [
    "an unknown command",
    ["chekc", "x"],
    /^error: unknown command "chekc"\. Commands: up, .*check, .*actors/,
  ],
  ["an option without its value", ["--port"], /argument missing/],
  [
    "a port that is not a number",
    ["--port", "x"],
    /It must be a whole number\./,
  ],
  ["a port with a sign", ["--port=-1"], /It must be a whole number\./],
  ["a port with an exponent", ["--port", "1e3"], /It must be a whole number\./],
  [
    "a port above 65535",
    ["--port", "65536"],
    /^error: topologies\.gossip\.port: given 65536; allowed: a whole number from 1 to 65535\. Change --port$/,
  ],
  [
    "a TTL of 0",
    ["--multicast-ttl", "0"],
    /^error: topologies\.gossip\.multicast_ttl: given 0; allowed: a whole number from 1 to 255\. Change --multicast-ttl$/,
  ],
  ["a name with a space", ["--name", "a b"], /^error: name: given "a b"; /],
  [
    "an address that is not a multicast group",
    ["--multicast-addr", "224.0.0.1", "--multicast-addr", "10.0.0.1"],
    /^error: topologies\.gossip\.multicast_addr: given \["224\.0\.0\.1", "10\.0\.0\.1"\]; /,
  ],
  [
    "an empty secret",
    ["--secret", ""],
    /^error: topologies\.gossip\.secret: allowed: a text that is not empty\. Change --secret$/,
  ],
  [
    "a missing secret file",
    ["--secret", "@/nowhere/secret"],
    /^error: Cannot read the secret from \/nowhere\/secret: .*no such file/,
  ],
];

for (const [what, args, message] of mistakes) {
  Deno.test(`${what} is a usage error`, async () => {
    const { code, out, err } = await ran(...args);
    assert.equal(code, 2);
    assert.equal(out, "");
    assert.match(err, message);
  });
}

Deno.test("several errors are printed one per line", async () => {
  const { code, err } = await ran("--port", "0", "--if-addr", "x");
  assert.equal(code, 2);
  const lines = err.split("\n");
  assert.equal(lines.length, 2);
  for (const line of lines) assert.match(line, /^error: topologies\.gossip\./);
});

Deno.test("errors don't show the secret", async () => {
  const { err } = await ran(
    ...["--secret", "correct horse", "--multicast-addr", "10.0.0.1"],
  );
  assert.ok(!err.includes("horse"), err);
});

/** Runs the command in this process and captures its output. */
async function ran(...args: string[]) {
  const out: string[] = [];
  const err: string[] = [];
  const { log, error } = console;
  console.log = (...texts) => void out.push(format(...texts));
  console.error = (...texts) => void err.push(format(...texts));
  try {
    const code = await run(args);
    return { code, out: out.join("\n"), err: err.join("\n") };
  } finally {
    Object.assign(console, { log, error });
  }
}
