/**
 * Builds the tour as static files:
 *
 *     deno task build FOLDER    in this folder: writes index.html, icon.svg and the folder tour
 *
 * @module
 */
import ElkConstructor from "elkjs/lib/elk.bundled.js";
import * as esbuild from "esbuild";
import { fileURLToPath, pathToFileURL } from "node:url";
import { renderToString } from "preact-render-to-string";
import type { AnyStateMachine } from "xstate";
import { chartOf } from "../../../src/inspector/chart/chart.ts";
import type { Elk } from "../../../src/inspector/page/chart/elk_graph.ts";
import { layoutOf } from "../../../src/inspector/page/chart/layout.ts";
import { Cluster } from "../cluster.ts";
import { grinderMachine } from "../grinder.ts";
import { orderMachine } from "../order.ts";
import { warmUpMs } from "../warm_up.ts";
import { placeOf } from "./chart.tsx";
import { firstRun } from "./first_run.ts";
import type { FirstView } from "./first_view.ts";
import { type Picture, pictureOf } from "./picture.ts";
import { forBrowsers } from "./shims.ts";
import { textWidth } from "./text_widths.ts";
import { Tour } from "./tour.tsx";

const here = new URL("./", import.meta.url);
const target = pathToFileURL(`${Deno.args[0]}/`);

// Its types are those of CommonJS, by which the class would be one level deeper.
const Class = ElkConstructor as unknown as new () => { readonly layout: Elk };
const elk = new Class();

const cluster = new Cluster(firstRun);
await cluster.advance(warmUpMs);
const firstView: FirstView = {
  view: cluster.view(),
  pictures: {
    order: await pictureFor(orderMachine),
    grinder: await pictureFor(grinderMachine),
  },
};

const common = {
  absWorkingDir: fileURLToPath(here),
  outdir: fileURLToPath(new URL("tour", target)),
  bundle: true,
  minify: true,
  platform: "browser",
  target: "es2022",
  // LICENSES.md has the licences.
  legalComments: "none",
  logLevel: "warning",
  plugins: [forBrowsers(fileURLToPath(here))],
} satisfies esbuild.BuildOptions;

await esbuild.build({
  ...common,
  // The machines that visitors write share XState with the nodes.
  entryPoints: { worker: "../worker.ts", xstate: "xstate.ts" },
  format: "esm",
  splitting: true,
  chunkNames: "node-[hash]",
});
await esbuild.build({
  ...common,
  entryPoints: {
    main: "main.tsx",
    inspector: "inspector.ts",
    embed: "embed.tsx",
  },
  format: "esm",
  splitting: true,
  chunkNames: "page-[hash]",
  jsx: "automatic",
  jsxImportSource: "preact",
  define: { builtView: JSON.stringify(firstView) },
});
/** Takes the fonts of the inspector's page from their packages, as its build does. */
const fonts: esbuild.Plugin = {
  name: "fonts",
  setup(build) {
    build.onResolve({ filter: /^\.\/geist.*\.woff2$/ }, ({ path, kind }) => {
      const name = path.slice("./".length, -".woff2".length);
      const file = `${name}/files/${name}-latin-wght-normal.woff2`;
      return build.resolve(`@fontsource-variable/${file}`, {
        kind,
        resolveDir: fileURLToPath(here),
      });
    });
  },
};

await esbuild.build({
  ...common,
  plugins: [...common.plugins, fonts],
  entryPoints: {
    theme: "theme.ts",
    service: "service.ts",
    shared: "shared.css",
    main: "main.css",
    embed: "embed.css",
    inspector: "inspector.css",
    "inspector/elk-worker": "elkjs/lib/elk-worker.js",
  },
  loader: { ".woff2": "file" },
  assetNames: "[name]",
});
await esbuild.stop();
// The page's policy allows no style in its HTML.
const place = placeOf(firstView.pictures.order, firstView.view.order!.state);
await Deno.writeTextFile(
  new URL("tour/main.css", target),
  `.tour-chart{--first-place:${place.toFixed(3)}}`,
  { append: true },
);

const page = await Deno.readTextFile(new URL("index.html", here));
const html = renderToString(
  <Tour {...firstView} speed={1} onSpeed={() => {}} />,
);
await Deno.writeTextFile(
  new URL("index.html", target),
  page.replace("<!--tour-->", () => html),
);
await Deno.copyFile(
  new URL("inspector.html", here),
  new URL("tour/inspector.html", target),
);
await Deno.copyFile(
  new URL("../../../src/inspector/page/icon.svg", here),
  new URL("icon.svg", target),
);

async function pictureFor(machine: unknown): Promise<Picture> {
  const chart = chartOf(machine as AnyStateMachine)!;
  const way = { direction: "RIGHT", folded: new Set<string>() } as const;
  const ask: Elk = (graph) => elk.layout(structuredClone(graph));
  return pictureOf(await layoutOf(chart, ask, textWidth, way));
}
