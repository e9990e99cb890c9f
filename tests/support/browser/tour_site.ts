/**
 * Builds the front page of the documentation, and serves it under a strict content security policy.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { RunStep } from "../../../src/sim/run_link.ts";
import { Cluster } from "../../../docs/tour/cluster.ts";
import type { ClusterView } from "../../../docs/tour/view.ts";
import { type WebServer, webServer } from "../web_server.ts";

const project = new URL("../../../", import.meta.url);

/** It allows nothing but the site's own files. */
export const tourPolicy =
  "default-src 'none'; script-src 'self'; worker-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; " +
  "connect-src 'self'; frame-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'self'";

const types: Readonly<Record<string, string>> = {
  html: "text/html; charset=utf-8",
  js: "text/javascript",
  css: "text/css",
  svg: "image/svg+xml",
  woff2: "font/woff2",
};

/** What a page shows of its cluster, and what was done to that so far. */
export interface TourMoment {
  readonly seed: number;
  readonly view: ClusterView;
  readonly steps: readonly RunStep[];
}

/** Runs in the page, and resolves to the next {@linkcode TourMoment} as JSON text. */
export const nextMoment = `new Promise((resolve) => {
  const end = tourCluster.listen((view, steps) => {
    end();
    const seed = Number(/seed=(\\d+)/.exec(location.hash)?.[1]);
    resolve(JSON.stringify({ seed, view, steps }));
  });
})`;

/** Repeats the run of a page here, and checks that the nodes report the same events. */
export async function checkRun(
  { seed, view, steps }: TourMoment,
): Promise<void> {
  const again = new Cluster({ seed, steps });
  await again.advance(view.atMs);
  assert.equal(again.view().fingerprint, view.fingerprint);
}

export interface TourSite extends WebServer {
  readonly folder: string;
}

export async function tourSite(): Promise<TourSite> {
  const folder = await Deno.makeTempDir({ prefix: "rookery-tour-" });
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["task", "--quiet", "build", folder],
    cwd: new URL("docs/tour/page/", project),
    env: { NO_COLOR: "1" },
  }).output();
  const output = [stdout, stderr].map((it) => new TextDecoder().decode(it));
  assert(success, output.join(""));
  const server = await webServer(async ({ url }) => {
    const { pathname } = new URL(url);
    const path = pathname.endsWith("/") ? `${pathname}index.html` : pathname;
    const file = await Deno.readFile(folder + path).catch(() => undefined);
    if (!file) return new Response(undefined, { status: 404 });
    const type = types[path.split(".").at(-1)!]!;
    return new Response(file, {
      headers: { "content-type": type, "content-security-policy": tourPolicy },
    });
  });
  return {
    url: `${server.url}/`,
    folder,
    async [Symbol.asyncDispose]() {
      await server[Symbol.asyncDispose]();
      await Deno.remove(folder, { recursive: true });
    },
  };
}
