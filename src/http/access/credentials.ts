/**
 * Reads the credentials of a request and finds out whom they belong to. All comparisons take constant time.
 *
 * @module
 */
import { timingSafeEqual } from "node:crypto";
import type { ResolvedHttp } from "../../protocol/settings/http.ts";
import { bytesOfBase64 } from "../../wire/built_ins.ts";
import type { Secret } from "../../wire/secret.ts";
import { hash, type OverlayTokens } from "./tokens.ts";

export type Credentials =
  | { readonly user: string; readonly password: string }
  | { readonly token: string };

export type Principal =
  | { readonly kind: "superuser" | "rest_user" | "reader" | "scraper" }
  | { readonly kind: "overlay"; readonly overlay: string };

/** Reads gossiperl's header, or else `Authorization`. Returns `malformed` for unsupported schemes and invalid values. */
export function credentialsOf(
  headers: Headers,
): Credentials | "none" | "malformed" {
  const token = headers.get("x-session-token");
  if (token !== null) return { token };
  const authorization = headers.get("authorization");
  if (authorization === null) return "none";
  const [, scheme = "", value = ""] = /^(\S+) +(\S+) *$/.exec(authorization) ??
    [];
  switch (scheme.toLowerCase()) {
    case "bearer":
      return { token: value };
    case "basic":
      return basicOf(value) ?? "malformed";
    default:
      return "malformed";
  }
}

function basicOf(base64: string): Credentials | undefined {
  try {
    const bytes = bytesOfBase64(base64);
    const text = new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    const colon = text.indexOf(":");
    if (colon < 0) return undefined;
    return { user: text.slice(0, colon), password: text.slice(colon + 1) };
  } catch {
    return undefined; // not base64, or not UTF-8
  }
}

/** Checks all users and tokens, right or wrong, so that the time reveals nothing. */
export function principalOf(
  given: Credentials,
  settings: Pick<
    ResolvedHttp,
    "superuser" | "rest_user" | "read_token" | "metrics_token"
  >,
  tokens: OverlayTokens,
): Principal | undefined {
  const found: Principal[] = [];
  const user = "user" in given ? given.user : undefined;
  const shown = "user" in given ? given.password : given.token;
  for (const kind of ["superuser", "rest_user"] as const) {
    const { username, password } = settings[kind] ?? {};
    const isNamed = same(user ?? "", username ?? "");
    const isRight = same(shown, password?.reveal() ?? "");
    if (user !== undefined && username !== undefined && isNamed && isRight) {
      found.push({ kind });
    }
  }
  const overlay = tokens.overlayOf(shown);
  if (overlay !== undefined && (user === undefined || user === overlay)) {
    found.push({ kind: "overlay", overlay });
  }
  for (const kind of ["reader", "scraper"] as const) {
    const token = settings[kind === "reader" ? "read_token" : "metrics_token"];
    const isRight = same(shown, token?.reveal() ?? "");
    if (user === undefined && token && isRight) found.push({ kind });
  }
  return found[0];
}

export function isToken(given: Credentials, token: Secret): boolean {
  return "token" in given && same(given.token, token.reveal());
}

/** A hash of the settings that let this user log in. It changes when they do. */
export function basisOf(
  { kind }: Principal,
  settings: Pick<
    ResolvedHttp,
    "superuser" | "rest_user" | "read_token" | "inspector_token"
  >,
): string {
  const isUser = kind === "superuser" || kind === "rest_user";
  const { username, password } = (isUser ? settings[kind] : null) ?? {};
  const token = kind === "superuser"
    ? settings.inspector_token
    : kind === "reader"
    ? settings.read_token
    : null;
  const all = [kind, username, password?.reveal(), token?.reveal()];
  return hash(JSON.stringify(all));
}

function same(one: string, other: string): boolean {
  const [a, b] = [one, other].map((it) => bytesOfBase64(hash(it)));
  return timingSafeEqual(a!, b!);
}
