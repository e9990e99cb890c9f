/**
 * Installs the npm package in an empty folder, and runs the counter, new projects and the examples for web
 * frameworks with it on Node and Bun.
 *
 * @module
 */
import assert from "node:assert/strict";
import { gzipSync } from "node:zlib";
import config from "../../deno.json" with { type: "json" };
import { needs, whereIs } from "../support/needs.ts";
import { killShop } from "../examples/order.ts";
import { loneHost } from "../support/netns.ts";

const root = new URL("../../", import.meta.url);

/** Beside XState, in bytes. */
const otpBytesMax = 15_000;

let installing: Promise<string> | undefined;
let preparing: Promise<string> | undefined;

addEventListener("unload", () => {
  for (const folder of folders) Deno.removeSync(folder, { recursive: true });
});

const folders: string[] = [];

for (const runtime of ["node22", "node26", "bun"]) {
  Deno.test({
    name: `${runtime}: a second process calls the counter`,
    ignore: needs("ip", "npm", runtime),
  }, async () => {
    const cwd = await installed();
    const program = whereIs(runtime)!;
    await using host = await loneHost();
    const counter = host.spawn([program, "host.mts"], { cwd });
    await counter.waitFor(/The counter runs/);
    for (const count of ["5", "10"]) {
      const caller = host.spawn([program, "caller.mts"], { cwd });
      assert.equal((await caller.status).code, 0);
      assert.deepEqual(caller.lines, [count]);
    }
  });

  Deno.test({
    name: `${runtime}: the installed command runs the demo`,
    ignore: needs("ip", "npm", runtime),
  }, async () => {
    const cwd = await installed();
    const command = [whereIs(runtime)!, "node_modules/.bin/rookery"];
    await using host = await loneHost();
    const help = await host.run([...command, "--help"], { cwd });
    assert.match(help, /^ {2}npx rookery demo$/m);
    const check = [...command, "check", "rookery.jsonc"];
    assert.match(await host.run(check, { cwd }), /^rookery\.jsonc is valid/m);
    const demo = host.spawn([...command, "demo"], { cwd });
    await demo.waitFor(/^ {2}npx rookery actors --watch/);
    await demo.waitFor(/^Press Ctrl\+C/);
    const actors = await host.run([...command, "actors"], { cwd });
    assert.match(actors, /\bcounter\b/);
    demo.kill("SIGINT");
    assert.equal((await demo.status).code, 0);
  });
}

for (const [runtime, name] of [["node22", "node"], ["bun", "bun"]] as const) {
  Deno.test({
    name: `${runtime}: a new project runs as its instructions say`,
    ignore: needs("ip", "npm", runtime),
  }, async () => {
    const parent = await installed();
    const bin = `${parent}/bin-${runtime}`;
    await Deno.mkdir(bin);
    await Deno.symlink(
      await Deno.realPath(whereIs(runtime)!),
      `${bin}/${name}`,
    );
    const env = { PATH: `${bin}:${Deno.env.get("PATH")}` };
    const folder = `new-${runtime}`;
    const create = [name, "node_modules/.bin/rookery", "new", folder];
    const printed = await run(create, parent, env);
    const commands = [...printed.matchAll(/^ {2}(.+)$/gm)]
      .map(([, command]) => command!.split(" "));
    const [enter, install, start, call, test] = commands as string[][];
    assert.deepEqual(enter, ["cd", folder]);
    const cwd = `${parent}/${folder}`;

    // Takes the tarball in place of the released package.
    const file = `${cwd}/package.json`;
    const manifest = JSON.parse(await Deno.readTextFile(file));
    assert.equal(manifest.dependencies.rookery, `^${config.version}`);
    manifest.dependencies.rookery = `file:../rookery-${config.version}.tgz`;
    await Deno.writeTextFile(file, JSON.stringify(manifest));
    await run(install!, cwd, env);
    await run([name === "bun" ? "bun" : "npm", "run", "check"], cwd, env);

    await using host = await loneHost();
    const counter = host.spawn(start!, { cwd, env });
    await counter.waitFor(/The counter runs/);
    assert.match(await host.run(call!, { cwd, env }), /^5$/m);
    await host.run(test!, { cwd, env });
    await assert.rejects(run(create, parent, env), /it has files already/);
  });
}

for (const runtime of ["node22", "bun"]) {
  Deno.test({
    name: `${runtime}: an order ships although its process is killed`,
    ignore: needs("ip", "npm", runtime),
  }, async () => {
    const cwd = `${await webApps()}/order`;
    const command = [whereIs(runtime)!, "shop.ts"];
    await using host = await loneHost();
    await killShop((...args) => host.spawn([...command, ...args], { cwd }));
    await Deno.remove(`${cwd}/orders.db`);
  });
}

for (const runtime of ["node22", "bun"]) {
  Deno.test({
    name:
      `${runtime}: an Express app calls the counter, and serves the inspector`,
    ignore: needs("ip", "npm", "curl", runtime),
  }, async () => {
    const cwd = await webApps();
    const program = whereIs(runtime)!;
    await using host = await loneHost();
    const counter = host.spawn([program, "counter/host.ts"], { cwd });
    await counter.waitFor(/The counter runs/);
    const server = host.spawn([program, "express/server.ts"], { cwd });
    const page = await server.waitFor(/^http:/);
    const site = "http://localhost:3000";
    const get = (...args: string[]) => host.run(["curl", "-sS", ...args]);
    await get("-X", "POST", `${site}/count/5`);
    assert.equal(await get(`${site}/count`), "5");

    assert.match(await get(`${site}/inspector/about`), /Not logged in/);
    const cookies = ["-b", `${cwd}/cookies`, "-c", `${cwd}/cookies`];
    assert.match(await get("-L", ...cookies, page), /inspector\/page\.js/);
    const stream = ["curl", "-sSN", ...cookies, `${site}/inspector/stream`];
    await host.spawn(stream).waitFor(/^data: .*"distribution"/);
  });
}

Deno.test({
  name:
    "bun: Next's route handlers call the counter, with one node per process",
  ignore: needs("ip", "npm", "bun"),
}, async () => {
  const cwd = await webApps();
  await Deno.writeTextFile(
    `${cwd}/requests.ts`,
    `import { GET, POST } from "./next/app/count/route";
    import { GET as inspect } from "./next/app/inspector/[[...path]]/route";
    import { cluster } from "./next/cluster";
    const site = "http://localhost:3000";
    await POST(new Request(site, { method: "POST", body: "5" }));
    console.log(await (await GET()).json());
    console.log((await inspect(new Request(site + "/inspector"))).status);
    const again = await import("./next/cluster.ts?again");
    console.log(again.cluster !== cluster && again.cluster() === cluster());
    process.exit();`,
  );
  const bun = whereIs("bun")!;
  await using host = await loneHost();
  const counter = host.spawn([bun, "counter/host.ts"], { cwd });
  await counter.waitFor(/The counter runs/);
  const printed = await host.run([bun, "requests.ts"], { cwd });
  assert.deepEqual(printed.trim().split("\n").slice(1), ["5", "200", "true"]);
});

Deno.test({
  name: "the types of every module satisfy a strict project",
  ignore: needs("npm", "node22"),
}, async () => {
  const cwd = await installed();
  const names = Object.keys(config.exports)
    .map((name) => `rookery${name.slice(1)}`);
  await Deno.writeTextFile(
    `${cwd}/modules.mts`,
    names.map((name) => `export type {} from "${name}";\n`).join(""),
  );
  const common = ["--strict", "--noEmit", "--allowImportingTsExtensions"];
  const files = ["host.mts", "caller.mts", "modules.mts"];
  for (
    const options of [
      ["--target", "es2022"], // with the types of browsers
      ["--target", "es2022", "--lib", "es2022", "--types", "node"],
    ]
  ) {
    const args = [...common, "--module", "nodenext", ...options, ...files];
    await run(["node_modules/.bin/tsc", ...args], cwd);
  }
});

Deno.test({
  name: "rookery/otp is small, and loads nothing but XState",
  ignore: needs("npm"),
}, async () => {
  const folder = `${await installed()}/node_modules/rookery`;
  const files = new Map<string, number>();
  const add = async (path: string) => {
    if (files.has(path)) return;
    if (!path.startsWith("/")) return assert.equal(path, "xstate");
    const text = await Deno.readTextFile(path);
    files.set(path, gzipSync(text).length);
    for (const [, from] of text.matchAll(/^(?:import|\}) .*?"([^"]+)";$/gm)) {
      const isFile = from!.startsWith(".");
      await add(isFile ? new URL(from!, `file://${path}`).pathname : from!);
    }
  };
  await add(`${folder}/otp.js`);
  const bytes = [...files.values()].reduce((sum, size) => sum + size, 0);
  assert(bytes > 1_000 && bytes <= otpBytesMax, `it has ${bytes} bytes`);
});

/** A folder with the package, XState, TypeScript and the programs of the counter. */
function installed(): Promise<string> {
  return installing ??= install();
}

/** A folder with the examples for Express and Next, after a type check. */
function webApps(): Promise<string> {
  return preparing ??= prepare();
}

async function prepare(): Promise<string> {
  const parent = await installed();
  const cwd = `${parent}/web`;
  const packages = ["express", "@types/express"];
  await run(["npm", "install", "--no-audit", ...packages], parent);
  await Deno.mkdir(cwd);
  await Deno.writeTextFile(`${cwd}/package.json`, '{ "type": "module" }');
  for (const name of ["counter", "express", "next", "order"]) {
    const source = new URL(`docs/examples/${name}`, root).pathname;
    await run(["cp", "-r", source, cwd], parent);
  }
  const tsc = ["../node_modules/.bin/tsc", "--strict", "--noEmit"];
  const options = ["--target", "es2024", "--types", "node"];
  const express = ["--allowImportingTsExtensions", "express/server.ts"];
  await run([...tsc, ...options, "--module", "nodenext", ...express], cwd);
  const routes = ["count", "inspector/[[...path]]"]
    .map((path) => `next/app/${path}/route.ts`);
  await run([...tsc, ...options, "--module", "preserve", ...routes], cwd);
  return cwd;
}

async function install(): Promise<string> {
  const folder = await Deno.makeTempDir({ prefix: "rookery-npm-" });
  folders.push(folder);
  await run([Deno.execPath(), "task", "npm"], root.pathname);
  const tarball = await run(
    ["npm", "pack", "--silent", new URL("dist/npm", root).pathname],
    folder,
  );
  await run(["npm", "init", "-y"], folder);
  const packages = [`./${tarball.trim()}`, "xstate"];
  const types = ["typescript", "@types/node"];
  await run(["npm", "install", "--no-audit", ...packages, ...types], folder);
  for (const name of ["counter", "host", "caller"]) {
    const source = new URL(`docs/examples/counter/${name}.ts`, root);
    // `npm init` makes .ts files CommonJS modules.
    const text = (await Deno.readTextFile(source)).replace(
      "./counter.ts",
      "./counter.mts",
    );
    await Deno.writeTextFile(`${folder}/${name}.mts`, text);
  }
  await Deno.writeTextFile(`${folder}/rookery.jsonc`, "{ /* empty */ }");
  return folder;
}

/** Runs a program in a folder and returns its output. */
async function run(
  [program, ...args]: readonly string[],
  cwd: string,
  env: Record<string, string> = {},
): Promise<string> {
  const command = new Deno.Command(program!, { args, cwd, env });
  const { success, stdout, stderr } = await command.output();
  const [out, err] = [stdout, stderr].map((it) => new TextDecoder().decode(it));
  assert(success, `${program} ${args.join(" ")}\n${out}${err}`);
  return out!;
}
