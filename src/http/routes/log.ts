/**
 * Reads and changes log levels at run time.
 *
 * @module
 */
import { Problem } from "../../protocol/problem_document.ts";
import { logLevelsSchema } from "../../protocol/settings/logging.ts";
import type { LogControl, RestParts } from "../host.ts";
import { answer, type Route, route } from "../route.ts";
import * as schemas from "../bodies/schemas.ts";

const noLog = { 404: "The program around this node has no log." };

export const logRoutes: readonly Route[] = [
  route({
    method: "GET",
    path: "/v1/log/levels",
    operation: "log_levels",
    summary: "Returns the log level of each actor.",
    scope: "superuser",
    answers: answer(200, "The log levels.", schemas.logLevels),
    refusals: noLog,
    handle: ({ parts }) => controlOf(parts).levels(),
  }),
  route({
    method: "PUT",
    path: "/v1/log/levels",
    operation: "set_log_levels",
    summary:
      "Replaces all log levels, and turns the log on if it was off. The change lasts until the node stops, or its settings file is read again with other log settings.",
    scope: "superuser",
    body: logLevelsSchema,
    answers: answer(200, "The log levels.", schemas.logLevels),
    refusals: {
      ...noLog,
      409: "A level is unknown, or there are too many.",
    },
    handle({ parts, body }) {
      const control = controlOf(parts);
      control.setLevels(body);
      return control.levels();
    },
  }),
];

function controlOf({ services }: RestParts): LogControl {
  if (services.log) return services.log;
  throw new Problem(404, "The program around this node has no log");
}
