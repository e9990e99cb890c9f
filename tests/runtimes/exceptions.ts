/**
 * Tests that don't run on Node and Bun.
 *
 * @module
 */

interface Exception {
  /** A file or a folder. */
  readonly place: string;
  /** Selects tests by their name. Default: all. */
  readonly tests?: RegExp;
  /** Default: both runtimes. */
  readonly runtime?: "Bun";
  readonly because: string;
}

const exceptions: readonly Exception[] = [
  {
    place: "tests/architecture/",
    because: "they check texts",
  },
  {
    place: "tests/cost/",
    because: "it counts what runs, with the profiler of Deno",
  },
  {
    place: "tests/examples/",
    because: "they run Deno; tests/npm runs the first example on Node and Bun",
  },
  {
    place: "tests/wire/values/values_test.ts",
    tests: /^any value/,
    because:
      "invalid dates differ in Node 22's `deepEqual`, and some equal maps in Bun's",
  },
  {
    place: "tests/wire/thrift/base64_test.ts",
    tests: /strict decoder/,
    because: "Node 22 has no strict decoder to compare with",
  },
  {
    place: "tests/durable/",
    tests:
      /^SQLite: kill -9|read-only|permission of Deno|needs only --allow-net/,
    because: "they start Deno, or need its permissions",
  },
  {
    place: "tests/durable/steps_model_test.ts",
    tests: /keeps? the rules of steps/,
    because:
      "their runners fail on the rejections that Rookery ignores; steps_test.ts here checks those",
  },
  {
    place: "tests/inspector/page/bundles_test.ts",
    tests: /^the bundles are up to date/,
    because: "it starts Deno",
  },
  {
    place: "tests/inspector/page/crash_test.ts",
    tests: /^a crash can be copied as a test/,
    because: "it starts Deno",
  },
  {
    place: "tests/inspector/page/chart_layout_test.ts",
    tests: /^names can contain anything/,
    because: "XState loses a state called `__proto__`, except on Deno",
  },
  {
    place: "tests/cli/durable_test.ts",
    tests: /^durable check finds/,
    because: "it loads machines whose import of XState only Deno resolves",
  },
  { place: "tests/overlays/exit_warning_test.ts", because: "they start Deno" },
  { place: "tests/problems/exit_test.ts", because: "it starts Deno" },
  { place: "tests/problems/frozen_test.ts", because: "it starts Deno" },
  {
    place: "tests/cli/up_test.ts",
    because: "they capture what the command prints with Deno's API",
  },
  {
    place: "tests/ports/tcp/permission_test.ts",
    because: "only Deno has permissions",
  },
  {
    place: "tests/ports/dns_test.ts",
    tests: /permission/,
    because: "only Deno has permissions",
  },
  {
    place: "tests/ports/udp/failure_test.ts",
    tests: /permission/,
    because: "only Deno has permissions",
  },
  {
    place: "tests/ports/udp/conformance_test.ts",
    tests: /^real interface|host without|not permitted/,
    because: "they start Deno; the mixed cluster uses interfaces and groups",
  },
  {
    place: "tests/ports/udp/inbox_test.ts",
    tests: /handler throws/,
    because: "it catches the error with Deno's `error` event",
  },
  {
    place: "tests/processes/typed/cluster_test.ts",
    tests: /error that an actor replies with/,
    because: "it looks for the sources' names in stacks, which bundles lack",
  },
  {
    place: "tests/processes/typed/requests_test.ts",
    tests: /leave no memory behind/,
    runtime: "Bun",
    because: "it calls V8's garbage collector",
  },
  {
    place: "tests/protocol/age_map_test.ts",
    tests: /doesn't grow/,
    runtime: "Bun",
    because: "it calls V8's garbage collector",
  },
  {
    place: "tests/ports/http/server_test.ts",
    tests: /a body waits at its sender/,
    runtime: "Bun",
    because: "Bun takes the whole body meanwhile, also without TLS",
  },
  {
    place: "tests/ports/tcp/fairness_test.ts",
    tests: /its share of a turn/,
    runtime: "Bun",
    because: "Bun reads up to 1 MiB at once",
  },
];

/** Those of the runtime that runs this. */
export const exceptionsHere = exceptions.filter(({ runtime }) =>
  runtime === undefined || runtime in globalThis
);

/** Why a test doesn't run here. */
export function exceptionOf(file: string, name: string) {
  return exceptionsHere.find(({ place, tests }) =>
    file.startsWith(place) && (tests?.test(name) ?? true)
  );
}
