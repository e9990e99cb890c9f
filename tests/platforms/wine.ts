/**
 * Deno for Windows under Wine: the README's programs, hints in cmd.exe, and the tests of ports and the CLI.
 * `ROOKERY_WINE_TESTS` names other tests of `deno task test`, such as "tests" for all of them.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { shellVariable, shellWord } from "../../src/cli/shell_word.ts";
import { root } from "../architecture/source.ts";
import { copyProject } from "../runner/checkout.ts";
import { needs, whereIs } from "../support/needs.ts";
import { type Host, loneHost } from "../support/netns.ts";

const ignore = needs("wine", "wineserver", "deno.exe", "ip", "git", "curl");
const places = Deno.env.get("ROOKERY_WINE_TESTS") ??
  "tests/ports tests/cli tests/command tests/durable/sqlite_store_test.ts";

/** The further tests of ports, the CLI and SQLite. */
const further =
  "tests/ports tests/cli tests/durable/sqlite_conformance tests/durable/sqlite_files";

/** A first start under Wine compiles all modules. */
const startMsMax = 300_000;

const made = new AsyncDisposableStack();
let host: Host,
  drive: string,
  options: { cwd: string; env: Record<string, string> };

Deno.test.beforeAll(async () => {
  if (ignore) return;
  const prefix = await Deno.makeTempDir();
  made.defer(() => Deno.remove(prefix, { recursive: true }));
  host = made.use(await loneHost());
  const env = {
    WINEPREFIX: prefix,
    WINEDEBUG: "-all",
    // Wine would offer to download .NET and a browser.
    WINEDLLOVERRIDES: "mscoree,mshtml=",
    // Windows has the user's name in the path of temporary files.
    USER: "José M",
    LANG: "C.UTF-8",
    NO_COLOR: "1",
    DENO_DIR: "C:\\cache",
    DENO_NO_UPDATE_CHECK: "1",
    ROOKERY_REQUIRE: "",
    ROOKERY_SEEDS_FROM: "fixed",
  };
  // Wine's services would keep a pipe open.
  const boot = "(wineserver -p && wine wineboot --init) >/dev/null 2>&1";
  await host.run(["sh", "-c", boot], { env });
  made.defer(async () => void await host.run(["wineserver", "-k"], { env }));
  drive = `${prefix}/drive_c`;
  options = { cwd: copyProject(drive), env };
  await Deno.copyFile(whereIs("deno.exe")!, `${drive}/windows/deno.exe`);
  fillCache("install", "--quiet", "--frozen", "--os=win32", "--arch=x64");
});

Deno.test.afterAll(() => made.disposeAsync());

Deno.test(
  "Wine: two nodes find each other and connect",
  { ignore },
  async () => {
    const command =
      "run --allow-net main.ts --cookie biscuit --multicast-if 127.0.0.1";
    await using one = start(command);
    await one.waitFor(/ started /, startMsMax);
    await using other = start(command);
    for (const node of [one, other]) await node.waitFor(/ is up/, startMsMax);
  },
);

Deno.test(
  "Wine: the demo serves the inspector, and its hint works in cmd.exe",
  { ignore },
  async () => {
    await using demo = start("run --allow-net main.ts demo");
    const hint = await demo.waitFor(/ call counter /, startMsMax);
    const address = await demo.waitFor(/^ +http:/);
    assert.match(await get(address.trim()), /inspector\/page\.js/);
    assert.match(await paste(hint.replace(/npx -y \S+/, "deno")), /\{ok,\d+\}/);
  },
);

Deno.test(
  "Wine: an overlay, and the README's durable actor",
  { ignore },
  async () => {
    assert.equal(
      await run("run --allow-net docs/examples/first/overlay.ts"),
      "hello\n",
    );
    for (const state of ["open\n", "paid\n"]) {
      assert.equal(await run("run -A docs/examples/first/durable.ts"), state);
    }
  },
);

Deno.test(
  "Wine: the whiteboard",
  { ignore: needs("esbuild.exe") || ignore },
  async () => {
    // Puts the bundler for Windows where Deno would download it to.
    fillCache("bundle", "--quiet", "src/client/mod.ts");
    const [folder] = Deno.readDirSync(`${drive}/cache/dl`);
    await Deno.copyFile(
      whereIs("esbuild.exe")!,
      `${drive}/cache/dl/${folder!.name}/esbuild-win32-x64.exe`,
    );
    await using _board = start("run -A docs/examples/whiteboard/main.ts");
    assert.match(await get("http://127.0.0.1:3000/page.js"), /Add note/);
    assert.equal(await get("http://127.0.0.1:3000/boards"), "[]");
  },
);

Deno.test(
  "Wine: cmd.exe reads quoted words as the original texts",
  { ignore },
  async () => {
    const texts = [
      "",
      "C:\\My Files\\",
      '{"a": "b & c | d"}',
      'a\\"b',
      "it's (^) <x>",
      "%PATH%",
      "5% of it",
      "a,b;c=d",
    ];
    await Deno.writeTextFile(
      `${options.cwd}/echo.js`,
      'console.log(JSON.stringify([Deno.env.get("PORT"), ...Deno.args]))',
    );
    const words = texts.map((text) => shellWord(text, "win32")).join(" ");
    const output = await paste(
      `${shellVariable("PORT", 7, "win32")}deno run -A echo.js ${words}`,
    );
    assert(output.includes(JSON.stringify(["7", ...texts])), output);
  },
);

Deno.test(`Wine: deno task test ${places}`, { ignore }, async () => {
  console.log(
    await run(`task --quiet test --save-skipped skipped.json ${places}`),
  );
  console.log(await Deno.readTextFile(`${options.cwd}/skipped.json`));
});

Deno.test(`Wine: deno task test:rest ${further}`, { ignore }, async () => {
  console.log(await run(`task --quiet test:rest ${further}`));
});

/** Downloads with Deno for Linux, because the host has no network. */
function fillCache(...args: string[]): void {
  execFileSync(Deno.execPath(), args, {
    cwd: root,
    env: { ...Deno.env.toObject(), DENO_DIR: `${drive}/cache` },
  });
}

function start(args: string) {
  return host.spawn(["wine", "deno.exe", ...args.split(" ")], options);
}

function run(args: string): Promise<string> {
  return host.run(["wine", "deno.exe", ...args.split(" ")], options);
}

/** Enters a line at the prompt of cmd.exe. A batch file has other rules for %. */
async function paste(line: string): Promise<string> {
  await Deno.writeTextFile(`${options.cwd}/input.txt`, `${line}\r\nexit\r\n`);
  return await host.run(["sh", "-c", "wine cmd <input.txt 2>&1"], options);
}

function get(url: string): Promise<string> {
  return host.run([
    ...["curl", "--fail", "--silent", "--noproxy", "*", "--retry-connrefused"],
    ...["--retry", String(startMsMax / 1_000), "--retry-delay", "1", url],
  ]);
}
