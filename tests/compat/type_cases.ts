/**
 * Programs that must pass the type check: the released examples, and assignments between the types of releases since
 * 0.4.0 and today's. Only a full run has the releases between that one and the latest.
 *
 * @module
 */
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { checkOutRelease, needsRelease, sixthRelease } from "./checkout.ts";
import { mixedReleases } from "./mixed.ts";
import { fileOf, surfaceReleases, writePrograms } from "./releases.ts";

/** Writes them below `folder`. Returns the files to check, with the `deno.json` of this repository. */
export function writeTypeCases(folder: string): string[] {
  const paths = writePrograms(folder);
  for (
    const release of mixedReleases(sixthRelease)
  ) {
    if (needsRelease(release)) continue;
    const root = `${folder}/code/${release}`, path = `${root}_assignments.ts`;
    checkOutRelease(root, release);
    shareTypes(root, release);
    writeFileSync(path, assignments(root, release));
    paths.push(path);
  }
  return paths;
}

/** The exported names of the release, by module, such as `rookery/otp`. */
function exported(
  release: string,
  kind: "types" | "values",
): [module: string, name: string][] {
  const file = surfaceReleases.includes(release) ? "surface.txt" : "names.txt";
  const lines = fileOf(release, file).matchAll(
    new RegExp(`^(rookery\\S*) ${kind}: (.*)`, "gm"),
  );
  return [...lines].flatMap(([, module, names]) =>
    names!.split(" ").map((name): [string, string] => [module!, name])
  );
}

/** Event types, error codes and kinds of faults, to which a release may add, as docs/upgrading.md says. surface_test.ts checks that they lose nothing. */
const growing = /(Notification|ErrorCode|FaultKind)$/;

const actorTypes = import.meta.resolve("../../src/api/actor_types.ts");

/**
 * Makes the release use today's classes and growing unions. Two copies of a class with private members never match, and
 * neither would any type that mentions one.
 */
function shareTypes(root: string, release: string): void {
  const classes = new Map(
    exported(release, "values").map(([module, name]) => [name, module]),
  );
  const unions = new Map(
    exported(release, "types").filter(([, name]) => growing.test(name)).map((
      [module, name],
    ) => [name, module]),
  );
  for (const path of globSync(`${root}/**/*.ts`)) {
    const code = readFileSync(path, "utf8").replace(
      /^export (class|type) (\w+)/gm,
      (declaration, kind, name) => {
        const module = (kind === "class" ? classes : unions).get(name);
        return module
          ? `import { ${name} } from "${module}";\nexport { ${name} };\n${kind} Unused${name}`
          : declaration;
      },
    );
    // In generic methods, TypeScript compares these conditional types by identity. `uses` checks their results.
    const shared = code.replace(
      /^(import [^;]*)"[^"]*\/actor_types.ts"/gm,
      `$1"${actorTypes}"`,
    );
    // The reason of `state_lost` is an error code, but its union has no name.
    const grown = shared.replace(
      '"stopped" | "unfit";',
      '"stopped" | "unfit" | "crashed";',
    );
    writeFileSync(path, `// @ts-nocheck\n${grown}`);
  }
}

/** The arguments of generic types. */
const argumentsOf = new Map(
  Object.entries({
    "<Press>":
      "Overlay ClientLog StepsArguments StepsArgumentsWithPolicy StepsLogic " +
      "Reply StandardSchema TermReader TermWriter TermType ErlangShapes Schedule Creation Field ErlangProcess PubSub " +
      "Events Json ClientObserver Observable Accepted Result Viewer ServeOptions PortState WorkPolicy Rendered",
    "<Press, { on: boolean }>":
      "Actor ActorHandle SpawnedActor SpawnedHandle Member MemberHandle Group GroupHandle DurableActor DurableHandle " +
      "ClassCodec PortScope EffectArgs PoolSpec PoolEvent",
    "<{ notes: string }>": "WithLogs",
    "<'greet', Press>": "StepsHostOptions",
    "<Lamp>": "ByKey EventOf StateOf HostOptions WorkPolicies WorkOf",
    "<Room>": "ActorFilter ListOptions FieldsOf Attempt Exposed",
    "<Room, string>": "SnapshotView Views",
    "<Room, { events: ['press'] }>": "ContractOf",
    "<Actors, string>": "Exposure",
    "<Actors, Lamp>": "SpawnOptions",
    "<'a', { stop(): Promise<void> }>": "ExploreCluster",
    "<'a@b'>": "DeprecatedRemote",
    "<Actors>": "Node WorkIn",
    "<Contract>": "ClientSnapshot ClientActor OptimisticActor Prediction",
    "<{ room: Contract }>": "Client Served ServedWithSockets",
    "<{ on: 'dim' }>": "PathsIn",
    "<typeof t.int>": "ValueOf",
    "<{ n: typeof t.int }>": "FieldValues",
    "<Shapes>": "ErlangEvents",
  }).flatMap(([text, names]) => names.split(" ").map((name) => [name, text])),
);

/** The arguments of types that have the name of one in another module. */
const homonyms = new Map([
  ["rookery/otp Port", "<Press>"],
  [
    "rookery/compat Node",
    "",
  ],
  ["rookery/compat SpawnOptions", ""],
  ["rookery/erlang SpawnOptions", ""],
  ["rookery/sim Received", "<Press>"],
]);

/** Generic methods whose copies never match. `uses` compares them with type arguments. */
const genericMethods = new Map([
  ["Node", "actor count group host list process pubsub spawn supervisor"],
  ["Client", "actor"],
  ["Overlay", "via"],
]);

/** Expressions whose types have no name. A program may keep them in variables, and assign to those. */
const uses = [
  'node.actor("lamp")',
  'node.actor("lamp").ask({ type: "press" })',
  'node.actor("room", "hall")',
  'node.group("lamp")',
  'node.list<"room">',
  'node.count<"room">',
  'node.spawn<"lamp", Lamp>',
  'node.host<"room", Lamp>',
  'node.supervisor("lamps").spawn<"lamp", Lamp>',
  "node.process<Shapes>",
  "node.pubsub<Shapes>",
  'node.pubsub("news")',
  'client.actor<"room">',
];

/** The same for typed overlays, which came with 0723c01b. */
function overlayUses(): string[] {
  const handle = (side: string): string =>
    `some<${side}.Overlay<Press>>().via(${side}_my_node)`;
  return [
    swap((side) => `({ ...${handle(side)}, on: null })`),
    swap((side) => `(${handle(side)}.on<"press" | "member_in">)`),
    // A wrapper that is generic in the type.
    `void (<Type extends "press">(type: Type) => ${
      handle("today")
    }.on(type, (_: Press) => {}));`,
  ];
}

function assignments(root: string, release: string): string {
  const { exports } = JSON.parse(readFileSync(`${root}/deno.json`, "utf8"));
  // The CLI is a program, which exports no types and has no name to import it by.
  delete exports["./cli"];
  const nameOf = (module: string, side: string): string =>
    module.replace("rookery", side).replace("/", "_");
  const imports = Object.entries<string>(exports).flatMap(([name, path]) => {
    const module = name.replace(".", "rookery");
    return [
      `import type * as ${nameOf(module, "old")} from "./${release}/${path}";`,
      `import type * as ${nameOf(module, "today")} from "${module}";`,
    ];
  });
  const types = exported(release, "types").map(([module, name]) => {
    const text = homonyms.get(`${module} ${name}`) ?? argumentsOf.get(name) ??
      "";
    const omitted = genericMethods.get(name)?.replaceAll(" ", '" | "');
    return swap((side) => {
      const type = `${nameOf(module, side)}.${name}${text}`;
      return `some<${omitted ? `Omit<${type}, "${omitted}">` : type}>()`;
    });
  });
  const results = uses.map((use) => swap((side) => `(${side}_my_${use})`));
  if (exported(release, "types").some(([, name]) => name === "Overlay")) {
    results.push(...overlayUses());
  }
  return `${imports.join("\n")}
import { createMachine } from "xstate";
import { t } from "rookery/erlang";
declare function some<Type>(): Type;
type Press = { type: "press" };
const lamp = createMachine({ types: { events: {} as Press, context: {} as { on: boolean } }, context: { on: false } });
type Lamp = typeof lamp;
type Shapes = { add: { n: typeof t.int } };
type Room = today.ByKey<Lamp, { floor: number }>;
type Actors = { lamp: Lamp; room: Room };
type Contract = today_serve.ContractOf<Room, { events: ["press"] }>;
declare const old_my_node: old.Node<Actors>, old_my_client: old_client.Client<{ room: Contract }>;
declare const today_my_node: today.Node<Actors>, today_my_client: today_client.Client<{ room: Contract }>;
${[...types, ...results].join("\n")}
`;
}

/** A line that assigns the value of each side to a variable with that of the other. */
function swap(valueOf: (side: "old" | "today") => string): string {
  return `{ let a = ${valueOf("old")}, b = ${
    valueOf("today")
  }; [a, b] = [b, a]; }`;
}
