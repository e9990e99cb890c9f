/**
 * Refuses the pages of other origins, which would act with their users' cookies.
 *
 * @module
 */
import { Refusal } from "./refusal.ts";
import { RefusedOrigin } from "./report.ts";

export function isAllowed(
  request: Request,
  origins: readonly string[] | undefined,
): boolean {
  return origins?.includes(request.headers.get("origin") ?? "") ||
    isSameOrigin(request);
}

/** Browsers hide this refusal from the page, so only the server's log can explain it. */
export function otherOrigin({ headers, url }: Request): Refusal {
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
