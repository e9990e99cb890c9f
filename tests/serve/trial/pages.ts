/**
 * A page for each user, and the checks of what it sees and of what becomes of its calls.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { connect } from "rookery/client";
import { type Cluster, users, views } from "./cluster.ts";
import type { Network } from "./network.ts";
import type { Trial } from "./rules.ts";
import { isObject, shown, text } from "./values.ts";

interface Call {
  readonly user: string;
  readonly n: number;
  readonly event: any;
  /** An ask with a timeout of its own, which is short enough for a page to refuse it behind earlier events. */
  readonly isHurried: boolean;
  isOver: boolean;
  error?: any;
  /** The program has repeated it. */
  isAgain?: boolean;
}

const viewIn = ({ status: _status, possibleEvents: _events, ...view }: any) =>
  text(view);

export type Pages = ReturnType<typeof pagesOf>;

export function pagesOf(trial: Trial, cluster: Cluster, network: Network) {
  const { clock, chance, random, check, isDurable, hasDeaths } = trial;
  const calls: Call[] = [];

  function checkIdentity(before: any, after: any, path: string): void {
    if (!isObject(before) || !isObject(after) || before === after) return;
    check(
      text(before) !== text(after),
      `The unchanged part ${path} has lost its identity`,
    );
    if (path === ".cards") {
      for (const card of after) {
        checkIdentity(
          before.find((old: any) => text(old) === text(card)),
          card,
          "of a list",
        );
      }
    }
    if (Array.isArray(before) || Array.isArray(after)) return;
    for (const key of Object.keys(after)) {
      if (Object.hasOwn(before, key)) {
        checkIdentity(before[key], after[key], `${path}.${key}`);
      }
    }
  }

  function checkSnapshot(user: string, before: any, snapshot: any): void {
    const view = viewIn(snapshot);
    check(
      cluster.given.get(user)!.has(view),
      `${user} got what its view never gave: ${view.slice(0, 300)}`,
    );
    const isSameLife = before &&
      Math.floor(before.rev / 1e6) === Math.floor(snapshot.rev / 1e6);
    // After a death, an earlier copy may go on instead.
    check(
      !isSameLife || hasDeaths && !isDurable || snapshot.rev >= before.rev,
      `${user} went back to an older state`,
    );
    if (before) checkIdentity(before, snapshot, "");
  }

  const all = users.map((user) => {
    const triesSocket = chance(60), hasSocket = triesSocket && chance(85);
    const client = connect<any>("http://localhost/api", {
      clock,
      random: { next: () => random(2 ** 30) / 2 ** 30 },
      fetch: network.fetchOf(user),
      ...(triesSocket && { WebSocket: network.socketOf(user, hasSocket) }),
    } as any);
    const room = client.actor("room", "1") as any, seenAtMs: number[] = [];
    let before: any;
    function next(snapshot: any): void {
      seenAtMs.push(clock.nowMs());
      // React programs sort in place by mistake. That must not spoil other parts, or later ones.
      if (user === "careless") {
        return void (Array.isArray(snapshot.hand) && snapshot.hand.sort());
      }
      checkSnapshot(user, before, snapshot);
      before = snapshot;
    }
    const watch = () => room.subscribe({ next, error() {} });
    return { user, client, room, hasSocket, n: 0, seenAtMs, watch };
  });

  function call(
    page: typeof all[0],
    fields: object = {},
    options: object = {},
    isAsk = false,
  ): void {
    const event = {
        type: "edit",
        n: ++page.n,
        dice: 1 + random(1e9),
        ...fields,
      },
      { user, n } = page;
    const isHurried = isAsk && "timeoutMs" in options;
    const made: Call = { user, n, event, isHurried, isOver: false };
    const attempt = async (options: object) => {
      const answer = await page.room[isAsk ? "ask" : "send"](event, options);
      if (isAsk && event.type === "echo") {
        check(
          answer === `${user}:${n}`,
          `${user}:${n} got the reply ${answer}`,
        );
      }
    };
    calls.push(made);
    attempt(options).catch((error) => {
      // An actor in memory forgets the ids that a program has chosen when it dies, or after 1,024 others.
      if (
        !error.isUncertain || trial.isCalm || chance(50) ||
        "id" in options && !isDurable
      ) throw error;
      // The documented way to repeat a call. If that fails, the first attempt is still uncertain.
      made.isAgain = true;
      return attempt({ id: error.id }).catch(() => Promise.reject(error));
    }).catch((error) => made.error = error).finally(() => made.isOver = true);
  }

  function checkCalls(counted: readonly string[]): void {
    const last = new Map<string, number>();
    for (const { user, n, event, isOver, error, isAgain, isHurried } of calls) {
      const name = `${user}:${n}`, at = counted.indexOf(name);
      const what = `${name} (${text(event)}, ${
        error ? `${error.code}, ${error.message}` : "succeeded"
      })`;
      check(isOver, `${name} never ended`);
      check(at === counted.lastIndexOf(name), `${what} was processed twice`);
      check(error || at >= 0, `${what} was never processed`);
      check(
        !error || error.isUncertain || at < 0,
        `${what} was processed, but its failure was called certain`,
      );
      check(
        at < 0 || !event.forbidden,
        `${what} was processed against authorize`,
      );
      // Failures need a cause: a refusal, a death, or the end of the time.
      const isOdd = event.forbidden || event.fickle || event.type === "ignored";
      check(
        !error || isOdd || hasDeaths && !isDurable ||
          error.code === "timeout" || isHurried && error.code === "busy",
        `${what} failed without a cause`,
      );
      // A durable actor may still take an event whose call has given up.
      if (at < 0 || isAgain || isDurable && error) continue;
      check(at > (last.get(user) ?? -1), `${what} overtook an earlier event`);
      last.set(user, at);
    }
  }

  async function checkAll(): Promise<void> {
    const context = await cluster.latest();
    checkCalls(
      isDurable
        ? context.counted.split(" ")
        : cluster.record.ran.map(({ user, n }) => `${user}:${n}`),
    );
    for (const { user, room } of all) {
      const snapshot = room.getSnapshot(),
        view = views[user]!(context, user, (snapshot?.second ?? 0) * 1_000);
      if (user === "careless" && view.hand) view.hand = view.hand.toSorted();
      check(
        snapshot && viewIn(snapshot) === shown(view),
        `${user} didn't end with the latest state`,
      );
    }
    await trial.pass(0);
  }

  return {
    all,
    calls,
    call,
    checkAll,
    any: () => all[random(all.length)]!,
    /** An open client listens for `pagehide` on the global object, which would keep the whole simulation in memory. */
    [Symbol.dispose](): void {
      for (const { client } of all) client.close();
    },
  };
}
