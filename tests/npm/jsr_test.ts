/**
 * Publishes the package to an imitation of JSR on loopback, and uses it from there with an empty cache.
 *
 * @module
 */
import assert from "node:assert/strict";
import config from "../../deno.json" with { type: "json" };
import { assertRefusals, registeredProgram } from "../api/registered.ts";
import { documents, linksOf } from "../architecture/documents.ts";
import { root } from "../architecture/source.ts";
import { developCounter } from "../examples/new_project.ts";
import { greetEachOther } from "../examples/town.ts";
import { needs, whereIs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { startRegistry } from "./jsr_registry.ts";
import { oldDenoCache } from "./old_deno.ts";

const deno = Deno.execPath();

/** Deno 2.9.6. Later versions publish through version 0.16 of the npm package `jsr`, with which Rookery is untested. */
const publisher = "deno296";

const cli = "jsr:@rookery/rookery/cli";
const decoder = new TextDecoder();

Deno.test("the package works from JSR", {
  ignore: needs("ip", "curl", publisher),
}, async (test) => {
  await using made = new AsyncDisposableStack();
  const registry = made.use(startRegistry());
  const parent = await Deno.makeTempDir({ prefix: "rookery jsr " });
  made.defer(() => Deno.remove(parent, { recursive: true }));
  const env = { JSR_URL: registry.url, DENO_DIR: `${parent}/cache` };
  const outside = { cwd: parent, env };
  const project = { cwd: `${parent}/app`, env };

  // This refuses slow types and banned syntax, and the registry applies the rules of JSR's server.
  await run("publish --token=mock --allow-dirty --no-provenance --no-check", {
    cwd: root,
    env: { JSR_URL: registry.url, DENO_DIR: oldDenoCache() },
  }, whereIs(publisher));
  const { files } = registry.packages.get(config.name)!.get(config.version)!;

  await test.step("it has every file that its README links to", () => {
    const links = linksOf(
      documents().find(({ path }) => path === "README.md")!,
    );
    assert(links.length > 0);
    const missing = links.filter((link) =>
      link.endsWith("/")
        ? !files.keys().some((file) => file.startsWith(`/${link}`))
        : !files.has(`/${link.split("#")[0]}`)
    );
    assert.deepEqual(missing, []);
  });

  await test.step("it accepts later versions of each dependency", () => {
    const targets = [...files]
      .filter(([path]) => /^\/(src|actors)\/.*\.ts$/.test(path))
      .flatMap(([, bytes]) => decoder.decode(bytes).match(/"npm:[^"]+/g) ?? []);
    assert(targets.length > 0);
    assert.deepEqual(targets.filter((target) => !target.includes("@^")), []);
  });

  await test.step("the command names itself, and npm for the auction", async () => {
    assert((await run(`run ${cli} --help`, outside)).includes(`${cli} demo`));
    await assert.rejects(
      run(`run -A ${cli} new app --template auction`, outside),
      /npx rookery new/,
    );
  });

  await run(`run -A ${cli} new app`, outside);
  for (const name of ["town.ts", "order.ts", "durable.ts"]) {
    const example = new URL(`docs/examples/first/${name}`, root);
    await Deno.copyFile(example, `${project.cwd}/${name}`);
  }

  await test.step("a new project shares its XState with Rookery, and passes its test", async () => {
    // Not the version that Rookery is tested with, as after XState's next release.
    await run("add --save-exact npm:xstate@5.33.3", project);
    assert.match(await run("test", project), /1 passed/);
    const lock = JSON.parse(
      await Deno.readTextFile(`${project.cwd}/deno.lock`),
    );
    assert.deepEqual(Object.keys(lock.jsr), [
      `${config.name}@${config.version}`,
    ]);
    assert.deepEqual(
      Object.keys(lock.npm).filter((name) => name.startsWith("xstate@")),
      ["xstate@5.33.3"],
    );
  });

  await test.step("Register makes the compiler refuse each wrong name", async () => {
    const file = `${project.cwd}/registered.ts`;
    await Deno.writeTextFile(file, registeredProgram);
    const { stderr } = await new Deno.Command(deno, {
      args: ["check", "--quiet", file],
      cwd: project.cwd,
      env: { ...env, NO_COLOR: "1" },
    }).output();
    await Deno.remove(file);
    assertRefusals(decoder.decode(stderr));
  });

  // It can't reach the registry, so the installation must have fetched everything, including SQLite's worker.
  const host = made.use(await loneHost());

  await test.step("its dev task serves the inspector, and watches", () =>
    developCounter(
      host,
      [deno, "task", "dev"],
      [deno, "task", "call"],
      project,
    ));

  await test.step("the README's programs run with the manual's permissions", async () => {
    const command = [deno, "run", "--cached-only", "--frozen", "--allow-net"];
    const town = () => host.spawn([...command, "town.ts"], project);
    await greetEachOther([town(), town()]);
    const durable = [...command, "--allow-read", "--allow-write", "durable.ts"];
    assert.equal(await host.run(durable, project), "open\n");
    assert.equal(await host.run(durable, project), "paid\n");
  });
});

/** Runs a command of Deno that must succeed, and returns its output. */
async function run(
  words: string,
  options: Deno.CommandOptions,
  program = deno,
): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(program, {
    ...options,
    args: words.split(" "),
  }).output();
  assert(success, decoder.decode(stdout) + decoder.decode(stderr));
  return decoder.decode(stdout);
}
