/**
 * Pages that edit the room, and check each snapshot that they show.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { type ClientError, connect, optimistic } from "rookery/client";
import { networkOf } from "../trial/network.ts";
import type { Trial } from "../trial/rules.ts";
import { type Cluster, digestOf } from "./cluster.ts";

interface Edit {
  readonly event: { type: string; id: string; isForbidden: boolean };
  isOver?: boolean;
  error?: ClientError;
  hasLostThreeHosts?: boolean;
  wasMissing?: boolean;
}

export type Page = ReturnType<typeof pageOf>;
export type Visitor = ReturnType<typeof visitorOf>;

/** A client with a network of its own, which may be slow. */
export function visitorOf(trial: Trial, { servers }: Cluster, user: string) {
  const { clock, chance, random } = trial, slowMs = chance(25) ? 900 : 0;
  const sleep = (ms: number) => trial.sleep(ms + (trial.isCalm ? 0 : slowMs));
  const network = networkOf(
    Object.assign(Object.create(trial), { sleep }),
    servers,
  );
  const client: any = connect("http://localhost/api", {
    clock,
    random: { next: () => random(2 ** 30) / 2 ** 30 },
    fetch: (url, init) =>
      isAtProxy()
        ? sleep(40).then(() =>
          new Response("<html>", { status: chance(50) ? 200 : 404 })
        )
        : network.fetchOf(user)(url, init),
    WebSocket: network.socketOf(user, true) as any,
  });
  let tunnels = 0;
  /** In some outages, a proxy answers with pages of its own. */
  const isAtProxy = (): boolean =>
    trial.seed % 2 === 1 && tunnels > 0 && hasOpened &&
    client.connection.getSnapshot().status === "reconnecting";
  let hasOpened = false;
  client.connection.subscribe(({ status }: any) =>
    hasOpened ||= status === "connected"
  );
  /** Nothing passes for this time. */
  function tunnel(ms: number): void {
    tunnels++;
    network.offline.add(user);
    for (const cut of [...network.cuts]) cut(chance(70));
    clock.setTimeout(() => --tunnels === 0 && network.offline.clear(), ms);
  }
  return { user, network, client, actor: client.actor("room", "1"), tunnel };
}

export function pageOf(
  trial: Trial,
  cluster: Cluster,
  name: string,
  user: string,
) {
  const { check, random, chance } = trial, edits: Edit[] = [];
  const visitor = visitorOf(trial, cluster, user);
  // A prediction goes into a list of its own, so that it can be told from the server's view.
  const shown: any = optimistic(
    visitor.actor,
    (view: any, { id }: any): any => {
      // A careless prediction writes to its view, which must have no effect.
      Reflect.set(view.done, 0, id);
      return { guessed: [...view.guessed, id] };
    },
  );
  const waiting = (): number => edits.filter(({ isOver }) => !isOver).length;
  const page = {
    ...visitor,
    name,
    edits,
    edit,
    waiting,
    checkAtRest,
    latest: undefined as any,
    completions: 0,
  };

  function next(view: any): void {
    const own: string[] = [
      ...view.done.filter((id: string) => id[0] === name),
      ...view.guessed,
    ];
    const before = page.latest, has = new Set(own);
    page.latest = view;
    check(
      cluster.given.has(digestOf(view)),
      `2: ${name} shows a view that no server gave`,
    );
    check(has.size === own.length, `2: ${name} shows an edit twice`);
    check(
      own.every((id, at) => at === 0 || +id.slice(1) > +own[at - 1]!.slice(1)),
      `2: ${name} shows its edits out of order`,
    );
    const isOlder = view.done.length < before?.done.length ||
      view.ticks < before?.ticks;
    check(
      !isOlder || cluster.losses.length > 0,
      `2: ${name} went back to an older view`,
    );
    for (const edit of edits) {
      if (!has.has(edit.event.id)) edit.wasMissing = true;
      else if (edit.error?.isUncertain === false) {
        check(false, `3: ${edit.event.id} shows after its refusal`);
      }
    }
  }

  function edit(
    type = ["take", "take", "take", "ring"][random(10)] ?? "put",
    isForbidden = chance(5),
  ): string {
    const id = name + (edits.length + 1),
      made: Edit = { event: { type, id, isForbidden } };
    const deathsBefore = cluster.state.deaths;
    edits.push(made);
    shown.send(made.event).catch((error: ClientError) => {
      made.error = error;
      // Its first host may have died unnoticed before it was sent.
      made.hasLostThreeHosts =
        cluster.state.deaths >= Math.max(3, deathsBefore + 2) &&
        error.message.includes("died 3 times");
      check(
        !page.latest?.guessed.includes(id),
        `3: ${id} still shows when its promise rejects`,
      );
    }).finally(() => made.isOver = true);
    check(
      page.latest?.status !== "active" || page.latest.guessed.at(-1) === id,
      `1: ${id} didn't show at once`,
    );
    return id;
  }

  /** Takes the room's snapshot. */
  function checkAtRest({ context, status }: any): void {
    for (
      const {
        event: { id, type, isForbidden },
        isOver,
        error,
        wasMissing,
        hasLostThreeHosts,
      } of edits
    ) {
      const what = `${id} (${type}, ${error ?? "confirmed"})`,
        hasCounted = context.done.includes(id);
      const times = cluster.judgedAtMs.get(id) ?? [], { losses } = cluster;
      const mayBeLost = losses.some(([fromMs, toMs]) =>
        times.some((ms) => ms >= fromMs && ms <= toMs)
      );
      const isRefused = isForbidden
        ? error?.code === "forbidden"
        : type === "take" && error?.code === "unhandled";
      // A room that throws fails all events that it has taken in that moment.
      const hasEnded = error?.code === "exit" &&
        (status === "done" && !hasCounted ||
          losses.some(([, ms]) => ms === times.at(-1)));
      check(isOver, `4: ${id} never ended`);
      check(
        !error || isRefused || hasEnded || hasLostThreeHosts,
        `4: ${what} failed without being refused`,
      );
      check(
        !error || error.isUncertain || !hasCounted,
        `3: ${what} has counted`,
      );
      if (error || type === "ring" || mayBeLost) continue;
      check(hasCounted, `4: ${what} has not counted`);
      check(!wasMissing, `3: ${what} has vanished for a while`);
    }
    const { latest } = page;
    check(
      latest && digestOf(latest) === digestOf(context),
      `5: ${name} lacks the latest view`,
    );
    check(
      latest?.guessed.length === 0 && latest.unconfirmed === 0,
      `5: ${name} still predicts ${latest?.guessed}`,
    );
    check(
      page.completions === Number(status === "done"),
      `5: ${name} has completed ${page.completions} times`,
    );
  }

  shown.subscribe({ next, complete: () => page.completions++ });
  return page;
}
