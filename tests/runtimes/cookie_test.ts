/**
 * Nodes that share only a cookie, on each pair of runtimes.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { cookieIdentity } from "../../src/ports/tcp/cookie_tls.ts";
import { Secret } from "../../src/wire/secret.ts";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { needs, whereIs } from "../support/needs.ts";
import { RunningProcess } from "../support/netns_process.ts";
import { bundle } from "./bundle.ts";
import { someOf } from "../support/sim_scenario.ts";

const runtimes = ["deno", "node26", "bun"] as const;

const cookie = "the cookie of this test", program = "cookie_node";

Deno.test({
  name: "a cookie encrypts the connections between all runtimes",
  ignore: needs("node26", "bun", "erl"),
}, async (t) => {
  await using bundles = await bundle([`tests/runtimes/${program}.ts`]);
  await using stack = new AsyncDisposableStack();
  const epmdPort = `${freePort()}`;
  const source = fileURLToPath(import.meta.resolve(`./${program}.ts`));
  const start = async (runtime: string, name: string, cookie: string) => {
    const command = runtime === "deno"
      ? [Deno.execPath(), "run", "--no-check", "--allow-net", source]
      : [whereIs(runtime)!, `${bundles.folder}/tests/runtimes/${program}.js`];
    const node = stack.use(
      new RunningProcess([...command, name, cookie, epmdPort], { input: true }),
    );
    await node.waitFor(/^ready$/);
    return node;
  };
  const call = async (node: RunningProcess, other: string) => {
    await node.writeLine(`call ${other}`);
    return await node.waitFor((line) => line.startsWith(`${other} `));
  };
  const nodes = new Map<string, RunningProcess>();
  for (const runtime of runtimes) {
    nodes.set(runtime, await start(runtime, runtime, cookie));
  }

  await t.step(
    "another cookie is refused, and both sides say why",
    async () => {
      for (const [at, runtime] of someOf("strangers", runtimes).entries()) {
        await using stranger = await start(
          runtime,
          `x${runtime}`,
          `${cookie}?`,
        );
        await Promise.all([...nodes].map(async ([name, node]) => {
          await stranger.writeLine(`call ${name}`);
          await eventually(() => {
            assert(stranger.lines.includes(`${name} fails: wrong_cookie`));
            // A dialler makes a second attempt before it blames the cookie.
            assert.equal(
              node.lines.at(-1),
              `refused wrong_cookie ${2 * at + 2}`,
            );
          });
        }));
      }
    },
  );

  await t.step("the right certificate is refused without its key", async () => {
    const { cert, key } = cookieIdentity(new Secret(cookie)).pem;
    const other = cookieIdentity(new Secret(`${cookie}?`)).pem.key;
    // Unlike the runtimes, Erlang serves a certificate with any key. The first one is the control.
    for (const [name, own] of [["keyed", key], ["keyless", other]] as const) {
      const file = `${bundles.folder}/${name}.pem`;
      await Deno.writeTextFile(file, cert + own);
      await Deno.writeTextFile(
        `${file}.conf`,
        `[{server, [{certfile, "${file}"}, {versions, ['tlsv1.3']}]}].\n`,
      );
      await using beam = new RunningProcess([
        ...["erl", "-noinput", "+S1", "-name", `${name}@127.0.0.1`],
        ...[
          "-setcookie",
          cookie,
          "-start_epmd",
          "false",
          "-connect_all",
          "false",
        ],
        ...["-kernel", "inet_dist_use_interface", "{127,0,0,1}"],
        ...["-proto_dist", "inet_tls", "-ssl_dist_optfile", `${file}.conf`],
        ...["-eval", 'io:format("up~n")'],
      ], { env: { ERL_EPMD_PORT: epmdPort } });
      await beam.waitFor(/^up$/);
      for (const node of nodes.values()) {
        await node.writeLine(`connect ${name}`);
        assert.match(
          await node.waitFor((line) => line.startsWith(`${name} `)),
          own === key ? / is connected$/ : / fails: (tls|certificate)_refused$/,
        );
      }
    }
  });

  await t.step("each pair connects, and an exit loses no events", async () => {
    let count = 0;
    for (const runtime of runtimes) {
      const script = await start(runtime, `script${runtime}`, cookie);
      for (const name of runtimes) {
        assert.match(await call(script, name), / has \d+$/);
      }
      // At an exit, Deno sends only the first 48 KiB of a write.
      const sent = runtime === "deno" ? 40 : 200;
      await script.writeLine(`exit deno ${sent}`);
      await script.status;
      count += sent;
      await eventually(async () =>
        assert.equal(await call(nodes.get("bun")!, "deno"), `deno has ${count}`)
      );
    }
  });
});
