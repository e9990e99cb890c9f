/**
 * Checks the origin, the user and the body of a request, and passes it on.
 *
 * @module
 */
import { problemDocument, problemType } from "../protocol/problem_document.ts";
import { idOf, type Service } from "./access.ts";
import { type Arrival, bodyOf } from "./body.ts";
import { Call } from "./call.ts";
import { jsonText } from "./json.ts";
import type { Caller } from "./options.ts";
import { Refusal, refusalOf, returned } from "./refusal.ts";
import { actorIn, RefusedOrigin } from "./report.ts";
import type { Streams } from "./streams.ts";
import type { Answer } from "./transports.ts";
import type { ServeOptions } from "./types.ts";

const operations = [
  "create",
  "ask",
  "send",
  "snapshot",
  "log",
  "stream",
  "limits",
] as const;

type Operation = typeof operations[number];

const always = {
  // Compression would delay the events of a stream.
  "cache-control": "no-store, no-transform",
  "x-content-type-options": "nosniff",
  vary: "origin",
};

export class Handler {
  readonly #service: Service;
  readonly #streams: Streams;
  readonly #options: ServeOptions<Caller>;

  constructor(
    service: Service,
    streams: Streams,
    options: ServeOptions<Caller>,
  ) {
    this.#service = service;
    this.#streams = streams;
    this.#options = options;
  }

  async respond(arrival: Arrival): Promise<Answer> {
    const { request } = arrival;
    const path = new URL(request.url).pathname.replace(/\/$/, "");
    const operation = operations.find((name) => path.endsWith(`/${name}`));
    const origin = request.headers.get("origin") ?? "";
    const cors = this.#options.origins?.includes(origin) &&
      {
        "access-control-allow-origin": origin,
        "access-control-allow-credentials": "true",
      };
    let answer: Answer, given: unknown;
    try {
      if (!cors && !isSameOrigin(request)) throw otherOrigin(request);
      if (request.method === "OPTIONS") answer = preflight(request);
      else {
        checkHead(request, operation);
        given = await bodyOf(arrival, this.#service);
        answer = await this.#answer(arrival, operation, given);
      }
    } catch (error) {
      const { status, failure: { code, detail } } = refusalOf(
        error,
        (hidden) =>
          this.#service.report(hidden, { operation, actor: actorIn(given) }),
      );
      const body = JSON.stringify({ ...problemDocument(status, detail), code });
      answer = {
        status,
        headers: { "content-type": problemType, allow: "POST" },
        body,
      };
    }
    return { ...answer, headers: { ...always, ...cors, ...answer.headers } };
  }

  async #answer(
    { request, context }: Arrival,
    operation: Operation,
    body: unknown,
  ): Promise<Answer> {
    if (operation === "limits") {
      return json({ bodyBytes: this.#service.limits.bodyBytes });
    }
    const identify = (): Promise<Caller> => this.#identify(request, context);
    const session = { request, caller: await identify(), identify };
    if (operation === "stream") {
      // Stops nginx from buffering the stream.
      const headers = {
        "content-type": "text/event-stream",
        "x-accel-buffering": "no",
      };
      return { status: 200, headers, body: this.#streams.open(session, body) };
    }
    return json(await new Call(this.#service, session, body)[operation]());
  }

  async #identify(request: Request, context: unknown): Promise<Caller> {
    if (!this.#options.identify) return undefined;
    const caller = await returned(
      this.#service,
      "identify",
      this.#options.identify(request, context),
    );
    if (!caller) throw new Refusal("unauthenticated");
    if (["string", "number"].includes(typeof idOf(caller))) return caller;
    throw new TypeError(
      "identify must return a string, an object with an id, or undefined",
    );
  }
}

function checkHead(
  { method, headers }: Request,
  operation: Operation | undefined,
): asserts operation {
  if (!operation) {
    throw new Refusal(
      "invalid",
      `The path must end with one of: ${operations.join(", ")}`,
      404,
    );
  }
  if (method !== "POST") throw new Refusal("invalid", "Use POST", 405);
  // Forms can't send this type, and scripts of other origins must ask first.
  if (!/^application\/json\s*(;|$)/i.test(headers.get("content-type") ?? "")) {
    throw new Refusal(
      "invalid",
      "The content type must be application/json",
      415,
    );
  }
}

/** Browsers hide this refusal from the page, so only the server's log can explain it. */
function otherOrigin({ headers, url }: Request): Refusal {
  const origin = JSON.stringify(
    headers.get("origin")?.slice(0, 200) ?? "unknown",
  );
  return new Refusal(
    "forbidden",
    "Pages of other origins can't call this server. To allow one, add it to the option origins",
  ).hiding(
    new RefusedOrigin(
      `Refused a page of the origin ${origin}, which called ${
        new URL(url).host
      }. ` +
        "If the page is yours, add it to the option origins, or let your proxy pass on the Host header",
    ),
  );
}

/** Programs other than browsers send neither header. Without TLS, browsers send only `origin`. */
function isSameOrigin({ headers, url }: Request): boolean {
  const site = headers.get("sec-fetch-site"), origin = headers.get("origin");
  if (site !== null) return site === "same-origin" || site === "none";
  return origin === null ||
    (URL.canParse(origin) &&
      new URL(origin).host === (headers.get("host") ?? new URL(url).host));
}

function json(result: object): Answer {
  const headers = { "content-type": "application/json" };
  return { status: 200, headers, body: jsonText(result) };
}

function preflight({ headers }: Request): Answer {
  return {
    status: 204,
    headers: {
      "access-control-allow-methods": "POST",
      "access-control-allow-headers":
        headers.get("access-control-request-headers") ?? "",
      "access-control-max-age": "600",
    },
    body: null,
  };
}
