/**
 * The definition of a route. The server and its OpenAPI document are generated from the same table, so they always agree.
 *
 * @module
 */
import type * as v from "valibot";
import type { EnvelopeStreams } from "./streams/envelopes.ts";
import type { RestHost, RestParts } from "./host.ts";
import type { Principal } from "./access/credentials.ts";
import type { OverlayTokens } from "./access/tokens.ts";

export type Schema = v.GenericSchema;

/**
 * Who may call a route: `read` means both users and the read token, `overlay` the token of the overlay in the path, and
 * `overlay_read` any of these. `metrics` adds the metrics token to `read`. The superuser may call every route.
 */
export type Scope =
  | "public"
  | "read"
  | "metrics"
  | "rest_user"
  | "superuser"
  | "overlay"
  | "overlay_read";

/** A successful response. */
export interface RouteResponse {
  /** When the route responds so. */
  readonly description: string;
  /** The type of its body, or of each event of a stream. Without it, the body is text, or empty. */
  readonly schema?: Schema;
  /** `application/json` by default. */
  readonly mediaType?: string;
  /** Response headers, with their descriptions. */
  readonly headers?: Readonly<Record<string, string>>;
}

interface QueryParameter {
  readonly name: string;
  readonly description: string;
}

export interface Call<Body = unknown> {
  readonly host: RestHost;
  /** Who sent the request; undefined on public routes. */
  readonly principal: Principal | undefined;
  readonly parts: RestParts;
  readonly tokens: OverlayTokens;

  readonly envelopes: EnvelopeStreams;
  readonly params: Readonly<Record<string, string>>;
  /** The overlay in the path; empty if it has none. */
  readonly overlay: string;
  readonly query: URLSearchParams;
  readonly body: Body;
  /** Its body has been read already. */
  readonly request: Request;
  /** Seconds since the Unix epoch, as gossiperl counts time. */
  readonly timestamp: number;
}

export interface Route<Body extends Schema = Schema> {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  /** Parameters start with a colon. */
  readonly path: string;
  /** The `operationId` in the OpenAPI document. */
  readonly operation: string;
  /** One line for the OpenAPI document. */
  readonly summary: string;

  readonly scope: Scope;
  /** Schema of the request body; without it, the body is ignored. */
  readonly body?: Body;
  /** Bytes; `smallBodyBytesMax` by default. */
  readonly bodyBytesMax?: number;
  /** Describes the body in the OpenAPI document if `body` checks only a part of it. */
  readonly document?: Schema;
  readonly query?: readonly QueryParameter[];
  /** Optional headers of the request. */
  readonly headers?: readonly QueryParameter[];
  /** Successful responses by status. */
  readonly answers: Readonly<Record<number, RouteResponse>>;
  /** Errors of this route by status; those that follow from its scope, path and body are added. */
  readonly refusals?: Readonly<Record<number, string>>;
  /** Returns the JSON body of the first of the `answers`, or a complete response. */
  handle(call: Call<v.InferOutput<Body>>): unknown;
}

/** Infers the type of the body from its schema. */
export function route<Body extends Schema>(spec: Route<Body>): Route {
  return spec as unknown as Route;
}

/** Each tag is a chapter of the documentation. */
export interface TaggedRoute extends Route {
  readonly tag: "gossiperl" | "v1" | "operation";
}

export function jsonResponse(
  status: number,
  body: unknown,
  more: Readonly<Record<string, string>> = {},
): Response {
  // Bun's default type has a parameter, which JSON doesn't define.
  const headers = { "content-type": "application/json", ...more };
  return Response.json(body, { status, headers });
}

/** The `answers` of a route that has only one, with a JSON body. */
export function answer(
  status: number,
  description: string,
  schema: Schema,
): Route["answers"] {
  return { [status]: { description, schema } };
}
