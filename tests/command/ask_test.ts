/**
 * Commands that find the user's node on this host. Each test has its own home directory.
 *
 * @module
 */
import assert from "node:assert/strict";
import { lchownSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { textLines } from "../cli/text_lines.ts";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { bundled } from "../support/bundled.ts";

const program = (path: string) => fileURLToPath(new URL(path, import.meta.url));
const main = bundled("main.ts");

Deno.test("a command asks an actor of a node on this host without credentials", async () => {
  await using home = new Home();
  await using node = await home.node();
  const { file } = node;
  assert.equal(file, `${home.folder}/${file.split("/").at(-1)}`);
  assert.equal(Deno.statSync(file).mode! & 0o777, 0o600);
  assert.equal(Deno.statSync(home.folder).mode! & 0o777, 0o700);

  const add = ["ask", "counter", '{"type":"add","n":5}', "--json"];
  assert.equal((await home.ran(add)).code, 0);
  const few = [
    "--allow-net",
    "--allow-sys=homedir,hostname",
    `--allow-read=${home.folder}`,
  ];
  const get = ["ask", "counter", '{"type":"get"}'];
  assert.deepEqual(await home.ran(get, few), { code: 0, out: "5", err: "" });

  const barred = await home.ran([...get, "--url", node.url], ["--allow-net"]);
  assert.equal(barred.code, 1);
  assert.match(barred.err, /^error: .*--token/);
  await using other = new Home();
  assert.equal((await other.ran([...get, "--url", node.url])).code, 1);

  assert.equal(await node.end("SIGINT"), 0);
  assert.deepEqual(home.files(), []);
});

Deno.test("the demo's hints need no credentials if it can store a token", async () => {
  await using home = new Home();
  const demo = home.spawn(["demo"], undefined, program("../../main.ts"));
  const lines = textLines(demo.stdout);
  try {
    const hints: string[] = [];
    for (let count = 0; count < 50; count++) {
      const { value = "Press" } = await lines.next();
      const [, hint] =
        /^ {2}npx -y deno@[\d.]+ run -A main\.ts (.*)$/.exec(value) ??
          [];
      if (hint) hints.push(hint);
      if (value.startsWith("Press")) break;
    }
    const members = hints.find((hint) => hint.startsWith("members town"));
    assert(members, hints.join("\n"));
    assert.doesNotMatch(hints.join("\n"), /--user|--token/);
    const { code, err } = await home.ran(members.split(" "));
    assert.equal(code, 0, err);
  } finally {
    demo.kill("SIGINT");
    await demo.status;
    await lines.return();
    await demo.stderr.cancel();
  }
});

Deno.test("commands skip a killed node, and its file is replaced", async () => {
  await using home = new Home();
  const [low, high] = [freePort(), freePort()].sort((a, b) => a - b);
  await using killed = await home.node(low);
  await using node = await home.node(high);
  await killed.end("SIGKILL");
  assert.equal(home.files().length, 2);
  // The command also skips a node that doesn't answer within two seconds, as on a busy machine.
  const isAnswered = () =>
    eventually(async () => {
      const { out, err } = await home.ran(["ask", "counter", "get"]);
      assert.equal(out, "0", err);
    });
  await isAnswered();
  await node.end("SIGINT");

  // Another program of the user could have replaced the file with a link.
  const victim = `${home.path}/victim`;
  Deno.writeTextFileSync(victim, "precious");
  Deno.removeSync(killed.file);
  Deno.symlinkSync(victim, killed.file);
  await using next = await home.node(low);
  assert.equal(next.file, killed.file);
  assert.equal(Deno.readTextFileSync(victim), "precious");
  assert(Deno.lstatSync(next.file).isFile);
  await isAnswered();
});

Deno.test("a node runs if it can't write to the home directory, and reports why", async () => {
  await using home = new Home();
  Deno.writeTextFileSync(`${home.path}/.local`, "");
  await using node = await home.node();
  assert.equal(node.file, undefined);
  assert.match(node.refused, /\.local/);
});

Deno.test({
  name: "a node of the superuser doesn't follow another user's link",
  ignore: Deno.uid() !== 0,
}, async () => {
  await using home = new Home();
  const victim = `${home.path}/victim`;
  Deno.mkdirSync(victim, { mode: 0o755 });
  Deno.mkdirSync(`${home.path}/.local/state`, { recursive: true });
  Deno.symlinkSync(victim, home.folder);
  // Deno.chown would follow the link.
  lchownSync(home.folder, 1_000, 1_000);
  await using node = await home.node();
  assert.match(node.refused, /belongs to another user/);
  assert.equal(Deno.statSync(victim).mode! & 0o777, 0o755);
  assert.deepEqual(home.files(), []);
});

/** A temporary home directory, and programs that use it. */
class Home implements AsyncDisposable {
  readonly path = Deno.makeTempDirSync();
  readonly folder = `${this.path}/.local/state/rookery`;

  files(): readonly string[] {
    return [...Deno.readDirSync(this.folder)].map(({ name }) => name);
  }

  spawn(
    args: readonly string[],
    permissions: readonly string[] = ["--allow-all"],
    path = main,
  ): Deno.ChildProcess {
    return new Deno.Command(Deno.execPath(), {
      args: ["run", "--no-prompt", ...permissions, path, ...args],
      // By default, Deno's cache is in the home directory.
      env: { HOME: this.path, DENO_DIR: cache, NO_COLOR: "1" },
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
  }

  async ran(args: readonly string[], permissions?: readonly string[]) {
    const child = this.spawn(args, permissions);
    const { code, stdout, stderr } = await child.output();
    const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes).trim();
    return { code, out: text(stdout), err: text(stderr) };
  }

  async node(port = freePort()): Promise<CounterNode> {
    const path = program("counter_node.ts");
    const node = new CounterNode(this.spawn([`${port}`], undefined, path));
    await node.waitFor("ready");
    return node;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.path, { recursive: true });
  }
}

class CounterNode implements AsyncDisposable {
  file = "";
  refused = "";
  url = "";
  readonly #child: Deno.ChildProcess;
  readonly #lines: AsyncGenerator<string, void, void>;

  constructor(child: Deno.ChildProcess) {
    this.#child = child;
    this.#lines = textLines(child.stdout);
  }

  /** Reads the node's output until an event of this type. */
  async waitFor(type: string): Promise<void> {
    while (true) {
      const { value, done } = await this.#lines.next();
      assert(!done, `the node ended before ${type}`);
      const event = JSON.parse(value);
      if (event.type === "http_listening") {
        this.file = event.tokenFile;
        this.refused = event.tokenRefused;
        this.url = `http://127.0.0.1:${event.port}`;
      }
      if (event.type === type) return;
    }
  }

  async end(signal: Deno.Signal): Promise<number> {
    this.#child.kill(signal);
    return (await this.#child.status).code;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      this.#child.kill("SIGKILL");
    } catch {
      // The process has already exited.
    }
    await this.#child.status;
    await this.#lines.return();
    await this.#child.stderr.cancel();
  }
}

const cache = JSON.parse(
  new TextDecoder().decode(
    new Deno.Command(Deno.execPath(), { args: ["info", "--json"] })
      .outputSync().stdout,
  ),
).denoDir;
