/**
 * Lists all routes of the REST API.
 *
 * @module
 */
import { type OpenApi, openApiOf } from "../openapi.ts";
import { askRoutes } from "./ask.ts";
import { documentRoutes } from "./document.ts";
import { callRoute } from "./call.ts";
import { chartRoute } from "./chart.ts";
import { gossiperlRoutes } from "./gossiperl.ts";
import { actorRoutes, logRoutes, operationRoutes } from "./operation.ts";
import type { Route, TaggedRoute } from "../route.ts";
import { v1OverlayRoutes } from "./overlays.ts";
import { v1Routes } from "./node.ts";

/** All routes, in the order of the documentation. */
export const routes: readonly TaggedRoute[] = [
  ...tagged("gossiperl", gossiperlRoutes),
  ...tagged(
    "v1",
    v1Routes,
    v1OverlayRoutes,
    askRoutes,
    [callRoute, chartRoute],
    actorRoutes,
  ),
  ...tagged("operation", operationRoutes, documentRoutes(openApi), logRoutes),
];

function tagged(
  tag: TaggedRoute["tag"],
  ...lists: readonly (readonly Route[])[]
): readonly TaggedRoute[] {
  return lists.flat().map((route) => ({ ...route, tag }));
}

let document: OpenApi | undefined;

/** The OpenAPI document of all routes, built on first use. */
export function openApi(): OpenApi {
  return document ??= openApiOf(routes);
}
