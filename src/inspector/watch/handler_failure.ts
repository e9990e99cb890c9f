/**
 * Says why a function of `fromHandlers` has refused or failed.
 *
 * @module
 */
import { isHandlerRefusal, reasonOf } from "../../protocol/general/reason.ts";
import { isBug } from "../../xstate/triggers.ts";
import { briefOf } from "../recent/brief.ts";
import { libraryFolder, stackOf } from "./crashes.ts";
import { placeText, stackLine } from "./stack.ts";

/** `actions` are those of a step. Undefined unless a handler has failed in it. */
export function failureIn(
  actions: readonly { readonly type: string; readonly params?: unknown }[],
): string | undefined {
  const failed = actions.find(({ type }) => type === "rookery.failure");
  if (!failed) return undefined;
  const { error } = Object(failed.params), text = reasonOf(error);
  if (isHandlerRefusal(error)) {
    const { reason } = error;
    const isSaid = reason === undefined || typeof reason === "string";
    return isSaid ? text : `${text}: ${briefOf({ reason })}`;
  }
  if (!isBug(error)) return text;
  const library = libraryFolder();
  const own = stackOf(error).map((line) => stackLine(line, library))
    .find(({ isLibrary }) => !isLibrary);
  return own ? `${text} (${placeText(own)})` : text;
}
