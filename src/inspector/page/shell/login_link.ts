/**
 * Logs in with the token of a link, `#token=…`. Browsers send no fragment to servers, so it reaches no log or trace.
 *
 * @module
 */
import { type Signal, signal } from "@preact/signals";
import { connect } from "../connection.ts";
import { logIn } from "../session.ts";

/** Why the latest link didn't log the user in. */
export const linkProblem: Signal<string | undefined> = signal(undefined);

/** Uses the token of the page's address, and of later ones. Removes it at once, and resolves after the login. */
export async function followLoginLinks(): Promise<void> {
  // A link that is pasted into the open page doesn't load it again.
  addEventListener("hashchange", async ({ newURL }) => {
    if (await logInBy(new URL(newURL))) await connect();
  });
  await logInBy(new URL(location.href));
}

async function logInBy({ hash, pathname, search }: URL): Promise<boolean> {
  const [, given, rest] = /^#(token=[^&#]*)[&#]?(.*)/.exec(hash) ?? [];
  if (given === undefined) return false;
  // A plus sign is part of a token in Base64, not a space.
  const token = new URLSearchParams(given.replaceAll("+", "%2B")).get("token")!;
  history.replaceState(null, "", pathname + search + (rest ? `#${rest}` : ""));
  if (isOpenedByOtherSite()) {
    linkProblem.value =
      "Another site opened this page. Open the link in a new tab, or enter its token";
    return false;
  }
  const answer = await logIn({ token });
  linkProblem.value = answer instanceof Response ? undefined : answer.reason;
  return answer instanceof Response;
}

/** Other sites could switch the user, or use up the login attempts. Only the server learns who opened the page. */
function isOpenedByOtherSite(): boolean {
  const [page] = performance.getEntriesByType(
    "navigation",
  ) as PerformanceNavigationTiming[];
  return page?.serverTiming?.some(({ name }) => name === "other-site") ?? false;
}
