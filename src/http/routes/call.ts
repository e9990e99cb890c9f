/**
 * Calls an Erlang-style actor on this node or another one.
 *
 * @module
 */
import { Problem } from "../../protocol/problem_document.ts";
import * as v from "valibot";
import { ActorError, type ActorErrorCode } from "../../api/erlang.ts";
import { largeBodyBytesMax } from "../../protocol/request_body.ts";
import { type Encodable, format, type Term } from "../../wire/etf/mod.ts";
import { answer, type Call, type Route, route } from "../route.ts";
import { actorProblem } from "../bodies/problem.ts";
import * as schemas from "../bodies/schemas.ts";
import { jsonOfTerm } from "../bodies/term_json.ts";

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
