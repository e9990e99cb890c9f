/**
 * Runs an example with a page: its nodes, a balancer and Chromium share a network namespace.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { Browser, Page } from "playwright-core";
import { eventually } from "../eventually.ts";
import type { Host, RunningProcess, SpawnOptions } from "../netns.ts";
import { overflowPx, violations } from "./accessibility.ts";
import { launchChromium, whereIsChromium } from "./browser.ts";
import { resize } from "./page.ts";

/** Fetches the bundler and the page's packages, which a host can't. */
export function fetchForBundle(script: string): void {
  execFileSync(
    Deno.execPath(),
    ["bundle", "--quiet", "--platform=browser", script],
    { stdio: "ignore" },
  );
}

/** Listens on port 3000. */
export async function startBalancer(
  host: Host,
  ports: readonly string[],
): Promise<void> {
  const program = fileURLToPath(new URL("round_robin.ts", import.meta.url));
  await host.spawn([
    Deno.execPath(),
    "run",
    "--allow-net",
    program,
    "3000",
    ...ports,
  ])
    .waitFor(/^listening$/);
}

/** Resolves once the node is ready. */
export async function startExample(
  host: Host,
  main: string,
  options: SpawnOptions,
): Promise<RunningProcess> {
  const node = host.spawn([Deno.execPath(), "run", "-A", main], options);
  await eventually(async () =>
    void await host.run([
      ...["curl", "--fail", "--silent", "--noproxy", "*"],
      ...["--retry", "10", "--retry-delay", "1", "--retry-all-errors"],
      `http://127.0.0.1:${options.env?.PORT ?? 3000}/readyz`,
    ])
  );
  return node;
}

/** Playwright talks to the browser through pipes, so it needn't be on the same host. */
export async function chromiumOn(
  host: Host,
  made: AsyncDisposableStack,
): Promise<Browser> {
  const script = made.adopt(await Deno.makeTempFile(), Deno.remove);
  await Deno.writeTextFile(
    script,
    `#!/bin/sh\nexec ip netns exec ${host.name} ${whereIsChromium()} "$@"\n`,
    { mode: 0o700 },
  );
  return await launchChromium(script);
}

/** Checks the page on a dark phone and on a desk. With `ROOKERY_SCREENSHOTS=folder`, saves its pictures. */
export async function look(page: Page, name: string): Promise<void> {
  const folder = Deno.env.get("ROOKERY_SCREENSHOTS");
  for (
    const [colorScheme, width] of [["dark", 390], ["light", 1_100]] as const
  ) {
    await page.emulateMedia({ colorScheme });
    await resize(page, width, 780);
    assert.deepEqual(await violations(page, name), []);
    assert.equal(await overflowPx(page), 0);
    if (folder) {
      await page.screenshot({ path: `${folder}/${name}-${colorScheme}.png` });
    }
  }
}
