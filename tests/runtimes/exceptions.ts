/**
 * The one list of tests that don't run on Node and Bun: neither with the runner's `--node`, nor in `units_test.ts`.
 *
 * @module
 */

interface Exception {
  /** A file or a folder. */
  readonly place: string;
  /** Selects tests by their name. Default: all. */
  readonly tests?: RegExp;
  /** Limits the exception to Bun, or to the bundles of `units_test.ts`. */
  readonly only?: "Bun" | "bundles";
  readonly because: string;
}

/** Folders of `tests` whose files are not even loaded, with the reasons. */
const folders: Readonly<Record<string, string>> = {
  api: "they check texts, and run Deno's compiler",
  architecture: "they check texts",
  browser: "they serve pages with `Deno.serve`",
  compat: "earlier releases need Deno's import maps",
  cost: "it counts what runs, with the profiler of Deno",
  examples: "they run Deno; tests/npm runs the first example on Node and Bun",
  npm:
    "they build the package with Deno, and start the other runtimes themselves",
  runner: "the runner itself runs on Deno",
  runtimes: "they start the other runtimes themselves",
};

export const exceptions: readonly Exception[] = [
  {
    place: "tests/command/start_test.ts",
    tests: /only the permission/,
    because: "only Deno has permissions",
  },
  {
    place: "tests/command/settings_file_test.ts",
    tests: /^an unreadable or missing file/,
    because: "only Deno has permissions",
  },
  {
    place: "tests/command/open_telemetry_test.ts",
    tests: /OTEL_DENO/,
    because: "only Deno has an exporter of its own",
  },
  {
    place: "tests/durable/postgres_remote_test.ts",
    tests: /variables that Deno hides/,
    because: "only Deno has permissions",
  },
  {
    place: "tests/durable/promises_test.ts",
    because: "it counts promises with `Deno.internal`",
  },
  {
    place: "tests/explore/ordinary_code_test.ts",
    tests: /real timer/,
    only: "Bun",
    because: "Bun doesn't list its pending timers",
  },
  {
    place: "tests/durable/postgres_production_test.ts",
    tests: /work with only --allow-net/,
    because: "only Deno has permissions",
  },
  {
    place: "tests/durable/postgres_production_test.ts",
    tests: /a node warns of risky settings/,
    because: "its program is a data URL that uses Deno's API",
  },
  {
    place: "tests/interop/addresses_test.ts",
    tests: /^an IPv6 interface is named/,
    because: "only Deno has permissions",
  },
  {
    place: "tests/interop/doctor_test.ts",
    tests: /^a missing permission/,
    because: "only Deno has permissions",
  },
  {
    place: "tests/interop/doctor_test.ts",
    tests: /an interface that is down/,
    because:
      "Node doesn't list such an interface, so the doctor has no hint about it",
  },
  {
    place: "tests/interop/elixir_walk_test.ts",
    because: "the guide's steps use Deno's `--watch`",
  },
  {
    place: "tests/interop/lan_trial_test.ts",
    tests: /^a box names the permission/,
    because: "only Deno has permissions",
  },
  {
    place: "tests/interop/lan_trial_test.ts",
    tests: /^all scenes on (node26|bun)/,
    because: "they start the other runtimes themselves",
  },
  {
    place: "tests/interop/nginx_deployment_test.ts",
    because: "its replicas use `Deno.serve`",
  },
  {
    place: "tests/interop/overlay_unicast_test.ts",
    tests: /if Deno permits/,
    because: "only Deno has permissions",
  },
  {
    place: "tests/interop/pty_commands_test.ts",
    tests: /^each command works on a terminal/,
    because: "only Deno has permissions",
  },
  {
    place: "tests/interop/pty_test.ts",
    tests: /^help, version and usage errors/,
    because: "only Deno has permissions",
  },
  {
    place: "tests/durable/streams_databases_test.ts",
    tests: /a replica of 0\.2\.0/,
    only: "bundles",
    because: "it loads the sources of an earlier release",
  },
  {
    place: "tests/durable/databases_test.ts",
    tests: /^applications on/,
    only: "bundles",
    because: "it loads machines whose import of XState only Deno resolves",
  },
  {
    place: "tests/durable/renamed_states_test.ts",
    tests: /and the check warns of it/,
    only: "bundles",
    because: "it loads machines whose import of XState only Deno resolves",
  },
  {
    place: "tests/durable/upgrade_test.ts",
    tests: /^of all commands|^commands create no tables/,
    only: "bundles",
    because: "it loads machines whose import of XState only Deno resolves",
  },
  {
    place: "tests/durable/upgrade_test.ts",
    tests: /a migration locks out/,
    only: "bundles",
    because: "it loads the sources of an earlier release",
  },
  {
    place: "tests/keyed/saved/stores_test.ts",
    tests: /^the commands list, count, check/,
    only: "bundles",
    because: "it loads machines whose import of XState only Deno resolves",
  },
  {
    place: "tests/http/openapi_test.ts",
    tests: /is a valid OpenAPI/,
    only: "bundles",
    because: "the validator imports its schemas by a computed path",
  },
  {
    place: "tests/durable/second_copy_test.ts",
    only: "bundles",
    because: "it loads a copy of the sources",
  },
  {
    place: "tests/wire/values/values_test.ts",
    tests: /^any value/,
    only: "Bun",
    because: "some equal maps differ in Bun's `deepEqual`",
  },
  {
    place: "tests/durable/",
    tests: /permission of Deno|needs only --allow-net/,
    because: "only Deno has permissions",
  },
  {
    place: "tests/durable/",
    tests: /^SQLite: kill -9|read-only/,
    only: "bundles",
    because:
      "only the program that a test starts is checked, and that isn't bundled",
  },
  {
    place: "tests/inspector/page/bundles_test.ts",
    tests: /^the bundles are up to date/,
    because: "it starts Deno",
  },
  {
    place: "tests/inspector/page/crash_test.ts",
    tests: /^a copied test type-checks/,
    because: "it starts Deno",
  },
  {
    place: "tests/inspector/page/chart_layout_test.ts",
    tests: /^names can contain anything/,
    because: "XState loses a state called `__proto__`, except on Deno",
  },
  {
    place: "tests/cli/durable_test.ts",
    tests: /^durable check|with a module whether it fits/,
    only: "bundles",
    because: "it loads machines whose import of XState only Deno resolves",
  },
  {
    place: "tests/overlays/exit_warning_test.ts",
    only: "bundles",
    because:
      "only the program that a test starts is checked, and that isn't bundled",
  },
  {
    place: "tests/problems/exit_test.ts",
    only: "bundles",
    because:
      "only the program that a test starts is checked, and that isn't bundled",
  },
  {
    place: "tests/problems/frozen_test.ts",
    only: "bundles",
    because:
      "only the program that a test starts is checked, and that isn't bundled",
  },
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
    only: "bundles",
    because: "it looks for the sources' names in stacks, which bundles lack",
  },
  {
    place: "tests/problems/places_test.ts",
    tests: /(its|their) place/,
    only: "bundles",
    because: "it looks for the sources' names in stacks, which bundles lack",
  },
  {
    place: "tests/problems/command_test.ts",
    tests: /^problems (and the doctor|folds three)/,
    only: "bundles",
    because: "in a bundle, a stack can't tell the program from Rookery",
  },
  {
    place: "tests/processes/typed/requests_test.ts",
    tests: /leave no memory behind/,
    only: "Bun",
    because: "it calls V8's garbage collector",
  },
  {
    place: "tests/serve/client_connection_test.ts",
    tests:
      /^random steps|ends every backoff at once|becomes hidden|^Retry-After holds/,
    because:
      "it dispatches events of a page, and Node has none on `globalThis`",
  },
  {
    place: "tests/serve/client_streams_test.ts",
    tests: /^the pageshow/,
    because:
      "it dispatches events of a page, and Node has none on `globalThis`",
  },
  {
    place: "tests/serve/dead_connections_test.ts",
    tests: /^pagehide/,
    because:
      "it dispatches events of a page, and Node has none on `globalThis`",
  },
  {
    place: "tests/inspector/chart/chart_test.ts",
    tests: /^inline actions and guards/,
    only: "Bun",
    because: "Bun rewrites the text of functions, such as `true` to `!0`",
  },
  {
    place: "tests/inspector/recent/memory_trial_test.ts",
    only: "bundles",
    because:
      "it measures V8's heap, so it needs a process of its own, which `--node` gives it",
  },
  {
    place: "tests/serve/random_messages_test.ts",
    only: "Bun",
    because: "it calls V8's garbage collector",
  },
  {
    place: "tests/processes/typed/handles_test.ts",
    tests: /leaves no memory behind/,
    only: "Bun",
    because: "it calls V8's garbage collector",
  },
  {
    place: "tests/serve/parts_test.ts",
    tests: /leave the memory/,
    only: "Bun",
    because: "it calls V8's garbage collector",
  },
  {
    place: "tests/protocol/age_map_test.ts",
    tests: /doesn't grow/,
    only: "Bun",
    because: "it calls V8's garbage collector",
  },
  {
    place: "tests/ports/http/server_test.ts",
    tests: /a body waits at its sender/,
    only: "Bun",
    because: "Bun takes the whole body meanwhile, also without TLS",
  },
  {
    place: "tests/ports/tcp/fairness_test.ts",
    tests: /its share of a turn/,
    only: "Bun",
    because: "Bun reads up to 1 MiB at once",
  },
];

/** Whether a file is in one of the `folders`. */
export function staysOnDeno(path: string): boolean {
  return path.split("/")[1]! in folders;
}

/** Those that apply to this process. */
export function exceptionsHere(isBundled: boolean): readonly Exception[] {
  const applies = { Bun: "Bun" in globalThis, bundles: isBundled };
  return exceptions.filter(({ only }) => only === undefined || applies[only]);
}

/** Why a test doesn't run, if it is among `exceptions`. */
export function exceptionOf(
  exceptions: readonly Exception[],
  file: string,
  name: string,
): Exception | undefined {
  return exceptions.find(({ place, tests }) =>
    file.startsWith(place) && (tests?.test(name) ?? true)
  );
}
