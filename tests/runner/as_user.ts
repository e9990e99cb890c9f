/**
 * Runs `deno task test` as an ordinary user: not root, in a copy of the project, in another locale and time zone, and with
 * the loopback interface and the limit on open files of macOS. It needs Linux and root itself.
 *
 *     as_user.ts [--save-skipped FILE] [other arguments of run.ts]
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { loneHost } from "../support/netns.ts";
import { copyProject } from "./checkout.ts";

const nobody = 65534;
const locale = "de_DE.UTF-8";

const args = [...Deno.args];
const [, savedFile] = args[0] === "--save-skipped" ? args.splice(0, 2) : [];

await using made = new AsyncDisposableStack();
// The user gets copies of all that it needs, because it may be unable to read root's home, TMPDIR and the project.
const home = await Deno.makeTempDir({ dir: "/tmp", prefix: "rookery user " });
made.defer(() => Deno.remove(home, { recursive: true }));
const cwd = copyProject(home);
await Deno.copyFile(Deno.execPath(), `${home}/deno`);
execFileSync(Deno.execPath(), ["install", "--quiet", "--frozen"], {
  cwd,
  env: { ...Deno.env.toObject(), DENO_DIR: `${home}/cache` },
});
execFileSync("localedef", ["-i", "de_DE", "-f", "UTF-8", `${home}/${locale}`]);
execFileSync("chown", ["-R", `${nobody}:${nobody}`, home]);

const host = made.use(await loneHost());
await host.ip("address", "add", "127.0.0.1/32", "dev", "lo");
await host.ip("address", "delete", "127.0.0.1/8", "dev", "lo");

const skippedFile = `${home}/skipped.json`;
const { code } = await new Deno.Command("ip", {
  args: [
    ...["netns", "exec", host.name, "prlimit", "--nofile=256:"],
    ...["setpriv", `--reuid=${nobody}`, `--regid=${nobody}`, "--clear-groups"],
    ...["env", "-i", ...environment()],
    ...["deno", "task", "--quiet", "test", "--save-skipped", skippedFile],
    ...args,
  ],
  cwd,
}).spawn().status;
if (savedFile && existsSync(skippedFile)) {
  await Deno.copyFile(skippedFile, savedFile);
}
Deno.exitCode = code;

function environment(): readonly string[] {
  const inherited = Object.entries(Deno.env.toObject()).filter(([name]) =>
    /^(CI|NO_COLOR|NPM_CONFIG_REGISTRY|ROOKERY_SEED\w*)$/.test(name)
  );
  return Object.entries({
    ...Object.fromEntries(inherited),
    HOME: home,
    PATH: `${home}:/usr/bin:/bin`,
    DENO_DIR: `${home}/cache`,
    DENO_NO_UPDATE_CHECK: "1",
    LOCPATH: home,
    LC_ALL: locale,
    TZ: "Asia/Kolkata",
  }).map(([name, value]) => `${name}=${value}`);
}
