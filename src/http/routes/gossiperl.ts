/**
 * gossiperl's REST API, with the same paths, bodies, status codes and headers.
 *
 * @module
 */
import * as v from "valibot";
import { statisticsWindows } from "../../metrics/statistics.ts";
import { writtenSettings } from "../../protocol/overlay/written_settings.ts";
import { Problem } from "../../protocol/problem_document.ts";
import { largeBodyBytesMax } from "../../protocol/request_body.ts";
import { digestBody, publish } from "../bodies/digest.ts";
import {
  overlayDocument,
  overlayReply,
  overlaySettings,
} from "../bodies/overlay_replies.ts";
import { settingsProblem } from "../bodies/problem.ts";
import { answer, jsonResponse, type Route, route } from "../route.ts";
import * as schemas from "../bodies/schemas.ts";

const windows = Object.keys(statisticsWindows).join(", ");

const badSettings = {
  409:
    "A setting is unknown or invalid, can't change while the overlay runs, or an address is in use.",
  412: "`rack_name` names an unknown rack.",
};

export const addOverlay: Route = route({
  method: "POST",
  path: "/overlays/:overlay",
  operation: "add_overlay",
  summary: "Starts an overlay and returns its token.",
  scope: "rest_user",
  bodyBytesMax: largeBodyBytesMax,
  body: overlaySettings,
  document: overlayDocument,
  answers: {
    201: {
      description: "The overlay was started.",
      schema: schemas.overlayAdded,
      headers: { "x-session-token": "The overlay's token." },
    },
  },
  refusals: {
    ...badSettings,
    409: `An overlay with this name exists. ${badSettings[409]}`,
    503: "The node is stopping.",
  },
  async handle({ host, tokens, body, timestamp, overlay }) {
    await host.overlays.add(overlay, body);
    const token = tokens.of(overlay);
    const overlays = host.overlays.names();
    const added = {
      overlay,
      overlays,
      token,
      operation: "add_overlay",
      timestamp,
    };
    return jsonResponse(201, added, { "x-session-token": token });
  },
});

export const reconfigureOverlay: Route = route({
  method: "PUT",
  path: "/overlays/:overlay",
  operation: "reconfigure_overlay",
  summary:
    "Replaces all settings of an overlay. Missing ones return to their defaults.",
  scope: "overlay",
  bodyBytesMax: largeBodyBytesMax,
  body: overlaySettings,
  document: overlayDocument,
  answers: answer(
    200,
    "The settings are applied.",
    schemas.overlayReconfigured,
  ),
  refusals: badSettings,
  async handle({ host, body, timestamp, overlay }) {
    // The whole answer of a GET may come back.
    const isAnswer = "configuration" in body && "operation" in body;
    const settings = isAnswer ? body.configuration as typeof body : body;
    await host.overlays.reconfigure(overlay, settings);
    return { overlay, operation: "reconfigure_overlay", timestamp };
  },
});

export const removeOverlay: Route = route({
  method: "DELETE",
  path: "/overlays/:overlay",
  operation: "remove_overlay",
  summary: "Leaves an overlay and stops it.",
  scope: "overlay",
  answers: answer(202, "The overlay was removed.", schemas.overlayRemoved),
  async handle({ host, timestamp, overlay }) {
    await host.overlays.remove(overlay);
    const overlays = host.overlays.names();
    return { overlays, operation: "remove_overlay", timestamp };
  },
});

export const configuration: Route = route({
  method: "GET",
  path: "/configuration/:overlay",
  operation: "configuration",
  summary: "Returns the settings of an overlay.",
  scope: "overlay",
  answers: answer(200, "The settings.", schemas.configuration),
  handle: (call) => overlayReply(call, "configuration"),
});

export const membership: Route = route({
  method: "GET",
  path: "/membership/:overlay",
  operation: "membership",
  summary: "Lists the members of an overlay.",
  scope: "overlay",
  answers: answer(200, "The members.", schemas.membership),
  handle: (call) => overlayReply(call, "membership"),
});

export const subscriptions: Route = route({
  method: "GET",
  path: "/subscriptions/:overlay",
  operation: "subscriptions",
  summary: "Lists the subscriptions of an overlay.",
  scope: "overlay",
  answers: answer(200, "The subscriptions.", schemas.subscriptions),
  handle: (call) => overlayReply(call, "subscriptions"),
});

export const gossiperlRoutes: readonly Route[] = [
  route({
    method: "GET",
    path: "/overlays",
    operation: "overlays",
    summary: "Lists the names of all overlays.",
    scope: "rest_user",
    answers: answer(200, "The names.", schemas.overlayNames),
    handle: ({ host, timestamp }) => {
      const overlays = host.overlays.names();
      return { overlays, operation: "overlays", timestamp };
    },
  }),
  addOverlay,
  reconfigureOverlay,
  route({
    method: "PUT",
    path: "/overlays/:overlay/:setting",
    operation: "reconfigure_overlay_setting",
    summary: "Changes one setting of an overlay.",
    scope: "overlay",
    bodyBytesMax: largeBodyBytesMax,
    body: v.pipe(v.unknown(), v.description("The new value.")),
    answers: answer(
      202,
      "The setting is applied.",
      schemas.propertyReconfigured,
    ),
    refusals: badSettings,
    async handle({ host, params, body, timestamp, overlay }) {
      const property = params["setting"]!;
      const before = writtenSettings(host.overlays.settings(overlay));
      const after = { ...before, [property]: body };
      await host.overlays.reconfigure(overlay, after);
      return { overlay, property, operation: "reconfigure_overlay", timestamp };
    },
  }),
  removeOverlay,
  configuration,
  membership,
  subscriptions,
  route({
    method: "GET",
    path: "/statistics/:overlay/:window",
    operation: "statistics",
    summary:
      `Returns traffic statistics of an overlay for one of these windows: ${windows}.`,
    scope: "overlay",
    answers: answer(200, "The statistics.", schemas.statisticsAnswer),
    refusals: { 412: "The window is unknown." },
    handle({ parts: { meter }, params, overlay }) {
      const body = meter.statistics(overlay, params["window"]!);
      if (body) return body;
      throw new Problem(412, `window: allowed: one of ${windows}`);
    },
  }),
  route({
    method: "POST",
    path: "/digest/:overlay",
    operation: "digest",
    summary: "Publishes a digest with a type and fields of your own.",
    scope: "overlay",
    bodyBytesMax: largeBodyBytesMax,
    body: digestBody,
    answers: answer(202, "The digest was sent.", schemas.digestSent),
    refusals: {
      409: "The digest is invalid, or too large for a datagram.",
      503: "The overlay's socket is not open.",
    },
    handle(call) {
      publish(call);
      return { status: "ok" };
    },
  }),
  route({
    method: "GET",
    path: "/tokens",
    operation: "tokens",
    summary: "Lists the tokens of all overlays.",
    scope: "superuser",
    answers: answer(200, "The tokens.", schemas.tokens),
    handle: ({ host, tokens, timestamp }) => ({
      tokens: host.overlays.names().map((name) => ({
        [name]: tokens.of(name),
      })),
      operation: "tokens",
      timestamp,
    }),
  }),
  route({
    method: "POST",
    path: "/reconfigure",
    operation: "reconfigure",
    summary: "Reads the settings file again and applies the changes.",
    scope: "superuser",
    answers: {
      200: {
        description: "The node was started without a settings file.",
        schema: schemas.reconfigured,
      },
      202: {
        description: "The settings are applied.",
        schema: schemas.reconfigured,
      },
    },
    refusals: {
      500: "The file is invalid or a change was refused. Nothing changed.",
    },
    async handle({ parts, timestamp }) {
      const shared = { operation: "reconfigure", timestamp };
      const result = await parts.services.rereadSettings?.();
      if (!result) return { status: "no_file", ...shared };
      if (result.ok) {
        return jsonResponse(202, { status: "reconfigured", ...shared });
      }
      const lines = result.problems.map(({ line, column, message }) =>
        `${line}:${column} ${message}`
      );
      throw settingsProblem(500, lines);
    },
  }),
];
