/**
 * A room whose hosts come and go, and two servers that give each user another view of it.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { reply, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { serve } from "rookery/serve";
import { assign, createMachine } from "xstate";
import type { Trial } from "./rules.ts";
import { anyValue, edited, randomOf, shown } from "./values.ts";

const own = ({ rev, doc, hands, ballast }: any, user: string) => ({
  rev,
  doc,
  hand: hands[user],
  ballast,
});

/** By user. `nowMs` stands for whatever a view reads besides the state. */
export const views: Record<
  string,
  (context: any, user: string, nowMs: number) => any
> = {
  whole: ({ rev, doc, cards, ballast }) => ({ rev, doc, cards, ballast }),
  own,
  // Its page changes the snapshots that it gets.
  careless: own,
  sorted: ({ rev, cards, ballast }, _, nowMs) => ({
    rev,
    ballast: ballast.map((line: any) => ({ ...line })),
    second: Math.floor(nowMs / 1_000),
    cards: cards.filter(({ rank }: any) => rank % 3 > 0).toSorted((
      a: any,
      b: any,
    ) => a.rank - b.rank),
  }),
  // Often returns to what it was.
  lamp: ({ rev }) => ({ isOn: rev % 2 === 0 }),
};

export const users = Object.keys(views);

/** A burst of the storm exceeds the first, and a slow answer the last. */
const smallLimits = {
  batchEvents: 5,
  eventsPerSecond: 60,
  unansweredEvents: 16,
};

/** A durable room may run a step again that wasn't stored, so only its state says what has counted. */
function roomOf({ isDurable, isExotic, clock }: Trial) {
  let lives = 0, waiting: ((answer: string) => void) | undefined;
  const noted = (context: any) => {
    const { states } = record;
    states.set(
      context.rev,
      (states.get(context.rev) ?? new Set<string>()).add(shown(context)),
    );
    return context;
  };
  const record = {
    /** Each state that it has had, by `rev`. */
    states: new Map<number, Set<string>>(),
    ran: [] as { user: string; n: number; atMs: number }[],
    present: [] as string[],
  };
  // `dice` decides what changes; 0 is a small change.
  const edit = assign(({ context, event: { user, n, dice } }: any) => {
    const random = randomOf(dice),
      isInPlace = !isDurable && random(3) === 0,
      rev = context.rev + 1;
    const next = { ...context, rev },
      fresh = () => anyValue(random, 2, isExotic);
    record.ran.push({ user, n, atMs: clock.nowMs() });
    if (isDurable) next.counted = `${context.counted}${user}:${n} `;
    const part = dice === 0 ? -1 : random(4);
    if (part === 0) {
      next.hands = { ...context.hands, [user]: [`only for ${user}`, rev] };
    } else if (part === 1) {
      const cards = next.cards = isInPlace ? context.cards : [...context.cards],
        at = random(cards.length);
      const [card] = cards.length > 3 && random(3) > 0
        ? cards.splice(at, 1)
        : [];
      const added = card && random(2)
        ? card
        : { id: card?.id ?? rev, rank: random(30) };
      if (cards.length < 12) cards.splice(random(cards.length + 1), 0, added);
    } else if (part > 1) {
      next.doc = edited(context.doc, random, isInPlace, fresh);
    } else {
      next.ballast = [
        { line: `new ${rev}` },
        ...context.ballast.slice(0, -1),
      ];
    }
    return noted(next);
  });
  const machine = createMachine({
    context: () => {
      const ballast = Array.from(
        { length: 60 },
        (_, n) => ({ line: `line ${n} `.repeat(9) }),
      );
      return noted({
        rev: isDurable ? 0 : ++lives * 1e6,
        doc: {},
        cards: [],
        hands: {},
        counted: "",
        ...isExotic && { due: new Date(0) },
        ballast,
      });
    },
    on: {
      edit: { actions: edit },
      echo: {
        actions: [
          edit,
          reply((({ event }: any) => `${event.user}:${event.n}`) as never),
        ],
      },
      ignored: { guard: () => false, actions: edit },
      search: { actions: ({ event }: any) => void (waiting = event.reply) },
      cancel: { actions: () => waiting?.("cancelled") },
      "rookery.presence": {
        actions: ({ event }: any) => void (record.present = event.present),
      },
    },
  } as any);
  return { machine, record };
}

export type Cluster = Awaited<ReturnType<typeof clusterOf>>;

export async function clusterOf(trial: Trial) {
  const { sim, clock, seed, isDurable, check, chance, random, sleep } = trial;
  const { machine, record } = roomOf(trial);
  const store = isDurable && new MemoryStore({ clock } as any);
  const nodes: any[] = [], hosts: { node: any; address: string }[] = [];
  /** The views that each user was given. */
  const given = new Map(users.map((user) => [user, new Set<string>()]));
  const counts = { authorized: 0 };

  async function start(isHost: boolean) {
    const at = nodes.push(undefined) - 1, address = `10.0.0.${at + 1}`;
    const node = nodes[at] = await startNode<any>({
      name: `web@${address}`,
      topologies: {},
      warnings: false,
      distribution: {
        cookie: "biscuit",
        connect: ["web@10.0.0.1", "web@10.0.0.2"],
      },
      ...(store && { durable: { store } }),
    }, sim.host(address));
    if (isHost) node.host("room", machine, isDurable ? {} : { store: false });
    if (isHost && at > 1) hosts.push({ node, address });
    return node;
  }

  function snapshot({ context }: any, { caller }: any) {
    check(
      record.states.get(context.rev)?.has(shown(context)),
      "A view got a state that the room never had",
    );
    // No other call of the view may see this.
    if (caller === "careless") context.due?.setUTCHours(1);
    const view = views[caller]!(context, caller, clock.nowMs());
    given.get(caller)!.add(shown(view));
    return view;
  }

  function authorize({ operation, caller, event }: any) {
    if (operation !== "send") return true;
    counts.authorized++;
    // `fickle` is allowed in one attempt and refused in another.
    const verdict = !event.forbidden && !(event.fickle && chance(50)) &&
      { add: { user: caller } };
    return !trial.isCalm && chance(20)
      ? sleep(random(80)).then(() => verdict)
      : verdict;
  }

  const room = {
    events: ["edit", "echo", "ignored", "search", "cancel"],
    authorize,
    ...(!isDurable &&
      { presence: ({ caller, key }: any) => key === "1" ? caller : undefined }),
    view: {
      snapshot,
      replies: {
        echo: (reply: string) => reply,
        search: (reply: string) => reply,
      },
    },
  };
  const servers: any[] = [];
  // In some seeds, a server is a host too.
  for (const isHost of [false, seed % 4 === 2]) {
    servers.push(serve(await sim.settle(start(isHost)), { room } as any, {
      clock,
      socket: true,
      limits: trial.isLimited ? smallLimits : {},
      identify: (request: Request) => request.headers.get("cookie"),
      // The faults of the storm are reported here, and the checks judge their effects.
      onError() {},
    }));
  }
  await sim.settle(start(true));
  await trial.pass(4_000);
  const room1 = nodes[0].actor("room", "1");
  return {
    record,
    given,
    counts,
    servers,
    /** The room as the first server's own code reaches it. */
    room: room1,
    latest: async () => (await sim.settle<any>(room1.snapshot())).context,
    async replaceHost(): Promise<void> {
      await start(true);
      await sleep(500);
      await hosts.shift()!.node.stop();
    },
    async killHost(): Promise<void> {
      const { address } = hosts.shift()!;
      sim.network.host(address).kill();
      sim.host(address).clock.sleep();
      await start(true);
    },
  };
}
