/**
 * Runs client commands in separate processes against a real node, with only `--allow-net`.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { type Node, startNode } from "../../mod.ts";
import type { HttpListening } from "../../src/api/http.ts";
import { textLines } from "../cli/text_lines.ts";
import { users } from "../http/rest_world.ts";
import { freePort } from "../support/free_port.ts";

const main = fileURLToPath(new URL("../../main.ts", import.meta.url));

const root = ["--user", "root:root-password"];

Deno.test("a self-signed certificate is accepted only with --insecure", async () => {
  await using served = await Served.start(true);
  const { url } = served;
  const careful = await asked("overlays", "--url", url, ...root);
  assert.equal(careful.code, 3);
  assert.match(careful.err, /certificate.*--insecure/);
  const where = ["--url", url, "--insecure", "--json", ...root];
  assert.deepEqual(await asked("overlays", ...where), {
    code: 0,
    out: "[]",
    err: "",
  });
  const named = where.with(1, url.replace("127.0.0.1", "localhost"));
  assert.equal((await asked("overlays", ...named)).code, 0);
});

Deno.test("without a node, a command ends with 3", async () => {
  const served = await Served.start(false);
  const where = ["--url", served.url, "--token", users.read_token, "--json"];
  try {
    const { code, out, err } = await asked("overlays", ...where);
    assert.deepEqual({ code, out, err }, { code: 0, out: "[]", err: "" });
  } finally {
    await served[Symbol.asyncDispose]();
  }
  // No program listens on this port, while another test may take the node's.
  where[1] = "http://127.0.0.1:1";
  const { code, err } = await asked("overlays", ...where);
  assert.equal(code, 3);
  assert.match(
    err,
    /^error: Cannot reach the node at http:.*Check that it is running/,
  );
});

Deno.test("subscribe works over TLS, until Ctrl+C", async () => {
  await using served = await Served.start(true);
  await served.node.overlays.add("office", {
    port: freePort(),
    symmetric_key: "correct horse",
    ip: "127.0.0.1",
    racks: { default: ["127.0.0.1"] },
  });
  const where = ["--url", served.url, "--insecure", ...root];
  const child = spawn("subscribe", "office", "--history", ...where);
  const lines = textLines(child.stdout);
  const { value } = await lines.next();
  assert.match(value!, /^\d\d:\d\d:\d\d\.\d{3} {2}overlay_/);
  child.kill("SIGINT");
  assert.equal((await child.status).code, 0);
  await lines.return?.();
  await child.stderr.cancel();
});

/** A node that serves REST on a free port. */
class Served implements AsyncDisposable {
  readonly node: Node;
  readonly url: string;

  private constructor(node: Node, url: string) {
    this.node = node;
    this.url = url;
  }

  static async start(tls: boolean): Promise<Served> {
    const listening = Promise.withResolvers<HttpListening>();
    const node = await startNode(
      {
        topologies: {},
        // Without `port`, the node takes a free one.
        http: { ...users, tls },
      },
      undefined,
      (event) => {
        if (event.type === "http_listening") listening.resolve(event);
      },
    );
    const { scheme, port } = await listening.promise;
    return new Served(node, `${scheme}://127.0.0.1:${port}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.node.stop();
  }
}

function spawn(...args: readonly string[]) {
  return new Deno.Command(Deno.execPath(), {
    args: ["run", "--no-prompt", "--allow-net", main, ...args],
    env: { NO_COLOR: "1" },
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
}

async function asked(...args: readonly string[]) {
  const { code, stdout, stderr } = await spawn(...args).output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes).trim();
  return { code, out: text(stdout), err: text(stderr) };
}
