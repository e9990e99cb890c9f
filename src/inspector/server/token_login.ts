/**
 * Login with a single token, for the inspector of a program. The page posts the token of a link with `#token=`. A link
 * with `?token=` sets the session cookie itself, and redirects to the address without the token.
 *
 * @module
 */
import type { Random } from "../../ports/world.ts";
import { Problem } from "../../protocol/problem_document.ts";
import { readJson, tinyBodyBytesMax } from "../../protocol/request_body.ts";
import { placeholderProblem } from "../../protocol/settings/placeholders.ts";
import { SessionCookie } from "./session_cookie.ts";

/** Shortest token. Attempts are not limited, so it must be hard to guess. */
const tokenCharsMin = 16;

/** Most sessions. When exceeded, the oldest ends. */
const sessionsMax = 64;

/** 256 bits, too many to guess. */
const sessionBytes = 32;

const cookie = new SessionCookie("inspector");

export class TokenLogin {
  readonly #token: string;
  readonly #random: Random;
  readonly #sessions = new Set<string>();

  /** @throws {RangeError} If the token is a placeholder, or too short. */
  constructor(token: string, random: Random) {
    const placeholder = placeholderProblem(token);
    if (placeholder) throw new RangeError(`token: ${placeholder}`);
    if (token.length < tokenCharsMin) {
      throw new RangeError(
        `token: allowed: ${tokenCharsMin} characters or more`,
      );
    }
    this.#token = token;
    this.#random = random;
  }

  knows(request: Request): boolean {
    return cookie.idsOf(request).some((id) => this.#sessions.has(id));
  }

  /** Handles logins and logouts; undefined for other requests. */
  async answer(request: Request): Promise<Response | undefined> {
    const { pathname, searchParams } = new URL(request.url);
    if (request.method === "GET") {
      const token = searchParams.get("token");
      return token === null ? undefined : this.#enter(token, request);
    }
    if (request.method !== "POST") return undefined;
    if (pathname.endsWith("/inspector/login")) {
      return await this.#login(request).catch((error: Problem) =>
        error.toResponse()
      );
    }
    if (pathname.endsWith("/inspector/logout")) return this.#logout(request);
    return undefined;
  }

  #enter(token: string, request: Request): Response {
    if (!this.#isRight(token)) return wrong();
    const [, name] = /([^/]*)$/.exec(new URL(request.url).pathname)!;
    const headers = {
      location: `./${name}`,
      "set-cookie": this.#begin(request),
    };
    return new Response(null, { status: 303, headers });
  }

  async #login(request: Request): Promise<Response> {
    const { token } = Object(await readJson(request, tinyBodyBytesMax));
    if (typeof token !== "string" || !this.#isRight(token)) return wrong();
    const headers = { "set-cookie": this.#begin(request) };
    return new Response(null, { status: 204, headers });
  }

  #logout(request: Request): Response {
    const others = this.#otherIds(request);
    for (const id of cookie.idsOf(request)) this.#sessions.delete(id);
    const headers = { "set-cookie": cookie.header(others, request) };
    return new Response(null, { status: 204, headers });
  }

  #begin(request: Request): string {
    const id = this.#random.bytes(sessionBytes).toHex();
    this.#sessions.add(id);
    const [oldest] = this.#sessions;
    if (this.#sessions.size > sessionsMax) this.#sessions.delete(oldest!);
    return cookie.header([id, ...this.#otherIds(request)], request);
  }

  /** The request's sessions with other programs. */
  #otherIds(request: Request): readonly string[] {
    return cookie.idsOf(request).filter((id) => !this.#sessions.has(id));
  }

  /** Compares in constant time. */
  #isRight(given: string): boolean {
    let difference = given.length ^ this.#token.length;
    for (let at = 0; at < this.#token.length; at++) {
      difference |= given.charCodeAt(at) ^ this.#token.charCodeAt(at);
    }
    return difference === 0;
  }
}

function wrong(): Response {
  return new Problem(401, "Wrong token").toResponse();
}
