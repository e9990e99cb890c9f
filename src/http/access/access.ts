/**
 * Authentication and authorization: checks credentials, delays the answer to wrong ones, and refuses what a user may not do.
 *
 * @module
 */
import type { Endpoint } from "../../ports/world.ts";
import { Problem } from "../../protocol/problem_document.ts";
import {
  type Credentials,
  credentialsOf,
  isToken,
  type Principal,
  principalOf,
} from "./credentials.ts";
import type { RestParts } from "../host.ts";
import { freeFailures, Logins } from "./logins.ts";
import type { Route, TaggedRoute } from "../route.ts";
import type { OverlayTokens } from "./tokens.ts";

export class Access {
  readonly #parts: RestParts;
  readonly #tokens: OverlayTokens;
  readonly #logins: Logins;

  constructor(parts: RestParts, tokens: OverlayTokens) {
    this.#parts = parts;
    this.#tokens = tokens;
    this.#logins = new Logins(parts.clock);
  }

  /**
   * Authenticates the sender of a request and checks that they may call the route, for the `overlay` in its path if any.
   *
   * @throws {Problem} 401, 403, 412 or 429.
   */
  async check(
    { scope, tag }: Pick<TaggedRoute, "scope" | "tag">,
    overlay: string | undefined,
    { headers }: Request,
    peer: Endpoint,
  ): Promise<Principal | undefined> {
    if (scope === "public") return undefined;
    const given = credentialsOf(headers);
    const principal = given === "none"
      ? undefined
      : await this.identify(given, peer);
    if (principal && isAllowed(principal, scope, overlay)) return principal;
    this.#requireUser(scope);
    if (principal && tag !== "gossiperl") {
      const title = titles[principal.kind] ?? principal.kind;
      throw new Problem(403, `A ${title} is not allowed to do this`);
    }
    throw unauthorized("Log in as a user who is allowed to do this");
  }

  /**
   * Finds the user or token that these credentials belong to. `known` can accept credentials that belong to no configured
   * user. Correct credentials are accepted at once, whatever failed before from the same address.
   *
   * @throws {Problem} 401 if they are wrong. After several failures it throws after a delay, or 429 at once.
   */
  async identify(
    given: Credentials | "malformed",
    { address }: Endpoint,
    known: (given: Credentials) => Principal | undefined = () => undefined,
  ): Promise<Principal> {
    const { settings, localToken } = this.#parts;
    const principal = given === "malformed"
      ? undefined
      : localToken.matches(given)
      ? { kind: "superuser" } as const
      : principalOf(given, settings, this.#tokens) ?? known(given);
    if (principal) return principal;
    const { failures, delayMs } = this.#logins.failed(address);
    if (failures === freeFailures) {
      this.#parts.publish({ type: "logins_refused", address, failures });
    }
    if (delayMs > 0 && !await this.#logins.delay(delayMs)) {
      const seconds = Math.ceil(delayMs / 1_000);
      throw new Problem(
        429,
        `Wrong user name, password or token, and too many failed logins. Try again in ${seconds} s`,
        { headers: { "retry-after": String(seconds) } },
      );
    }
    const { inspector_token: token } = settings;
    if (token && given !== "malformed" && isToken(given, token)) {
      throw unauthorized(
        "This is the inspector's token, which only logs in a browser. Use the read token or a user instead. " +
          "If the node has neither, set http.read_token",
      );
    }
    throw unauthorized("Wrong user name, password or token");
  }

  /** Sends the delayed responses now. */
  end(): void {
    this.#logins.end();
  }

  /** Throws 412, as gossiperl does, if no configured user could call the route. */
  #requireUser(scope: Route["scope"]): void {
    const { superuser, rest_user, read_token, metrics_token } =
      this.#parts.settings;
    const hasReader = superuser || rest_user || read_token;
    const isMissing = scope === "superuser" && !superuser ||
      scope === "rest_user" && !rest_user ||
      scope === "read" && !hasReader ||
      scope === "metrics" && !hasReader && !metrics_token;
    if (isMissing) {
      const who = scope === "read"
        ? "user and no read token"
        : scope === "metrics"
        ? "metrics_token"
        : scope;
      throw new Problem(
        412,
        `This node has no ${who}: add one to the http settings`,
      );
    }
  }
}

function isAllowed(
  principal: Principal,
  scope: Route["scope"],
  overlay: string | undefined,
): boolean {
  const { kind } = principal;
  if (kind === "superuser") return true;
  const isOwner = kind === "overlay" && principal.overlay === overlay;
  const mayRead = kind === "rest_user" || kind === "reader";
  switch (scope) {
    case "read":
      return mayRead;
    case "metrics":
      return mayRead || kind === "scraper";
    case "overlay_read":
      return mayRead || isOwner;
    case "overlay":
      return isOwner;
    case "rest_user":
      return kind === "rest_user";
    default:
      return false;
  }
}

const titles: Partial<Record<Principal["kind"], string>> = {
  overlay: "overlay's token",
  reader: "read token",
  scraper: "metrics token",
};

function unauthorized(detail: string): Problem {
  return new Problem(401, detail, {
    headers: { "www-authenticate": 'Basic realm="rookery", charset="UTF-8"' },
  });
}
