/**
 * Bundles a node for browsers. A simulated node uses six modules of Node, which `shims/` replaces.
 *
 * @module
 */
import { join } from "node:path";
import type { Plugin } from "esbuild";

/** Files that the tour never uses, and what replaces them. */
const unused: readonly (readonly [file: RegExp, contents: string])[] = [
  // The page's files are served as they are.
  [
    /\/inspector\/bundles\/(page|elk)\.ts$/,
    `export const pageScript="",pageCommon="",pageViews="",pageHtml="",pageStyle="",pageIcon="",elkWorker="";`,
  ],
  without("durable/caller/enqueue", "enqueue", "createWithin"),
  without("durable/erlang_calls", "ErlangCalls"),
  without("durable/store/legacy/by_connections", "ByConnections"),
  without("durable/actor/tickets", "Tickets"),
  without("durable/actor/taken_places", "TakenPlaces"),
  without("durable/actor/signals", "receiveSignal", "refuseSignal"),
  without("durable/caller/remote_logs", "RemoteLogs", "untilHosted"),
  without("durable/host/log_requests", "answerLogRequest"),
  without("durable/logs/pipe", "Pipe"),
  [/\/durable\/host\/lists\.ts$/, `export class Lists {}`],
  without("durable/host/work_queue", "WorkQueue"),
  without("durable/store/open_store", "storeOf"),
  without("durable/actor/actor_spans", "ActorSpans"),
  without("overlays/overlay", "RunningOverlay"),
  without("processes/cluster/lookups", "lookupIn"),
  without("processes/erlang/erlang_process", "ErlangProcessHandle"),
  without("processes/erlang/offered_functions", "offerFunctions"),
  without("processes/erlang/pubsub", "PubSubAdapter", "pubsubOf"),
  without("protocol/erlang/event_terms", "EventTerms"),
  without("protocol/overlay/interface", "withInterface", "addressDoubts"),
  without(
    "protocol/overlay/settings",
    "resolveOverlaySettings",
    "RackMissingError",
  ),
  [
    /\/overlay\/settings_schema\.ts$/,
    `import { never } from "valibot"; export const overlaySchema = never(), multicastSchema = never(), unicastSchema = never();`,
  ],
  // The tour's own options are valid.
  [/\/option_problems\.ts$/, `export const optionProblems = () => [];`],
  [
    /\/metrics\/open_telemetry\.ts$/,
    `export const tracer = undefined, traceEvent = () => {}, traceStep = traceEvent, exportMetrics = () => traceEvent;`,
  ],
  [
    /\/croner\/dist\//,
    `export class Cron { constructor() { throw new Error("The tour has no schedules"); } }`,
  ],
  [/\/api\/warnings\.ts$/, `export const warnings = () => () => {};`],
  [/\/deno\.json$/, `export default { version: "", imports: { xstate: "" } };`],
];

/** Replaces the functions and classes of a file in `src` with ones that throw. */
function without(
  path: string,
  ...names: readonly string[]
): readonly [RegExp, string] {
  const stubs = names.map((name) =>
    `export function ${name}() { throw new Error("The tour lacks ${name}"); }`
  );
  return [new RegExp(`/src/${path}\\.ts$`), stubs.join("")];
}

export function forBrowsers(resolveDir: string): Plugin {
  return {
    name: "for-browsers",
    setup(build) {
      build.onResolve(
        { filter: /^node:(async_hooks|buffer|crypto|net|timers|zlib)$/ },
        ({ path }) => ({ path: `${resolveDir}shims/${path.slice(5)}.ts` }),
      );
      // Tables of codecs that the tour doesn't use can be left out.
      build.onResolve(
        { filter: /\/(thrift|gossiperl|overlay|erlang)\// },
        ({ path, resolveDir }) => ({
          path: join(resolveDir, path),
          sideEffects: false,
        }),
      );
      // All files use the packages of this folder, so that each exists once.
      build.onResolve(
        { filter: /^[^./]/ },
        ({ path, kind, importer }) =>
          path.startsWith("node:") || importer === "" ||
            importer.includes("/node_modules/")
            ? undefined
            : build.resolve(path, { kind, resolveDir, importer: "" }),
      );
      for (const [filter, contents] of unused) {
        build.onLoad({ filter }, () => ({ contents, loader: "ts" }));
      }
    },
  };
}
