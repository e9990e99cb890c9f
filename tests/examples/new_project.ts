/**
 * Checks the `dev` task of a project from `rookery new`, on any runtime.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Host } from "../support/netns.ts";

/** Calls the counter, finds that call in the inspector, and edits the machine while it runs. Needs `curl`. */
export async function developCounter(
  host: Host,
  dev: readonly string[],
  call: readonly string[],
  project: { readonly cwd: string; readonly env?: Record<string, string> },
): Promise<void> {
  const counter = host.spawn(dev, project);
  const address = /(http:\S+)#token=([\da-f-]{36})$/;
  const [, url, token] = address.exec(await counter.waitFor(address))!;
  assert.match(await host.run(call, project), /^5$/m);

  const cookies = `${project.cwd}/cookies`;
  const get = (path: string): Promise<string> =>
    host.run([
      "curl",
      "-sSfL",
      "--compressed",
      "-b",
      cookies,
      "-c",
      cookies,
      url + path,
    ]);
  assert.match(await get(`?token=${token}`), /inspector\/page\.js/);
  assert((await get("inspector/page.js")).length > 1_000);
  assert.match(await get("inspector/recent?text=add"), /"type":"add"/);

  await Deno.writeTextFile(`${project.cwd}/counter.ts`, "// Edited\n", {
    append: true,
  });
  // An open inspector logs in again with its token, so the token must stay.
  await counter.waitFor(() =>
    counter.lines.filter((line) => line.endsWith(token!)).length > 1
  );
  await get(`?token=${token}`);
}
