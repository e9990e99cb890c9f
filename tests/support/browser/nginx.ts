/**
 * An nginx on loopback, with a temporary folder of its own.
 *
 * @module
 */
import { eventually } from "../eventually.ts";

/** The configuration in a document, whose path starts at the project's root. */
export function nginxBlockIn(path: string): string {
  const text = Deno.readTextFileSync(
    new URL(`../../../${path}`, import.meta.url),
  );
  return /^```nginx$([^]*?)^```/m.exec(text)![1]!;
}

/** `http` is the content of the block of that name. Resolves once `port` takes connections. */
export async function startNginx(
  http: string,
  port: number,
): Promise<AsyncDisposable> {
  await using made = new AsyncDisposableStack();
  const folder = made.adopt(
    await Deno.makeTempDir(),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((
    name,
  ) => `${name}_temp_path ${name};`);
  await Deno.writeTextFile(
    `${folder}/nginx.conf`,
    `daemon off; master_process off; pid nginx.pid; error_log error.log; events {}
    http { access_log off; ${temporary.join(" ")} ${http} }`,
  );
  made.use(
    new Deno.Command("nginx", {
      args: ["-p", folder, "-e", "error.log", "-c", "nginx.conf"],
    }).spawn(),
  );
  await eventually(async () =>
    (await Deno.connect({ hostname: "127.0.0.1", port })).close()
  );
  return made.move();
}
