/**
 * Errors that narrow permissions of Deno cause.
 *
 * @module
 */
import assert from "node:assert/strict";
import fs from "node:fs";
import { fileURLToPath } from "node:url";
import { needs } from "../support/needs.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));

/** Joins discovery's groups, and prints whether it is ready. */
const joining = `
  import { startNode } from "rookery";
  const node = await startNode({}, undefined, ({ type, advice }) => type === "socket_refused" && console.log(advice));
  console.log(node.health().isReady ? "ready" : "not ready");
  await node.stop();`;

/** Opens the store that its argument names. */
const opening = `
  import { SqliteStore } from "rookery/durable";
  await using store = new SqliteStore(Deno.args[0]);
  console.log(await store.open().then(() => "opened", String));`;

Deno.test(
  "with narrow permissions, Deno needs those for a link's target, and the error says so",
  async () => {
    using stack = new DisposableStack();
    const cwd = Deno.realPathSync(Deno.makeTempDirSync());
    stack.defer(() => fs.rmSync(cwd, { recursive: true }));
    fs.mkdirSync(`${cwd}/volume`);
    fs.symlinkSync("volume", `${cwd}/data`);
    const open = (paths: string) =>
      outputOf(
        [
          ...[Deno.execPath(), ...run, `--allow-read=${root},${paths}`],
          ...[`--allow-write=${paths}`, "-", "data/a.db"],
        ],
        opening,
        cwd,
      );
    assert.match(await open("data"), /needs permissions for its target/);
    assert.deepEqual(fs.readdirSync(`${cwd}/volume`), []);
    assert.equal(await open("data,volume"), "opened\n");
  },
);

Deno.test(
  "a group that can't be joined names the permission only if that is the cause",
  {
    ignore: needs("unshare", "ip"),
  },
  async () => {
    const join = (hosts: string, hasRoute: boolean) =>
      outputOf([
        ...["unshare", "--net", "sh", "-c"],
        `ip link set lo up multicast on; ${
          hasRoute ? "ip route add 224.0.0.0/4 dev lo;" : ""
        } exec "$@"`,
        ...[
          "sh",
          Deno.execPath(),
          ...run,
          `--allow-net=0.0.0.0,127.0.0.1,${hosts}`,
          "-",
        ],
      ], joining);
    const oneGroup = "230.1.1.251", allGroups = "224.0.0.0/4";

    const denied = await join(oneGroup, true);
    assert.match(denied, /--allow-net/);
    assert.doesNotMatch(denied, /no route/);
    assert.match(await join(allGroups, true), /^ready$/m);
    const unrouted = await join(allGroups, false);
    assert.match(unrouted, /no route leads/);
    assert.doesNotMatch(unrouted, /--allow-net/);
  },
);

const run = ["run", "--no-check", "--no-prompt", `--config=${root}deno.json`];

/** Both streams of a program that succeeds. */
async function outputOf(
  [program, ...args]: string[],
  input = "",
  cwd = root,
): Promise<string> {
  const child = new Deno.Command(program!, {
    args,
    cwd,
    env: { NO_COLOR: "1" },
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  await new Blob([input]).stream().pipeTo(child.stdin);
  const { success, stdout, stderr } = await child.output();
  const output = [stdout, stderr].map((it) => new TextDecoder().decode(it))
    .join("");
  assert(success, output);
  return output;
}
