/**
 * The clients of the trial, which check each view and the outcome of each call.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { connect } from "rookery/client";
import type { Network } from "./network.ts";
import type { Program } from "./program.ts";
import type { Trial } from "./trial.ts";

export function pagesOf(
  { sim, clock, jitter, between, check, within }: Trial,
  { ran, revs, checkView }: Program,
  { cut, fetchOf, socketOf }: Network,
) {
  const calls: any[] = [], clients: { close(): void }[] = [];
  function open(user: string, { kBps = 2_000, ...more }: any = {}) {
    const page: any = {
      ...{
        user,
        bytes: 0,
        requests: 0,
        sockets: 0,
        logins: 0,
        idle: [],
        latencyMs: between(5, 60),
      },
      ...{
        up: { kBps, freeAtMs: 0 },
        down: { kBps, freeAtMs: 0 },
        token: () => `${page.user} Infinity`,
        ...more,
      },
    };
    const client: any = page.client = connect<any>("http://localhost/api", {
      clock,
      random: { next: () => jitter(2 ** 30) / 2 ** 30 },
      fetch: fetchOf(page),
      WebSocket: socketOf(page),
      ...(!page.hasCookie &&
        { headers: () => Promise.resolve({ authorization: page.token() }) }),
    } as any);
    clients.push(client);
    page.logIn = (
      next: string,
    ) => (page.user = next, page.logins++, client.reconnect());
    page.cut = (
      isSilent = false,
    ) => (page.idle = [], cut((line) => line.page === page, isSilent));
    page.watch = (key: string) => {
      const actor = client.actor("board", key),
        rev = () => actor.getSnapshot()?.rev ?? -1,
        errors: string[] = [];
      let before = -1;
      const { unsubscribe } = actor.subscribe({
        error: ({ code }: any) => errors.push(code),
        next(view: any) {
          if (!view) return;
          checkView(key, view);
          check(view.user === page.user, 0, "a page got another user's view");
          check(
            view.rev >= before || page.mayGoBack,
            0,
            "a page went back to an older view",
          );
          before = view.rev;
        },
      });
      const lag = () => rev() < 0 ? Infinity : (revs.get(key) ?? 0) - rev();
      return {
        actor,
        unsubscribe,
        errors,
        lag,
        isCurrent: () => lag() <= 0 && !actor.error,
      };
    };
    page.call = (
      how: "ask" | "send",
      key: string | undefined,
      fields: any = {},
      store?: any,
    ) => {
      const n = calls.length,
        { user, logins } = page,
        name = `${user}:${n}`,
        event = { type: key ? "edit" : "work", name, ...fields };
      const actor = key ? client.actor("board", key) : client.actor("clerk"),
        call: any = { name, key, page, user, event };
      (store ?? actor)[how](event, { timeoutMs: 300_000 }).then(
        (value: any) => {
          call.value = value;
          if (logins !== page.logins) {
            return check(!value, 0, "an answer reached the next user");
          }
          if (
            how === "send" || !["edit", "finish"].includes(event.type) ||
            page.mayGoBack
          ) return;
          const has = (view: any) => Number(view?.last?.split(":")[1]) >= n;
          check(
            has(value) && typeof value.can === "function",
            0,
            "ask resolved without a snapshot that has its event",
          );
          if (value) checkView(key!, value);
          if (fields.isShown) {
            check(
              has(actor.getSnapshot()),
              0,
              "getSnapshot() lacks the event of an ask that has resolved",
            );
          }
        },
        (error: any) => call.error = error,
      ).then(() => call.isOver = true);
      return calls.push(call), call;
    };
    return page;
  }
  /** Checks all calls so far. Under `rule`, none may fail. */
  async function checkCalls(node: any, rule?: number) {
    await within(
      rule ?? 0,
      "all calls have ended",
      60_000,
      () => calls.every(({ isOver }) => isOver),
    );
    const states = new Map<unknown, string[]>([[undefined, ran]]),
      places = new Map<string, number>();
    for (const { name, key, page, user, event, isOver, error } of calls) {
      if (!["edit", "work"].includes(event.type)) continue;
      if (!states.has(key)) {
        states.set(
          key,
          (await sim.settle<any>(node.actor("board", key).snapshot())).context
            .counted,
        );
      }
      const counted = states.get(key)!,
        at = counted.indexOf(name),
        lane = `${user} ${key}`;
      if (event.needs === "nobody") {
        check(at < 0 && (!isOver || error), 0, "a forbidden event got through");
      } else if (rule) {
        check(
          !error,
          rule,
          `a call to ${key ?? "an actor with a name"} failed as ${error?.code}`,
        );
      }
      check(at === counted.lastIndexOf(name), 0, "an event counted twice");
      check(
        !isOver || error || at >= 0 || page.mayGoBack,
        0,
        "a confirmed event is missing",
      );
      check(
        !error || error.isUncertain || at < 0,
        0,
        "an event counted, although its failure was called certain",
      );
      if (at < 0 || !key || error) continue;
      check(
        at > (places.get(lane) ?? -1),
        0,
        "an event overtook an earlier one",
      );
      places.set(lane, at);
    }
  }
  return { clients, open, checkCalls };
}
