/**
 * Generates the OpenAPI 3.1 document from the routes and their schemas.
 *
 * @module
 */
import { toJsonSchema } from "@valibot/to-json-schema";
import { problemType, titles } from "../protocol/problem_document.ts";
import { smallBodyBytesMax } from "../protocol/request_body.ts";
import { problemSchema } from "./bodies/problem.ts";
import type {
  Route,
  RouteResponse,
  Schema,
  Scope,
  TaggedRoute,
} from "./route.ts";
import config from "../../deno.json" with { type: "json" };

/** An OpenAPI document, ready for JSON. */
export interface OpenApi {
  readonly openapi: string;
  readonly info: {
    readonly title: string;
    readonly version: string;
    readonly description: string;
  };
  readonly servers: readonly { readonly url: string }[];
  readonly tags: readonly {
    readonly name: string;
    readonly description: string;
  }[];
  /** Operations by path and method. */
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: Readonly<Record<string, unknown>>;
}

export interface Operation {
  readonly operationId: string;
  readonly summary: string;
  readonly tags: readonly string[];
  readonly security: readonly object[];
  readonly parameters?: readonly Parameter[];
  readonly requestBody?: object;
  readonly responses: Readonly<Record<string, ResponseObject>>;
}

interface Parameter {
  readonly name: string;
  readonly in: "path" | "query" | "header";
  readonly required: boolean;
  readonly description?: string;
  readonly schema: object;
}

export interface ResponseObject {
  readonly description: string;
  readonly headers?: object;
  readonly content?: Readonly<Record<string, { readonly schema: object }>>;
}

export function openApiOf(routes: readonly TaggedRoute[]): OpenApi {
  return {
    openapi: "3.1.0",
    info: { title: "Rookery", version: config.version, description: about },
    // Relative to the document, since a proxy may serve the node under a path.
    servers: [{ url: "." }],
    tags: [
      {
        name: "gossiperl",
        description: "The API of gossiperl, for its existing clients.",
      },
      {
        name: "v1",
        description: "Peers, actors, overlays and settings of this node.",
      },
      {
        name: "operation",
        description: "Health checks, metrics, log levels and this document.",
      },
    ],
    paths: pathsOf(routes),
    components: {
      securitySchemes,
      schemas: { Problem: jsonSchema(problemSchema) },
    },
  };
}

const about =
  "Request bodies are read as JSON, whatever their content type. Errors are problem documents (RFC 9457). The superuser may call every operation; each summary says who else may.";

const securitySchemes = {
  user: {
    type: "http",
    scheme: "basic",
    description:
      "The REST user, the superuser, or an overlay's name with its token as the password.",
  },
  token: {
    type: "http",
    scheme: "bearer",
    description: "An overlay's token, the read token or the metrics token.",
  },
  session: {
    type: "apiKey",
    in: "header",
    name: "x-session-token",
    description: "An overlay's token, the read token or the metrics token.",
  },
};

const scopes: Readonly<Record<Scope, string>> = {
  public: "everyone.",
  read: "the superuser, the REST user and the read token.",
  metrics:
    "the superuser, the REST user, the read token and the metrics token.",
  rest_user: "the REST user and the superuser.",
  superuser: "the superuser.",
  overlay: "the overlay's token and the superuser.",
  overlay_read:
    "the overlay's token, the superuser, the REST user and the read token.",
};

function pathsOf(all: readonly TaggedRoute[]): OpenApi["paths"] {
  const paths: Record<string, Record<string, Operation>> = {};
  for (const route of all) {
    const path = route.path.replace(/:(\w+)/g, "{$1}");
    const operations = paths[path] ??= {};
    operations[route.method.toLowerCase()] = operationOf(route);
  }
  return paths;
}

function operationOf(route: TaggedRoute): Operation {
  const { operation, summary, tag, scope, query = [], path } = route;
  const body = route.document ?? route.body;
  const inPath = [...path.matchAll(/:(\w+)/g)].map(([, name]): Parameter => ({
    name: name!,
    in: "path",
    required: true,
    schema: { type: "string" },
  }));
  const optional = (place: Parameter["in"], all: typeof query): Parameter[] =>
    all.map((one) => ({
      ...one,
      in: place,
      required: false,
      schema: { type: "string" },
    }));
  const parameters = [
    ...inPath,
    ...optional("query", query),
    ...optional("header", route.headers ?? []),
  ];
  return {
    operationId: operation,
    summary: `${summary} Allowed for ${scopes[scope]}`,
    tags: [tag],
    security: securityOf(scope),
    ...(parameters.length > 0 && { parameters }),
    ...(body && {
      requestBody: {
        required: true,
        content: { "application/json": { schema: jsonSchema(body, "ignore") } },
      },
    }),
    responses: responsesOf(route),
  };
}

function securityOf(scope: Scope): readonly object[] {
  if (scope === "public") return [];
  const user = [{ user: [] }];
  const isByUser = scope === "superuser" || scope === "rest_user";
  return isByUser ? user : [...user, { token: [] }, { session: [] }];
}

function responsesOf(route: Route): Operation["responses"] {
  const responses: Record<string, ResponseObject> = {};
  for (const [status, answer] of Object.entries(route.answers)) {
    responses[status] = responseOf(answer);
  }
  for (const [status, why] of Object.entries(refusalsOf(route))) {
    responses[status] = {
      description: `${titles[Number(status)]}. ${why}`,
      ...why.includes("`retry-after`") && { headers: retryAfter },
      content: {
        [problemType]: {
          schema: { $ref: "#/components/schemas/Problem" },
        },
      },
    };
  }
  return responses;
}

/** An error has this header in the document if its description names it. */
const retryAfter = {
  "retry-after": {
    description: "The seconds to wait before the next attempt.",
    schema: { type: "string" },
  },
};

/** Errors of a route: its own, and those that follow from its scope, path and body. */
function refusalsOf(
  { scope, path, body, bodyBytesMax, refusals = {} }: Route,
): Refusals {
  const isPublic = scope === "public";
  const isOne = path.includes(":overlay") && scope !== "rest_user";
  return {
    ...(isPublic
      ? { 403: "The request comes from a page of another origin." }
      : loginRefusals),
    ...(userScopes.includes(scope) ? userRefusals : none),
    421: "The host name in the request is unknown.",
    500: "The server failed. The node's events say why.",
    ...(isOne ? overlayRefusals : none),
    ...(body ? bodyRefusals(bodyBytesMax) : none),
    ...refusals,
  };
}

type Refusals = Readonly<Record<number, string>>;

const none: Refusals = {};

const overlayRefusals: Refusals = { 404: "The overlay doesn't exist." };

const loginRefusals: Refusals = {
  401: "Credentials are missing or wrong, or don't allow this.",
  403:
    "The user may not do this, or the request comes from a page of another origin.",
  429:
    "The credentials are wrong, after too many failed logins. `retry-after` says how long to wait.",
};

/** Scopes that only configured users and tokens can have. */
const userScopes: readonly Scope[] = [
  "read",
  "metrics",
  "rest_user",
  "superuser",
];

const userRefusals: Refusals = { 412: "No configured user may do this." };

function bodyRefusals(bytesMax = smallBodyBytesMax): Refusals {
  return {
    400: "The body is not valid JSON.",
    413: `The body is larger than ${bytesMax / 1_024} KiB.`,
  };
}

function responseOf(answer: RouteResponse): ResponseObject {
  const { description, schema, mediaType = "application/json" } = answer;
  const headers = Object.entries(answer.headers ?? {}).map((
    [name, description],
  ) => [name, { description, schema: { type: "string" } }]);
  return {
    description,
    ...(headers.length > 0 && { headers: Object.fromEntries(headers) }),
    content: {
      [mediaType]: {
        schema: schema ? jsonSchema(schema) : { type: "string" },
      },
    },
  };
}

function jsonSchema(
  schema: Schema,
  typeMode: "ignore" | "output" = "output",
): object {
  const { $schema: _, ...rest } = toJsonSchema(schema, {
    typeMode,
    // JSON Schema can't express every check. The server still makes them all.
    errorMode: "ignore",
    // It is the default, but openapi-typescript takes an object without it for closed.
    overrideSchema: ({ valibotSchema, jsonSchema }) =>
      valibotSchema.type === "loose_object"
        ? { ...jsonSchema, additionalProperties: true }
        : undefined,
  });
  return rest;
}
