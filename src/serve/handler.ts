/**
 * Checks the origin, the user and the body of a request, and passes it on.
 *
 * @module
 */
import { readJson } from "../http/bodies/body.ts";
import { problemDocument, problemType } from "../protocol/problem_document.ts";
import { idOf, type Service } from "./access.ts";
import { Call } from "./call.ts";
import { checkPlain, jsonText } from "./json.ts";
import type { Caller } from "./options.ts";
import { Refusal, refusalOf } from "./refusal.ts";
import type { Streams } from "./streams.ts";
import type { Answer } from "./transports.ts";
import type { ServeOptions } from "./types.ts";

const operations = ["create", "ask", "send", "snapshot", "stream"] as const;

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

  async respond(request: Request, context: unknown): Promise<Answer> {
    const origin = request.headers.get("origin") ?? "";
    const cors = this.#options.origins?.includes(origin) &&
      {
        "access-control-allow-origin": origin,
        "access-control-allow-credentials": "true",
      };
    let answer: Answer;
    try {
      if (!cors && !isSameOrigin(request)) {
        throw new Refusal(
          "forbidden",
          "Pages of other origins can't call this server. To allow one, add it to the option origins",
        );
      }
      answer = request.method === "OPTIONS"
        ? preflight(request)
        : await this.#answer(request, context);
    } catch (error) {
      const { status, failure: { code, detail } } = refusalOf(
        error,
        this.#service.report,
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

  async #answer(request: Request, context: unknown): Promise<Answer> {
    const { pathname } = new URL(request.url);
    const operation = operations.find((name) =>
      pathname.replace(/\/$/, "").endsWith(`/${name}`)
    );
    if (!operation) {
      throw new Refusal(
        "invalid",
        `The path must end with one of: ${operations.join(", ")}`,
        404,
      );
    }
    if (request.method !== "POST") {
      throw new Refusal("invalid", "Use POST", 405);
    }
    // Forms can't send this type, and scripts of other origins must ask first.
    if (
      !/^application\/json\s*(;|$)/i.test(
        request.headers.get("content-type") ?? "",
      )
    ) {
      throw new Refusal(
        "invalid",
        "The content type must be application/json",
        415,
      );
    }
    const body = await readJson(request, this.#service.limits.bodyBytes);
    checkPlain(body);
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
    const result = await new Call(this.#service, session, body)[operation]();
    return {
      status: 200,
      headers: { "content-type": "application/json" },
      body: jsonText(result),
    };
  }

  async #identify(request: Request, context: unknown): Promise<Caller> {
    if (!this.#options.identify) return undefined;
    const caller = await this.#options.identify(request, context);
    if (!caller) throw new Refusal("unauthenticated");
    if (["string", "number"].includes(typeof idOf(caller))) return caller;
    throw new TypeError(
      "identify must return a string, an object with an id, or undefined",
    );
  }
}

/** Programs other than browsers send neither header. Without TLS, browsers send only `origin`. */
function isSameOrigin({ headers, url }: Request): boolean {
  const site = headers.get("sec-fetch-site"), origin = headers.get("origin");
  if (site !== null) return site === "same-origin" || site === "none";
  return origin === null ||
    (URL.canParse(origin) &&
      new URL(origin).host === (headers.get("host") ?? new URL(url).host));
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
