import assert from "node:assert/strict";
import { overlaysOf } from "../../src/cli/options/overlay.ts";
import { run } from "../../src/cli/program.ts";
import { UsageError } from "../../src/cli/options/secret.ts";
import { SettingsError } from "../../src/protocol/settings/node.ts";

const key = "correct horse battery staple";
const settings = {
  port: 6666,
  symmetric_key: key,
  secret: "hush",
  multicast: { ip: "239.1.2.3" },
};
const json = JSON.stringify(settings);

Deno.test("an overlay is a name and its settings as JSON", async () => {
  const overlays = await overlaysOf([`office=${json}`, `home=${json}`]);
  assert.deepEqual(overlays, { office: settings, home: settings });
});

Deno.test("an overlay's settings can be read from a file", async () => {
  const path = await Deno.makeTempFile();
  try {
    await Deno.writeTextFile(path, `${json}\n`);
    const overlays = await overlaysOf([`office=@${path}`]);
    assert.deepEqual(overlays, { office: settings });
  } finally {
    await Deno.remove(path);
  }
});

const wrong: [string, string, RegExp][] = [
  ["no name", json, /^--overlay must be <name>=/],
  ["an empty name", `=${json}`, /^--overlay must be <name>=/],
  ["no settings", "office", /^--overlay must be <name>=/],
  [
    "incomplete JSON",
    `office=${json.slice(0, -5)}`,
    /^Cannot parse the settings of overlay office: invalid JSON/,
  ],
  [
    "text instead of JSON",
    `office=${key}`,
    /^Cannot parse the settings of overlay office: invalid JSON/,
  ],
  [
    "an invalid name",
    `of fice=${json}`,
    /^overlays\.of fice\.settings: given "of fice"; allowed as an overlay's name/,
  ],
  [
    "an unknown setting",
    `office=${JSON.stringify({ ...settings, prot: key })}`,
    /^overlays\.office\.prot: unknown setting$/,
  ],
  [
    "a wrong port and a wrong key",
    `office=${JSON.stringify({ ...settings, port: 0, symmetric_key: [key] })}`,
    /^overlays\.office\.port: given 0; allowed: .*\noverlays\.office\.symmetric_key: allowed: a text$/,
  ],
  [
    "a list instead of an object",
    `office=${JSON.stringify([settings])}`,
    /^overlays\.office\.settings: given a list; allowed: an object/,
  ],
];

for (const [what, given, message] of wrong) {
  Deno.test(`an overlay with ${what} is an error that doesn't show the key`, async () => {
    await assert.rejects(overlaysOf([given]), (error) => {
      assert(error instanceof UsageError || error instanceof SettingsError);
      assert.match(error.message, message);
      assert(!Deno.inspect(error).includes("horse"));
      assert(!error.message.includes("hush"));
      return true;
    });
  });
}

Deno.test("two overlays with the same name are an error", async () => {
  await assert.rejects(overlaysOf([`a=${json}`, `a=${json}`]), {
    message: "--overlay a is given twice",
  });
});

const usage: [string, string[], RegExp][] = [
  [
    "a node without any network",
    ["--no-gossip", "--no-http"],
    /pass --overlay/,
  ],
  [
    "--announce with --no-gossip",
    ["--no-gossip", "--announce", "--overlay", `a=${json}`],
    /--announce can't be used with --no-gossip/,
  ],
  [
    "invalid JSON",
    ["--overlay", `a={"symmetric_key": "${key}"`],
    /invalid JSON/,
  ],
];

for (const [what, args, message] of usage) {
  Deno.test(`${what} is a usage error`, async () => {
    const { error } = console;
    const printed: string[] = [];
    console.error = (line: string) => void printed.push(line);
    try {
      assert.equal(await run(args), 2);
    } finally {
      console.error = error;
    }
    assert.match(printed.join("\n"), message);
    assert.doesNotMatch(printed.join("\n"), /horse/);
  });
}

Deno.test("a placeholder as the key is refused, without a warning that it is used", async () => {
  const { error } = console, printed: string[] = [];
  console.error = (line: string) => void printed.push(line);
  try {
    await assert.rejects(
      overlaysOf(['office={"symmetric_key": "${KEY}", "member_name": "$ME"}']),
      /symmetric_key: this is a placeholder/,
    );
  } finally {
    console.error = error;
  }
  assert.match(printed.join("\n"), /^warning: .* member_name looks like .*$/);
});
