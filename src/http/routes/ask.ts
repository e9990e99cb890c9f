/**
 * Sends events to typed actors anywhere in the cluster.
 *
 * @module
 */
import * as v from "valibot";
import { ActorError, type ActorErrorCode } from "../../api/actor_error.ts";
import type { DurableAskOptions } from "../../api/durable.ts";
import { hostsEntry } from "../../protocol/keyed/entries.ts";
import {
  DIRECTORY_SCOPE,
  directoryTerm,
} from "../../protocol/messaging/directory.ts";
import { NEVER_SHED } from "../../protocol/messaging/outcome.ts";
import { idInHeader } from "../../protocol/messaging/request_ids.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import { Problem } from "../../protocol/problem_document.ts";
import { largeBodyBytesMax } from "../../protocol/request_body.ts";
import { actorProblem } from "../bodies/problem.ts";
import { jsonOfValue } from "../bodies/value_json.ts";
import type { RestHost } from "../host.ts";
import {
  answer,
  type Call,
  jsonResponse,
  type Route,
  route,
} from "../route.ts";
import { waitingJson } from "../bodies/waiting_json.ts";
import { tracing } from "../../protocol/tracing.ts";

const event = v.pipe(
  v.looseObject({ type: v.string() }),
  v.description('The event, such as `{"type": "get"}`.'),
);

/** Longest time limit, in ms: a request keeps its connection. */
const timeoutMsMax = 600_000;

const timeout = {
  name: "timeout_ms",
  description:
    `How long to wait, up to ${timeoutMsMax}. The default is 5000, and 10000 for an actor with a key. An overloaded actor refuses an ask that it can't answer in that time.`,
};

const byKey = {
  query: [{
    name: "key",
    description: "The key of a keyed or durable actor, whose type is the name.",
  }, timeout],
  headers: [{
    name: "Idempotency-Key",
    description:
      "The actor processes requests with the same value once, whether it is in quotes or not. Another event with that value gets 422.",
  }],
};

const refusals = {
  404: "The actor is not running, or doesn't exist.",
  409:
    "Several actors have that name, the actor ignores the event in its current state, or a durable actor has finished.",
  422:
    "The event or a parameter is invalid, the Idempotency-Key belongs to another event, or the actor replied with an error.",
  503:
    "With `retry-after`, the actor is busy and hasn't processed the event. Otherwise it is parked, ended before it replied, or its node is unreachable.",
  504: "The actor didn't reply in time.",
};

const stored: Route["answers"] = {
  200: {
    description:
      "The durable actor has processed the event, and its effect is stored.",
    schema: v.strictObject({ stored: v.literal(true) }),
  },
};

const shared = {
  method: "POST",
  scope: "superuser",
  bodyBytesMax: largeBodyBytesMax,
  body: v.unknown(),
  document: event,
} as const;

interface Recipients {
  readonly kind: "actor" | "group";
  /** Names the recipient in the documentation. */
  readonly title: string;
  readonly find: (
    host: RestHost,
    name: string,
    key: string | null,
  ) => Pick<ReturnType<RestHost["actor"]>, "ask" | "send">;
}

export const askRoutes: readonly Route[] = [
  ...routesTo({
    kind: "actor",
    title: "the actor with that name, wherever in the cluster it runs",
    find(host, name, key) {
      if (key !== null) return host.actor(name, key);
      const isListed = (kind: "hosts" | "name", entry = name): boolean =>
        host.erlang.groups(DIRECTORY_SCOPE).members(directoryTerm(kind, entry))
          .length > 0;
      const isDurable = isListed("hosts");
      const isType = isDurable || isListed("hosts", hostsEntry(name));
      if (!isType || isListed("name")) return host.actor(name);
      throw new Problem(
        422,
        `${name} is a type of ${
          isDurable ? "durable" : "keyed"
        } actors. Name one with ?key= or --key`,
      );
    },
  }),
  ...routesTo({
    kind: "group",
    title:
      "one member of a group, the one with the fewest unanswered requests from this node",
    find(host, name, key) {
      if (key === null) return host.group(name);
      throw new Problem(422, "A group has no key");
    },
  }),
  route({
    method: "GET",
    path: "/v1/actors/:name/waiting",
    operation: "actor_waiting",
    summary: "Says what a durable actor waits for.",
    scope: "read",
    query: byKey.query,
    answers: {
      200: {
        description:
          "The kind of reason, a sentence, and the fields of that kind.",
        schema: v.looseObject({ for: v.string(), text: v.string() }),
      },
    },
    refusals: {
      404: "No node hosts the type.",
      422: "The key is missing, or a parameter is invalid.",
      503: "The node is stopping or, with `retry-after`, busy.",
      504: "No node answered in time.",
    },
    async handle(call) {
      const key = call.query.get("key");
      if (key === null) throw new Problem(422, "Name the actor with ?key=");
      const waiting = await refusing(
        call,
        () =>
          call.host.actor(call.params["name"]!, key).waiting(optionsOf(call)),
      );
      return waitingJson(waiting);
    },
  }),
];

function routesTo({ kind, title, find }: Recipients): readonly Route[] {
  const recipientOf = ({ host, params, query }: Call) =>
    find(host, params["name"]!, query.get("key"));
  const isActor = kind === "actor";
  return [
    route({
      ...shared,
      ...(isActor ? byKey : { query: [timeout] }),
      path: `/v1/${kind}s/:name/ask`,
      operation: `ask_${kind}`,
      summary: `Sends an event to ${title}, and waits for the reply.`,
      answers: answer(
        200,
        "The reply, or the actor's new snapshot if that event has none.",
        v.unknown(),
      ),
      refusals,
      handle: (call) =>
        refusing(call, async () => {
          const asked = recipientOf(call).ask(eventOf(call), optionsOf(call));
          return jsonOfValue(await asked) ?? null;
        }),
    }),
    route({
      ...shared,
      ...(isActor && byKey),
      path: `/v1/${kind}s/:name/send`,
      operation: `send_to_${kind}`,
      summary:
        `Sends an event to ${title}. If there is none yet, the event waits up to 5 s for one.`,
      answers: {
        ...(isActor ? stored : {}),
        202: {
          description:
            "The event was sent. If `ready` is false, the actor is behind or not running yet; wait before you send more.",
          schema: v.strictObject({ ready: v.boolean() }),
        },
      },
      refusals: isActor ? refusals : { 422: "The event is invalid." },
      async handle(call) {
        const hasId = isActor && call.request.headers.has("idempotency-key");
        if (call.query.has("key") || hasId) {
          const isInMemory = await refusing(call, async () => {
            const recipient = recipientOf(call);
            // It is an ask only to learn the outcome, and a send is never refused for lack of time.
            const options = { ...optionsOf(call), [NEVER_SHED]: true };
            await recipient.ask(eventOf(call), options);
            return !("isInMemory" in recipient) || recipient.isInMemory;
          });
          return isInMemory
            ? jsonResponse(202, { ready: true })
            : { stored: true };
        }
        const ready = await refusing(
          call,
          () => recipientOf(call).send(eventOf(call)),
        );
        return jsonResponse(202, { ready });
      },
    }),
  ];
}

function eventOf({ body }: Call): v.InferOutput<typeof event> {
  if (v.is(event, body)) return body;
  throw new Problem(
    422,
    'An event is an object with a type, such as {"type": "get"}',
  );
}

function optionsOf(
  { request: { headers, signal }, query }: Call,
): DurableAskOptions {
  const key = headers.get("idempotency-key");
  const ids = key === null ? undefined : idInHeader(key);
  if (ids?.id === "") throw new Problem(422, "The Idempotency-Key is empty");
  const limit = query.get(timeout.name);
  if (
    limit !== null &&
    !(/^[1-9]\d*$/.test(limit) && Number(limit) <= timeoutMsMax)
  ) {
    throw new Problem(
      422,
      `The timeout must be a whole number from 1 to ${timeoutMsMax} ms`,
    );
  }
  return {
    signal,
    ...ids,
    ...(limit !== null && { timeoutMs: Number(limit) }),
  };
}

async function refusing<Value>(
  { query, request: { headers } }: Call,
  work: () => Value | Promise<Value>,
): Promise<Value> {
  try {
    const { tracer } = tracing;
    // The HTTP server has a span only if the program has instrumented it.
    if (!tracer || tracer.current()) return await work();
    return await tracer.within(
      `${headers.get("traceparent")} ${headers.get("tracestate") ?? ""}`,
      work,
    );
  } catch (error) {
    if (error instanceof Problem) throw error;
    // Unlike a spawned actor, a durable one doesn't restart.
    if (
      query.has("key") && error instanceof ActorError && error.code === "exit"
    ) throw new Problem(409, error.message);
    if (!(error instanceof ActorError)) throw new Problem(422, reasonOf(error));
    throw actorProblem(statuses[error.code] ?? 503, error);
  }
}

const statuses: Partial<Record<ActorErrorCode, number>> = {
  noproc: 404,
  ambiguous: 409,
  unhandled: 409,
  processed: 409,
  reused: 422,
  unanswered: 500,
  timeout: 504,
};
