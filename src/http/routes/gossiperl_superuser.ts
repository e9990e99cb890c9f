/**
 * The routes of gossiperl's REST API that only the superuser may call.
 *
 * @module
 */
import { settingsProblem } from "../bodies/problem.ts";
import { answer, jsonResponse, type Route, route } from "../route.ts";
import * as schemas from "../bodies/schemas.ts";

export const superuserRoutes: readonly Route[] = [
  route({
    method: "GET",
    path: "/tokens",
    operation: "tokens",
    summary: "Lists the tokens of all overlays.",
    scope: "superuser",
    answers: answer(200, "The tokens.", schemas.tokens),
    handle: ({ tokens, timestamp }) => ({
      tokens: tokens.all().map((entry) => Object.fromEntries([entry])),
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
