/**
 * Programs that import Rookery from a web server, as docs/guides/operating.md shows it.
 *
 * @module
 */
import assert from "node:assert/strict";
import { modules } from "../../src/npm/manifest.ts";
import { root } from "../architecture/source.ts";
import { freePort } from "../support/free_port.ts";

const page = Deno.readTextFileSync(
  new URL("docs/guides/operating.md", root),
);
const added = /^deno add --npm (.+)$/m.exec(page)![1]!.split(" ");

const program = `
  import { startNode } from "rookery";
  import { createMachine } from "xstate";
  await using node = await startNode({
    topologies: {},
    http: { port: Number(Deno.args[0]) },
    durable: { store: "doors.db" },
  });
  node.host("door", createMachine({ initial: "shut", states: { shut: {} } }));
  const { value } = await node.actor("door", "1").snapshot();
  const { status } = await fetch("http://127.0.0.1:" + Deno.args[0] + "/livez");
  console.log(value, status);`;

const viewer = `
  import { startNode } from "rookery";
  import { format } from "rookery/etf";
  import { simulation } from "rookery/sim";
  const sim = simulation({ seed: 1 });
  const start = (address, connect) => sim.settle(startNode(
    { name: "n@" + address, topologies: {}, distribution: { cookie: "biscuit", connect } },
    sim.host(address),
  ));
  const watched = await start("10.0.0.1", []);
  const node = await start("10.0.0.2", [watched.name]);
  const inspector = { name: "rookery_inspector", node: watched.name };
  console.log(format(await sim.settle(node.erlang.actor(inspector).call(0))));`;

Deno.test("a program imports Rookery by URL", async (t) => {
  await using made = new AsyncDisposableStack();
  const cwd = await Deno.makeTempDir();
  made.defer(() => Deno.remove(cwd, { recursive: true }));
  const server = made.use(Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async ({ url }) =>
      new Response(
        await Deno.readFile(new URL(`.${new URL(url).pathname}`, root)),
      ),
  ));
  const url = `http://127.0.0.1:${server.addr.port}`;

  async function deno(...args: string[]) {
    const { success, stdout, stderr } = await new Deno.Command(
      Deno.execPath(),
      {
        args,
        cwd,
        env: { NO_COLOR: "1" },
      },
    ).output();
    const text = new TextDecoder();
    assert(success, text.decode(stderr));
    return { out: text.decode(stdout), err: text.decode(stderr) };
  }

  // An earlier run may have had the same port.
  await deno(
    "run",
    "-A",
    `--reload=${url}`,
    `--import-map=${url}/deno.json`,
    `${url}/main.ts`,
    "new",
    ".",
  );
  const { imports } = JSON.parse(await Deno.readTextFile(`${cwd}/deno.json`));

  async function run(code: string, lacking?: string) {
    const rest = { ...imports, ...(lacking && { [lacking]: undefined }) };
    await Deno.writeTextFile(
      `${cwd}/other.json`,
      JSON.stringify({ imports: rest }),
    );
    await Deno.writeTextFile(`${cwd}/main.js`, code);
    return await deno(
      "run",
      "-A",
      "--config=other.json",
      "main.js",
      String(freePort()),
    );
  }

  await t.step(
    "the manual and `new` name all packages that the modules import",
    async () => {
      const majors = Object.values<string>(imports).flatMap((target) =>
        /^npm:(.+@\d+)/.exec(target.replace("^", ""))?.[1] ?? []
      );
      assert.deepEqual(added.toSorted(), majors.toSorted());
      const all = modules.map(({ path }) =>
        `import "rookery${path.slice(1)}";`
      );
      await Deno.writeTextFile(`${cwd}/all.js`, all.join(""));
      const { out } = await deno("info", "--json", "--allow-import", "all.js");
      assert.equal(out.match(/"error": .*/g), null);
    },
  );

  await t.step("with them, it stores actors and serves HTTP", async () => {
    assert.equal((await run(program)).out, "shut 200\n");
  });

  await t.step("a package that HTTP lacks is named", async () => {
    const { out, err } = await run(program, "hono");
    assert.equal(out, "shut 500\n");
    assert.match(err, /Cannot load the HTTP API: .*"hono"/);
  });

  await t.step(
    "a package that the inspector lacks is named to other nodes",
    async () => {
      const { out } = await run(viewer, "@valibot/to-json-schema");
      assert.match(out, /Cannot load the inspector: .*to-json-schema/);
    },
  );
});
