/**
 * The route that publishes an event in an overlay, and can wait for its delivery.
 *
 * @module
 */
import type { NodeEvent } from "../../api/events.ts";
import { waitUpTo } from "../../ports/wait_up_to.ts";
import { Problem } from "../../protocol/problem_document.ts";
import { largeBodyBytesMax } from "../../protocol/request_body.ts";
import { eventBody, eventDocument, publish } from "../bodies/digest.ts";
import * as schemas from "../bodies/schemas.ts";
import { answer, type Call, type Route, route } from "../route.ts";

/** Longest wait for slow subscribers, in ms. The CLI gives up on a request after 15 s. */
const waitMsMax = 10_000;

export const publishRoute: Route = route({
  method: "POST",
  path: "/v1/overlays/:overlay/digests",
  operation: "v1_publish",
  summary: "Publishes an event.",
  scope: "overlay",
  bodyBytesMax: largeBodyBytesMax,
  body: eventBody,
  document: eventDocument,
  query: [{
    name: "wait",
    description:
      "`true` waits up to 10 s for the subscribers, and adds `pending` and `dropped` to the response.",
  }],
  answers: answer(202, "The event was sent.", schemas.published),
  refusals: {
    409: "The event is invalid or too large.",
    503: "Too many events wait, or the overlay's socket is not open.",
  },
  async handle(call) {
    const wait = call.query.get("wait") ?? "false";
    if (wait === "false") return { id: publish(call) };
    if (wait !== "true") throw new Problem(409, "wait: allowed: true or false");
    return await deliver(call);
  },
});

async function deliver(call: Call<Record<string, unknown>>): Promise<object> {
  const { host, overlay, parts: { clock } } = call;
  const reports: Extract<NodeEvent, { digest: string }>[] = [];
  let id: string | undefined;
  // The first reports come before `publish` returns the id.
  const stopListening = host.events.listen((event) => {
    if ("digest" in event && (!id || event.id === id)) reports.push(event);
  });
  let silent: readonly string[] | undefined;
  try {
    id = publish(call);
    const flushed = host.overlays.flush(overlay);
    await waitUpTo(flushed.then((names) => silent = names), waitMsMax, clock);
  } finally {
    stopListening();
  }
  const own = reports.filter((report) => report.id === id);
  const pending = own.filter(({ type }) => type === "digest_forwarded")
    .flatMap(({ to }) => to)
    .filter((name) => silent?.includes(name) ?? true);
  const dropped = own.filter((report) => report.type === "digest_dropped")
    .map(({ reason, to }) => ({ reason, to }));
  return { id, pending: [...new Set(pending)], dropped };
}
