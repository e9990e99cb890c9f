/**
 * Uses the `accepts` schema of an actor to check the events of viewers, and to describe their forms.
 *
 * @module
 */
import { toJsonSchema } from "@valibot/to-json-schema";
import type { StandardSchema } from "../../api/actors.ts";
import { validated } from "../../api/validated.ts";
import type { Json } from "../watch/frame.ts";
import type { EventSchema, FormField } from "../watch/source.ts";

/** The part of JSON Schema that a form can show. */
interface JsonSchema {
  readonly type?: unknown;
  readonly const?: Json;
  readonly enum?: readonly Json[];
  readonly default?: Json;
  readonly anyOf?: readonly JsonSchema[];
  readonly oneOf?: readonly JsonSchema[];
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
}

/** What Zod and ArkType add to a Standard Schema. */
interface Described {
  readonly jsonSchema?: { input(options: object): JsonSchema };
}

/** Without `accepts`, every event is valid and none has a form. */
export function eventSchema(accepts: StandardSchema | undefined): EventSchema {
  return {
    accept: (event) => accepts ? validated(event, accepts) : { ...event },
    fields(type) {
      const [found, another] = variantsOf(accepts ? describe(accepts) : {})
        .filter(({ properties }) =>
          optionsOf(properties?.type ?? {})?.includes(type)
        );
      if (!found || another) return undefined;
      return fieldsOf(found, []).filter(({ path }) => path[0] !== "type");
    },
  };
}

function describe(schema: StandardSchema): JsonSchema {
  const standard = schema["~standard"];
  try {
    if (standard.vendor === "valibot") {
      const options = { errorMode: "ignore", typeMode: "input" } as const;
      return toJsonSchema(schema as never, options) as JsonSchema;
    }
    const { jsonSchema } = standard as Described;
    return jsonSchema?.input({ target: "draft-07" }) ?? {};
  } catch {
    return {}; // It has a type that JSON lacks.
  }
}

function variantsOf(schema: JsonSchema): readonly JsonSchema[] {
  return (schema.anyOf ?? schema.oneOf)?.flatMap(variantsOf) ?? [schema];
}

/** All valid values, if the schema lists them. */
function optionsOf(schema: JsonSchema): readonly Json[] | undefined {
  const lists = variantsOf(schema)
    .map((one) => one.const === undefined ? one.enum : [one.const]);
  return lists.every((list) => list !== undefined) ? lists.flat() : undefined;
}

function fieldsOf(
  { properties = {}, required = [] }: JsonSchema,
  above: readonly string[],
): readonly FormField[] {
  return Object.entries(properties).flatMap(([name, schema]) => {
    const path = [...above, name];
    const isOptional = !required.includes(name);
    const inner = isOptional ? [] : fieldsOf(schema, path);
    // Otherwise the form could leave out the whole object.
    if (inner.some((field) => !field.isOptional)) return inner;
    const options = optionsOf(schema);
    const example = schema.default ?? options?.[0] ??
      emptyValues.get(schema.type) ?? null;
    return [{ path, example, isOptional, ...(options && { options }) }];
  });
}

const emptyValues = new Map<unknown, Json>([
  ["string", ""],
  ["number", 0],
  ["integer", 0],
  ["boolean", false],
  ["array", []],
  ["object", {}],
]);
