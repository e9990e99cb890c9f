/**
 * Login to the inspector: with a user name and password, the read token, or the link that the node prints when it starts.
 *
 * Browsers send a session cookie. Other programs can send credentials with each request, as to any route.
 * @module
 */
import * as v from "valibot";
import { SessionCookie } from "../../inspector/server/session_cookie.ts";
import type { Endpoint } from "../../ports/world.ts";
import { Problem } from "../../protocol/problem_document.ts";
import { readValid } from "../../protocol/request_body.ts";
import type { Access } from "./access.ts";
import {
  basisOf,
  type Credentials,
  isToken,
  type Principal,
} from "./credentials.ts";
import { checkOwnPage } from "./guard.ts";
import type { RestParts } from "../host.ts";
import { sessionMsMax, Sessions } from "./sessions.ts";

/** Longest name, password or token; settings allow no longer ones. */
const charsMax = 1_024;

const cookie = new SessionCookie("rookery", sessionMsMax / 1_000);

const shown = v.pipe(v.string(), v.maxLength(charsMax));

const loginSchema = v.union([
  v.strictObject({ name: shown, password: shown }),
  v.strictObject({ token: shown }),
]);

/** An authenticated viewer of the inspector. */
export interface Visitor {
  readonly principal: Principal;
  readonly name: string;
  /** Whether the session, or the credentials in the settings, are still valid. */
  readonly isValid: () => boolean;
  /** Aborted when the session ends. Undefined without a session. */
  readonly ended?: AbortSignal;
}

export class InspectorLogin {
  readonly #sessions: Sessions;
  readonly #parts: RestParts;
  readonly #access: Access;

  constructor(parts: RestParts, access: Access) {
    this.#parts = parts;
    this.#access = access;
    this.#sessions = new Sessions(parts);
  }

  /**
   * Authenticates a request.
   *
   * @throws {Problem} 401, 403 or 429.
   */
  async authenticate(request: Request, peer: Endpoint): Promise<Visitor> {
    for (const id of cookie.idsOf(request)) {
      const session = this.#sessions.of(id);
      if (!session) continue;
      const { principal, name, ending } = session;
      const isValid = () => this.#sessions.isValid(session);
      return { principal, name, isValid, ended: ending.signal };
    }
    const { headers } = request;
    if (!headers.has("authorization") && !headers.has("x-session-token")) {
      throw refused("Not logged in");
    }
    const route = { scope: "read", tag: "v1" } as const;
    const principal = await withoutPrompt(() =>
      this.#access.check(route, undefined, request, peer)
    );
    if (!principal) throw refused("Not logged in");
    const basis = this.#basisOf(principal);
    const isValid = () => basis === this.#basisOf(principal);
    return { principal, name: this.#nameOf(principal), isValid };
  }

  /**
   * `POST login`.
   *
   * @throws {Problem} 400, 401, 403 or 429.
   */
  async login(request: Request, peer: Endpoint): Promise<Response> {
    const invalid = "Expected {name, password} or {token}";
    const output = await readValid(request, loginSchema, invalid);
    const credentials = "token" in output
      ? output
      : { user: output.name, password: output.password };
    const kept = await this.#begin(credentials, request, peer);
    const headers = { "set-cookie": kept };
    return new Response(null, { status: 204, headers });
  }

  /** `POST logout`. */
  logout(request: Request): Response {
    const others = this.#otherIds(request);
    for (const id of cookie.idsOf(request)) this.#sessions.end(id);
    const headers = { "set-cookie": cookie.header(others, request) };
    return new Response(null, { status: 204, headers });
  }

  /**
   * `GET /?token=…`: logs in and redirects to the address without the token, which keeps it out of the browser's history.
   * If the token is wrong, the page shows its login form.
   *
   * Links on other sites can't log anyone in. They could switch a person to another user, or cause failed logins.
   */
  async enter(
    token: string,
    request: Request,
    peer: Endpoint,
  ): Promise<Response> {
    const headers = new Headers({ location: "./" });
    try {
      checkOwnPage(request);
      const given = { token: token.slice(0, charsMax + 1) };
      headers.set("set-cookie", await this.#begin(given, request, peer));
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
    }
    return new Response(null, { status: 303, headers });
  }

  /** Starts a session and returns the value of its `Set-Cookie` header. */
  async #begin(
    given: Credentials,
    request: Request,
    peer: Endpoint,
  ): Promise<string> {
    const { inspector_token } = this.#parts.settings;
    const superuser = { kind: "superuser" } as const;
    const principal = await withoutPrompt(() =>
      this.#access.identify(
        given,
        peer,
        (given) =>
          inspector_token && isToken(given, inspector_token)
            ? superuser
            : undefined,
      )
    );
    if (principal.kind === "overlay" || principal.kind === "scraper") {
      const token = principal.kind === "overlay"
        ? "An overlay's"
        : "The metrics";
      throw new Problem(403, `${token} token gives no access to the inspector`);
    }
    const id = this.#sessions.begin(principal, this.#nameOf(principal));
    return cookie.header([id, ...this.#otherIds(request)], request);
  }

  /** The request's sessions with other programs. */
  #otherIds(request: Request): readonly string[] {
    return cookie.idsOf(request).filter((id) => !this.#sessions.of(id));
  }

  #basisOf(principal: Principal): string {
    return basisOf(principal, this.#parts.settings);
  }

  #nameOf({ kind }: Principal): string {
    if (kind !== "superuser" && kind !== "rest_user") return "reader";
    return this.#parts.settings[kind]?.username ?? kind;
  }
}

/** Replaces the challenge for Basic authentication, which makes browsers open a login window over our form. */
async function withoutPrompt<Value>(
  work: () => Promise<Value>,
): Promise<Value> {
  try {
    return await work();
  } catch (error) {
    const isAsking = error instanceof Problem && error.status === 401;
    throw isAsking ? refused(error.message) : error;
  }
}

/** A 401 needs a challenge (RFC 9110, section 15.5.2). Browsers ignore this one. */
function refused(detail: string): Problem {
  return new Problem(401, detail, {
    headers: { "www-authenticate": "Rookery" },
  });
}
