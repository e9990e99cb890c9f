/**
 * The inspector over TLS. curl sends the requests of a browser: the printed link, login, streams and logout.
 *
 * @module
 */
import { eventually } from "../support/eventually.ts";
import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { type Host, loneHost } from "../support/netns.ts";
import { bundledProgram } from "../support/node_process.ts";
import { takingTurns } from "../support/soak.ts";

const ignore = needs("ip", "curl", "sh", "script");

/** Starts a node with HTTPS, whose standard error is a terminal that `script` copies to a file. */
async function startServing(
  host: Host,
  errors: string,
  args: readonly string[],
) {
  const command = [
    ...bundledProgram(),
    ...["--no-gossip", "--name", "a@127.0.0.1", "--http", "127.0.0.1:8080"],
    ...["--tls", ...args],
  ].map((word) => `'${word}'`).join(" ");
  const node = host.spawn([
    ...["sh", "-c", 'exec "$@" 3>&1 >/dev/null', "sh"],
    ...["script", "--quiet", "--flush", errors],
    ...["--command", `exec ${command} >&3`],
  ]);
  await node.waitFor(/node_started| started$/);
  return node;
}

const origin = "https://127.0.0.1:8080";

/** Sends a request. Accepts any certificate, and keeps cookies in the file `jar`. */
async function curl(
  host: Host,
  jar: string,
  path: string,
  ...more: readonly string[]
) {
  const command = ["curl", "-s", "-k", "-i", "--compressed", "--max-time"];
  const cookies = ["20", "-c", jar, "-b", jar];
  const text = await host.run([...command, ...cookies, ...more, origin + path]);
  const [head = "", ...body] = text.split(/\r?\n\r?\n/);
  const status = Number(head.split(" ")[1]);
  return { status, head, body: body.join("\n\n") };
}

/** The gate has one of these two ways to log in. */
const inTurn = takingTurns("interop inspector curl", 2);

Deno.test(
  inTurn({
    name: "the printed link logs in over TLS, until logout",
    ignore,
  }),
  async () => {
    await using host = await loneHost();
    const folder = await Deno.makeTempDir();
    try {
      const errors = `${folder}/errors`, jar = `${folder}/jar`;
      await using node = await startServing(host, errors, [
        ...["--json", "--log", "debug", "--log-json"],
      ]);
      const request = (path: string, ...more: string[]) =>
        curl(host, jar, path, ...more);
      const page = await request("/");
      assert.equal(page.status, 200);
      assert.match(page.head, /^content-encoding: gzip\r?$/m);
      assert.match(page.body, /^<!doctype html>/i);
      assert.equal((await request("/inspector/about")).status, 401);

      const printed = await Deno.readTextFile(errors);
      const [, token = ""] =
        /^inspector: https:\/\/127\.0\.0\.1:8080\/#token=(\S{32,})$/m
          .exec(printed) ?? [];
      assert.notEqual(token, "", printed);
      assert.equal(printed.split(token).length, 2, "the token is printed once");
      const entered = await request(`/?token=${token}`);
      assert.equal(entered.status, 303);
      assert.match(entered.head, /^location: \.\/\r?$/m);
      assert.match(
        entered.head,
        /^set-cookie: __Host-rookery-8080=.*; HttpOnly; SameSite=Strict; Max-Age=\d+; Secure\r?$/m,
      );
      const about = JSON.parse((await request("/inspector/about")).body);
      assert.equal(about.title, "a@127.0.0.1");
      assert.equal(about.viewer.name, "superuser");
      assert.equal(about.viewer.may.crash, false);

      await using reader = host.spawn([
        ...["curl", "-s", "-k", "-N", "-b", jar, `${origin}/inspector/stream`],
      ]);
      await reader.waitFor(/^data: \{"atMs":\d+,"all":\[/);

      const post = ["-X", "POST", "-H", `Origin: ${origin}`];
      assert.equal((await request("/inspector/logout", ...post)).status, 204);
      assert.equal((await request("/inspector/about")).status, 401);
      assert(
        !node.lines.some((line) => line.includes(token)),
        "an event contains the token",
      );
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  },
);

Deno.test(
  inTurn({
    name:
      "with a configured superuser, its password logs in, and no token is printed",
    ignore,
  }),
  async () => {
    await using host = await loneHost();
    const folder = await Deno.makeTempDir();
    try {
      const errors = `${folder}/errors`, jar = `${folder}/jar`;
      await using _node = await startServing(host, errors, [
        ...["--superuser", "root:root-pass", "--allow-chaos"],
      ]);
      await eventually(async () =>
        assert.match(
          await Deno.readTextFile(errors),
          /^inspector: https:\/\/127\.0\.0\.1:8080\/$/m,
        )
      );
      const login = (password: string) =>
        curl(
          host,
          jar,
          "/inspector/login",
          "-d",
          `{"name":"root","password":"${password}"}`,
        );
      assert.equal((await login("root-path")).status, 401);
      assert.equal((await login("root-pass")).status, 204);
      const { body } = await curl(host, jar, "/inspector/about");
      assert.deepEqual(JSON.parse(body).viewer, {
        name: "root",
        may: { restart: true, crash: true, send: true, debug: true },
      });
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  },
);
