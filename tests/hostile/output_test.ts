/**
 * A node works although its output can't be written.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { freePort } from "../support/free_port.ts";
import { needs } from "../support/needs.ts";
import { eventually } from "../support/eventually.ts";
import { RunningProcess } from "../support/netns_process.ts";
import { patienceMs } from "../support/node_process.ts";
import { inFullRun } from "../support/sim_scenario.ts";
import { bundled } from "../support/bundled.ts";

const main = bundled("main.ts");

/** Capacity of a pipe on Linux. */
const pipeBytes = 65_536;

Deno.test("a node runs if its output fails because the device is full", async () => {
  await using node = new Node(`exec "$@" >/dev/full 2>/dev/full`);
  await node.answers();
  assert.equal(await node.stop(), 0);
});

Deno.test("a node runs after the reader of its output has closed the pipe", async () => {
  await using folder = await Folder.make();
  const pipe = await folder.pipe();
  await using node = new Node(`exec "$@" >${pipe.path} 2>&1`);
  await node.answers();
  pipe.file.close();
  await node.answers();
  assert.equal(await node.stop(), 0);
});

Deno.test("a node runs while its output is blocked, and writes it later", async () => {
  await using folder = await Folder.make();
  const pipe = await folder.pipe();
  using _ = pipe.file;
  const full = new Uint8Array(pipeBytes);
  assert.equal(await pipe.file.write(full), pipeBytes);
  await using node = new Node(`exec "$@" >${pipe.path} 2>&1`);
  await node.answers();
  let text = "";
  const parts = pipe.file.readable.pipeThrough(new TextDecoderStream(), {
    signal: AbortSignal.timeout(patienceMs),
  });
  for await (const part of parts) {
    text += part;
    if (text.includes("node_started")) break;
  }
  assert(text.includes('"event":"http_listening"'));
  assert.equal(await node.stop(), 0);
});

Deno.test("a node stops while its output is blocked", async () => {
  await using folder = await Folder.make();
  const pipe = await folder.pipe();
  using _ = pipe.file;
  await pipe.file.write(new Uint8Array(pipeBytes));
  await using node = new Node(`exec "$@" >${pipe.path} 2>&1`);
  await node.answers();
  assert.equal(await node.stop(), 0);
});

Deno.test({
  name:
    "a node runs while the disk is full, and continues its output when there is space",
  ignore: needs("unshare", "mount") || Deno.uid() !== 0,
  async fn() {
    await using folder = await Folder.make();
    const { path } = folder;
    const script = `
      mount -t tmpfs -o size=64k none ${path} || exit 9
      : >${path}/out; : >${path}/err
      head -c 1M /dev/zero >${path}/other 2>/dev/null
      exec "$@" >${path}/out 2>${path}/err`;
    await using node = new Node(script, ["unshare", "-m"]);
    await node.answers();
    // The mount is visible to the node only.
    const inside = `/proc/${node.pid}/root${path}`;
    assert.equal(await Deno.readTextFile(`${inside}/out`), "");
    await Deno.remove(`${inside}/other`);
    await eventually(async () => {
      const text = await Deno.readTextFile(`${inside}/out`);
      assert.match(text, /"event":"http_listening".*\n(.*\n)*.*node_started/);
      assert.match(
        await Deno.readTextFile(`${inside}/err`),
        /^no login: /m,
      );
    });
    assert.equal(await node.stop(), 0);
  },
});

Deno.test("a program that uses the library continues while its standard error is blocked", async () => {
  await using folder = await Folder.make();
  const pipe = await folder.pipe();
  using _ = pipe.file;
  await pipe.file.write(new Uint8Array(pipeBytes));
  const program = `
    import { startNode } from ${
      JSON.stringify(new URL("../../mod.ts", import.meta.url))
    };
    const node = await startNode({
      name: "a@127.0.0.1",
      topologies: {},
      distribution: { cookie: "c", address: "127.0.0.1", epmd_port: ${freePort()} },
    });
    await node.connect("b@127.0.0.1").catch(() => {});
    await node.stop();
    Deno.exit(7);`;
  await Deno.writeTextFile(`${folder.path}/program.ts`, program);
  const config = fileURLToPath(new URL("../../deno.json", import.meta.url));
  const { code } = await new Deno.Command("sh", {
    args: [
      ...["-c", `exec "$@" 2>${pipe.path}`, "sh", Deno.execPath(), "run"],
      ...["--quiet", "--allow-net", "--config", config],
      `${folder.path}/program.ts`,
    ],
    stdin: "null",
    signal: AbortSignal.timeout(patienceMs),
  }).output();
  assert.equal(code, 7);
});

Deno.test("output that meets a full pipe at its end isn't given up, as it would be for a full disk", async () => {
  const program = `
    import process from "node:process";
    import { outputOf } from "${new URL(
      "../../src/ports/output.ts",
      import.meta.url,
    )}";
    // On Node, the first use of the stream makes the pipe non-blocking.
    void process.stdout.writable;
    {
      await using output = outputOf("stdout");
      output.line("the last line");
    }
    console.error("ended");
    setTimeout(() => {}, ${2 * patienceMs});`;
  await using folder = await Folder.make();
  const pipe = await folder.pipe();
  using _ = pipe.file;
  await pipe.file.write(new Uint8Array(pipeBytes));
  await using writer = new RunningProcess([
    ...["sh", "-c", `exec "$@" 2>&1 >${pipe.path}`, "sh"],
    ...[Deno.execPath(), "eval", program],
  ]);
  await writer.waitFor(/^ended/);
  let text = "";
  const parts = pipe.file.readable.pipeThrough(new TextDecoderStream(), {
    signal: AbortSignal.timeout(patienceMs),
  });
  for await (const part of parts) {
    text += part;
    if (text.length > pipeBytes) break;
  }
  assert.equal(text.slice(pipeBytes), "the last line\n");
});

// A node waits only a second for its output at the end, and on an overloaded machine that may be too short.
Deno.test(
  inFullRun("a stop loses no line of a pipe that is still being read"),
  async () => {
    const firstPort = freePort();
    const overlays = Array.from({ length: 200 }, (_, n) => {
      const settings = {
        ip: "127.0.0.1",
        port: firstPort + n,
        symmetric_key: "correct horse battery staple",
      };
      return `--overlay=o${n}=${JSON.stringify(settings)}`;
    });
    await using child = new Deno.Command("sh", {
      args: [
        ...["-c", 'exec "$@" 2>&1', "sh"],
        ...[Deno.execPath(), "run", "--allow-net", main, ...overlays],
        ...["--json", "--no-gossip", "--no-http", "--log=debug", "--log-json"],
      ],
      stdout: "piped",
    }).spawn();
    let text = "", isStopping = false;
    for await (
      const part of child.stdout.pipeThrough(new TextDecoderStream())
    ) {
      text += part;
      if (!isStopping && text.includes('"node_started"')) {
        isStopping = true;
        child.kill("SIGTERM");
      }
      await sleep(20);
    }
    // Once as an event, and once in the log.
    assert.equal(text.match(/"node_stopped"/g)?.length, 2, text.slice(-500));
  },
);

/** A node started by a shell script, which contains its command as `"$@"`. */
class Node implements AsyncDisposable {
  readonly #child: Deno.ChildProcess;
  readonly #port = freePort();

  constructor(script: string, before: readonly string[] = []) {
    const options = ["--json", "--no-gossip", "--log", "debug"];
    const [program, ...args] = [
      ...[...before, "sh", "-c", script, "sh"],
      ...[Deno.execPath(), "run", "--quiet", "--no-prompt", "--allow-net"],
      ...[main, ...options, "--http", `127.0.0.1:${this.#port}`],
    ];
    this.#child = new Deno.Command(program!, {
      args,
      stdin: "null",
      stdout: "null",
      stderr: "null",
    }).spawn();
  }

  get pid(): number {
    return this.#child.pid;
  }

  /** Waits until it responds over HTTP. */
  async answers(): Promise<void> {
    await eventually(async () => {
      const response = await fetch(`http://127.0.0.1:${this.#port}/livez`, {
        signal: AbortSignal.timeout(1_000),
      });
      await response.body?.cancel();
      assert.equal(response.status, 200);
    });
  }

  /** Returns its exit code. */
  async stop(): Promise<number> {
    this.#child.kill("SIGTERM");
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), patienceMs);
    const { code } = await this.#child.status;
    clearTimeout(timer);
    return code;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      this.#child.kill("SIGKILL");
    } catch {
      // It has ended.
    }
    await this.#child.status;
  }
}

class Folder implements AsyncDisposable {
  readonly path: string;

  private constructor(path: string) {
    this.path = path;
  }

  static async make(): Promise<Folder> {
    return new Folder(await Deno.makeTempDir());
  }

  /** Creates a named pipe. Opens it for reading and writing, because opening only one end would block. */
  async pipe(): Promise<{ path: string; file: Deno.FsFile }> {
    const path = `${this.path}/pipe`;
    const { code } = await new Deno.Command("mkfifo", { args: [path] })
      .output();
    assert.equal(code, 0);
    return { path, file: await Deno.open(path, { read: true, write: true }) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.path, { recursive: true });
  }
}
