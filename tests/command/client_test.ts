/**
 * Runs client commands in separate processes against a real node, with only `--allow-net`.
 *
 * @module
 */
import assert from "node:assert/strict";
import { defineOverlay, type Node, startNode } from "../../mod.ts";
import type { HttpListening } from "../../src/api/http.ts";
import { textLines } from "../cli/text_lines.ts";
import { users } from "../http/rest_world.ts";
import { freePort } from "../support/free_port.ts";
import { needs } from "../support/needs.ts";
import { bundled } from "../support/bundled.ts";

const main = bundled("main.ts");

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
    /^error: Cannot reach the node at http:.*Check that it is running with the http setting.* deno run -A/,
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

Deno.test(
  { name: "commands work in a pipeline", ignore: needs("sh") },
  async (test) => {
    await using served = await Served.start(false);
    const { node } = served;
    await node.overlays.add("office", {
      port: freePort(),
      symmetric_key: "correct horse",
      ip: "127.0.0.1",
      racks: { default: ["127.0.0.1"] },
    });
    const office = defineOverlay("office").via(node);
    const where = ["--url", served.url, ...root];

    await test.step("publish reads lines until an invalid one, or says that it ignores them", async () => {
      const heard: string[] = [];
      office.on("chat", ({ text }) => heard.push(text));
      const publish = async (input: string, argument: string) => {
        const script = 'input=$1; shift; printf %s "$input" | "$@"';
        const command = [
          Deno.execPath(),
          "run",
          "--allow-net",
          main,
          "publish",
        ];
        const { code, stderr } = await new Deno.Command("sh", {
          args: [
            "-c",
            script,
            "sh",
            input,
            ...command,
            "office",
            argument,
            ...where,
          ],
        }).output();
        return `${code} ${new TextDecoder().decode(stderr)}`;
      };
      const input =
        '{"type":"chat","text":"é\u2028"}\r\n\n{"type":"chat","text":"b"}\n@file';
      assert.match(
        await publish(input, "-"),
        /^2 error: Cannot parse line 4/,
      );
      assert.deepEqual(heard, ["é\u2028", "b"]);
      assert.match(
        await publish("hi", "chat"),
        /^0 warning: standard input is/,
      );
    });

    for (
      const args of [
        ["subscribe", "office", "tick"],
        ["actors", "--watch", "--json"],
      ]
    ) {
      await test.step(`${args[0]} ends when its pipe closes`, async () => {
        const child = spawn(...args, ...where);
        await child.stdout.cancel();
        const ticks = setInterval(() => office.publish({ type: "tick" }), 100);
        const limit = setTimeout(() => child.kill("SIGKILL"), 120_000);
        const err = await new Response(child.stderr).text();
        clearInterval(ticks);
        clearTimeout(limit);
        assert.deepEqual([(await child.status).code, err], [0, ""]);
      });
    }
  },
);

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
