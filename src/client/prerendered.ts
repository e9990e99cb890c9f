/**
 * Lets a component start from the snapshot that its server has rendered.
 *
 * Each component hydrates in its own time, and must then see what the server saw, however far the actor has moved on. So
 * the snapshot belongs to a store of that component, and not to the actor, which a server also shares between its users.
 *
 * @module
 */
import type { RemoteActor } from "./actor.ts";
import { observerOf } from "./connection.ts";
import { mayPass } from "./error.ts";
import type { Edits } from "./optimistic.ts";
import { notify } from "./platform.ts";
import { type Snapshot, withFields } from "./snapshot.ts";
import type { Observable, Rendered } from "./types.ts";
import { subscriptionOf } from "../protocol/general/disposable.ts";

/**
 * Returns a store for server-side rendering. The store shows `snapshot` until its component has hydrated, and then shows
 * the live snapshots of `source`. Pass a client's actor or the result of `optimistic` as `source`. Create one store for
 * each component, in React with `useMemo`.
 *
 * - After hydration, any snapshot that the client has received replaces the `snapshot` argument, even if the received
 *   snapshot is older.
 * - On a server, the store keeps `snapshot`, and makes no request.
 * - A runtime without `document` counts as a server, unless it is React Native. To get live snapshots in a test without
 *   `document`, pass `clock` to `connect`.
 * - If `snapshot` is undefined, the store always follows `source`.
 * - Every subscriber gets `undefined` when the user loses access, as after a logout.
 *
 * @example
 * ```ts ignore
 * import { connect, prerendered } from "rookery/client";
 *
 * // On the server, which passes the snapshot to its page:
 * const snapshot = await connect("http://localhost:3000/api").actor("door", "front").snapshot();
 *
 * // In the component:
 * const door = prerendered(connect("/api").actor("door", "front"), snapshot);
 * door.subscribe((view) => console.log(view));
 * ```
 *
 * @throws {TypeError} If `snapshot` is neither undefined nor the result of a client's `snapshot()`.
 */
export function prerendered<Value extends { readonly status: string }>(
  source: { getSnapshot(): Value | undefined },
  snapshot: Rendered<NoInfer<Value>> | undefined,
): Observable<Value | undefined, Disposable> {
  const followed = source as unknown as RemoteActor | Edits;
  const edits = "actor" in followed ? followed : undefined;
  const actor = edits?.actor ?? followed as RemoteActor;
  const data = snapshot as Snapshot | undefined;
  if (!actor.view || data && !Array.isArray(data.possibleEvents)) {
    throw new TypeError(
      "prerendered needs an actor of a client, and what its snapshot() has returned on the server",
    );
  }
  const first = data
    ? withFields(data, edits && { unconfirmed: 0 })
    : undefined;
  const { login } = actor;
  let isLive = false;
  const getSnapshot = (): Value | undefined =>
    (isLive ? followed.getSnapshot() : first) as Value | undefined;
  return {
    getSnapshot,
    subscribe(given): { unsubscribe(): void } & Disposable {
      const observer = observerOf(given);
      // A component that awaits stays subscribed, while the actor belongs to all of the server's requests.
      if (first && actor.platform.isServer) {
        if (typeof given === "function") notify(() => given(getSnapshot()));
        return subscriptionOf(() => {});
      }
      const inner: { unsubscribe(): void }[] = [];
      let hasEnded = false;
      let known: Value | undefined | null = null;
      const next = (): void => {
        isLive = true;
        if (known === getSnapshot()) return;
        known = getSnapshot();
        return observer.next?.(known);
      };
      const checkLogin = (): void => {
        if (login !== actor.login) notify(next);
      };
      const unsubscribe = (): void => {
        hasEnded = true;
        actor.platform.clock.clearTimeout(timer);
        for (const each of inner) each.unsubscribe();
      };
      // Vue and Svelte subscribe before they hydrate, and for a moment on the server too.
      const timer = actor.platform.clock.setTimeout(() => {
        // A component may mount again long after the page has loaded, with the same snapshot.
        if (actor.view.version) notify(next);
        else checkLogin();
        if (first && !isLive && !actor.isCurrent) edits?.start(first);
        inner.push(
          actor.watch({
            next: checkLogin,
            error: checkLogin,
            takesEmpty: true,
            hasStandIn: true,
          }),
          followed.subscribe({
            ...observer,
            next,
            error(error): void {
              if (!mayPass(error)) notify(next);
              return observer.error?.(error);
            },
          }),
        );
        if (hasEnded) unsubscribe();
      }, 0);
      if (typeof given === "function") notify(() => given(getSnapshot()));
      return subscriptionOf(unsubscribe);
    },
  };
}
