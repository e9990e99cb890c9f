/**
 * Calls an Erlang-style actor on this node or another one.
 *
 * @module
 */
import { Problem } from "../../protocol/problem_document.ts";
import * as v from "valibot";
import { ActorError, type ActorErrorCode } from "../../api/erlang.ts";
import { largeBodyBytesMax } from "../../protocol/request_body.ts";
import { atomName } from "../../wire/etf/atom.ts";
import {
  type Encodable,
  Float,
  format,
  ImproperList,
  type Term,
  text,
  toObject,
  Tuple,
} from "../../wire/etf/mod.ts";
import { answer, type Call, type Route, route } from "../route.ts";
import { actorProblem } from "../bodies/problem.ts";
import * as schemas from "../bodies/schemas.ts";

/** Deeper terms are formatted as text, because a reader's stack is limited. */
const depthMax = 128;

export const callRoute: Route = route({
  method: "POST",
  path: "/v1/actors/:name/call",
  operation: "call_actor",
  summary:
    "Calls an actor and waits up to 5 s for its reply. `name` means an actor on this node; for other nodes use `name@node`.",
  scope: "superuser",
  bodyBytesMax: largeBodyBytesMax,
  body: v.pipe(
    v.unknown(),
    v.description(
      "The request. Strings become binaries, objects become maps with binary keys.",
    ),
  ),
  answers: answer(200, "The actor replied.", schemas.actorReply),
  refusals: {
    404: "The actor doesn't exist.",
    409:
      "The actor's name is invalid, or the request can't be encoded as an Erlang term.",
    503:
      "With `retry-after`, too many messages wait, and the request was not sent. Otherwise the actor ended, didn't reply in time, or is unreachable.",
  },
  async handle(call) {
    const reply = await replyOf(call);
    return { reply: jsonOfTerm(reply), term: format(reply) };
  },
});

async function replyOf({ host, params, body }: Call): Promise<Term> {
  const name = params["name"]!;
  const target = name.includes("@") ? name : { name, node: host.name };
  try {
    return await host.erlang.actor(target).call(body as Encodable);
  } catch (error) {
    if (error instanceof ActorError) {
      throw actorProblem(statusOf(error.code), error);
    }
    // For example a lone surrogate, or lists nested too deeply.
    if (error instanceof TypeError || error instanceof RangeError) {
      throw new Problem(409, "The request can't be encoded as an Erlang term");
    }
    throw error;
  }
}

function statusOf(code: ActorErrorCode): number {
  if (code === "noproc") return 404;
  return code === "badname" || code === "ambiguous" ? 409 : 503;
}

/**
 * Atoms and binaries become strings, tuples become arrays, maps become objects. Terms without such a form, for example pids
 * and integers beyond 2^53, become text in Erlang's syntax, as `format` prints it.
 */
function jsonOfTerm(term: Term, depth = 0): unknown {
  if (typeof term === "number" || typeof term === "boolean") return term;
  if (term === null) return null;
  if (term instanceof Float) return term.value;
  const plain = atomName(term) ?? text(term);
  if (plain !== undefined) return plain;
  if (depth === depthMax || term instanceof ImproperList) return format(term);
  const deeper = (each: Term) => jsonOfTerm(each, depth + 1);
  if (term instanceof Tuple) return term.elements.map(deeper);
  if (Array.isArray(term)) return term.map(deeper);
  if (!(term instanceof Map)) return format(term);
  const object = toObject(term);
  if (!object) return format(term);
  const entries = Object.entries(object)
    .map(([key, value]) => [key, deeper(value)]);
  return Object.fromEntries(entries);
}
