/**
 * What differs between the Deno that runs the tests and the newest one, `deno_newest`. A release also runs `deno task test` on that.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { fileURLToPath } from "node:url";
import { needs, whereIs } from "../support/needs.ts";
import { sharedFolder } from "../support/run_folder.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));
const ignore = needs("deno_newest");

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
  "the newest Deno opens SQLite stores through links",
  { ignore },
  async () => {
    const test = [
      "test",
      "-A",
      "--no-check",
      "tests/durable/sqlite_links_test.ts",
    ];
    assert.match(
      await outputOf([whereIs("deno_newest")!, ...test]),
      /^ok \| [1-9]/m,
    );
  },
);

Deno.test(
  "with narrow permissions, the newest Deno needs those for a link's target, and the error says so",
  { ignore },
  async () => {
    using stack = new DisposableStack();
    const cwd = Deno.realPathSync(Deno.makeTempDirSync());
    stack.defer(() => fs.rmSync(cwd, { recursive: true }));
    fs.mkdirSync(`${cwd}/volume`);
    fs.symlinkSync("volume", `${cwd}/data`);
    const open = (paths: string) =>
      outputOf(
        [
          ...[whereIs("deno_newest")!, ...run, `--allow-read=${root},${paths}`],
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
    ignore: ignore || needs("unshare", "ip"),
  },
  async () => {
    const join = (deno: string, hosts: string, hasRoute: boolean) =>
      outputOf([
        ...["unshare", "--net", "sh", "-c"],
        `ip link set lo up multicast on; ${
          hasRoute ? "ip route add 224.0.0.0/4 dev lo;" : ""
        } exec "$@"`,
        ...["sh", deno, ...run, `--allow-net=0.0.0.0,127.0.0.1,${hosts}`, "-"],
      ], joining);
    const newest = whereIs("deno_newest")!;
    const oneGroup = "230.1.1.251", allGroups = "224.0.0.0/4";

    const denied = await join(newest, oneGroup, true);
    assert.match(denied, /--allow-net/);
    assert.doesNotMatch(denied, /no route/);
    assert.match(await join(newest, allGroups, true), /^ready$/m);
    const unrouted = [await join(newest, allGroups, false)];
    // Deno 2.9.6 joins a group without a permission.
    if (Deno.version.deno === "2.9.6") {
      unrouted.push(
        await join(Deno.execPath(), oneGroup, false),
      );
    }
    for (const output of unrouted) {
      assert.match(output, /no route leads/);
      assert.doesNotMatch(output, /--allow-net/);
    }
  },
);

const run = ["run", "--no-check", "--no-prompt", `--config=${root}deno.json`];

/** A version of Deno discards what another one has compiled, so this cache shares only the packages with the other tests. */
function newestCache(): string {
  return sharedFolder("newest_deno", (folder) => {
    const info = execFileSync(Deno.execPath(), ["info", "--json"]);
    fs.symlinkSync(JSON.parse(`${info}`).npmCache, `${folder}/npm`);
  });
}

/** Both streams of a program that succeeds. */
async function outputOf(
  [program, ...args]: string[],
  input = "",
  cwd = root,
): Promise<string> {
  const child = new Deno.Command(program!, {
    args,
    cwd,
    env: {
      NO_COLOR: "1",
      ...!args.includes(Deno.execPath()) && { DENO_DIR: newestCache() },
    },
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
