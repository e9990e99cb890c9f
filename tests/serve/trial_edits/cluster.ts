/**
 * A room whose hosts come and go, its store, and two servers.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { serve } from "rookery/serve";
import { assign, createMachine } from "xstate";
import type { Trial } from "../trial/rules.ts";
import {
  failure,
  hidingWriters,
  intercepted,
} from "../../support/store_link.ts";

const SAVE_MS = 1_000;

/** How long nodes take to reconnect after a partition, or to save again after an outage, in ms. */
const RECOVERY_MS = 15_000;

const ballast = "ballast ".repeat(1_000);

export type Cluster = Awaited<ReturnType<typeof clusterOf>>;

export const digestOf = ({ done, stock, ticks }: any): string =>
  `${done} ${stock} ${ticks}`;

export async function clusterOf(trial: Trial) {
  const { seed, sim, clock, random, chance, sleep } = trial;
  const kind = ["memory", "saved", "durable"][seed % 3]!;
  const transport = ["socket", "batches", "plain"][Math.floor(seed / 3) % 3]!;
  /** By the id of an edit, each time that the machine has got it. */
  const judgedAtMs = new Map<string, number[]>();
  /** The periods whose edits a crash or a partition may have lost. */
  const losses: [fromMs: number, toMs: number][] = [];
  const outages: [fromMs: number, toMs: number][] = [];
  /** The digests of the views that a server has made. */
  const given = new Set<string>();
  const hosts: { node: any; address: string }[] = [], nodes: any[] = [];
  const state = { isAuthorizeSlow: false, isChanging: false, deaths: 0 };

  /** Who is logged in at a browser, if not its first user. */
  const logins = new Map<string, string>();
  /** Takes the place of `authorize` for events. */
  const hooks: {
    authorize?: ((attempt: any) => boolean | Promise<boolean>) | undefined;
  } = {};

  function lose(forMs = 0): void {
    if (kind === "durable") return;
    const nowMs = clock.nowMs();
    const unsavedMs = outages.reduceRight(
      (ms, [fromMs, toMs]) => ms < toMs + RECOVERY_MS ? fromMs : ms,
      nowMs,
    );
    losses.push([
      kind === "memory" ? 0 : unsavedMs - SAVE_MS - 500,
      nowMs + forMs,
    ]);
  }

  const judged = ({ event: { id } }: any): boolean =>
    Boolean(judgedAtMs.set(id, [...judgedAtMs.get(id) ?? [], clock.nowMs()]));
  const count = (change: number) =>
    assign(({ context: { done, stock }, event }: any) => ({
      done: [...done, event.id],
      stock: stock + change,
    }));
  // `done` lists the edits that have counted. `take` needs stock, and `ring` changes nothing.
  const machine = createMachine({
    context: {
      done: [],
      stock: 0,
      ticks: 0,
      ballast: ballast.slice(seed % 4 === 0 ? -800 : 0),
    },
    initial: "open",
    states: { open: {}, closed: { type: "final" } },
    on: {
      put: { guard: judged, actions: count(1) },
      take: {
        guard: (step: any) => judged(step) && step.context.stock >= 3,
        actions: count(-3),
      },
      ring: { guard: judged, actions: () => {} },
      close: { guard: judged, actions: count(0), target: ".closed" },
      tick: {
        actions: assign({ ticks: ({ context }: any) => context.ticks + 1 }),
      },
      boom: {
        actions(): never {
          lose();
          if (kind === "memory") state.deaths++;
          throw new Error("boom");
        },
      },
    },
  } as any);

  const isStoreDown = (): boolean => clock.nowMs() < (outages.at(-1)?.[1] ?? 0);
  const store = hidingWriters(
    intercepted(
      new MemoryStore({ clock } as any),
      (call) => isStoreDown() ? failure() : call(),
    ),
  );

  async function start(isHost: boolean): Promise<any> {
    const address = `10.0.0.${nodes.length + 1}`;
    const node = await startNode<any>({
      name: `web@${address}`,
      topologies: {},
      warnings: false,
      distribution: {
        cookie: "biscuit",
        connect: ["web@10.0.0.1", "web@10.0.0.2"],
      },
      ...kind !== "memory" && { durable: { store } },
    }, sim.host(address));
    const options: any = {
      memory: { store: false },
      saved: { store: { everyMs: SAVE_MS }, idleMs: 20_000 },
    }[kind];
    if (isHost) node.host("room", machine, options);
    if (nodes.push(node) > 2) hosts.push({ node, address });
    return node;
  }

  const exposed = {
    events: ["put", "take", "ring", "close", "tick"],
    authorize(attempt: any): boolean | Promise<boolean> {
      const { event } = attempt;
      if (!event) return true;
      if (hooks.authorize) return hooks.authorize(attempt);
      const ms = state.isAuthorizeSlow
        ? 1_000
        : !trial.isCalm && chance(20)
        ? random(80)
        : 0;
      return ms ? sleep(ms).then(() => !event.isForbidden) : !event.isForbidden;
    },
    view({ context }: any): object {
      given.add(digestOf(context));
      return { ...context, ballast, guessed: [] };
    },
  };
  const servers = [];
  for (const isHost of [false, seed % 5 === 2]) {
    servers.push(
      serve(await sim.settle(start(isHost)), { room: exposed } as any, {
        clock,
        ...transport !== "plain" && { [transport]: true },
        identify({ headers }: Request) {
          const cookie = headers.get("cookie")!;
          return logins.get(cookie) ?? cookie;
        },
        // The faults cause errors all the time.
        onError: () => {},
      }),
    );
  }
  await sim.settle(start(true));
  await trial.pass(4_000);

  const changes = {
    async replaceHost(): Promise<void> {
      await start(true);
      await sleep(500);
      await hosts.shift()!.node.stop();
    },
    async killHost(): Promise<void> {
      const { address } = hosts.shift()!;
      lose();
      state.deaths++;
      sim.network.host(address).kill();
      sim.host(address).clock.sleep();
      await start(true);
    },
    /** Cuts off the host, a server, or both together. */
    async partition(): Promise<void> {
      const ms = random(chance(50) ? 40_000 : 4_000), { address } = hosts[0]!;
      // With one host, there is never a second copy.
      if (seed % 5 === 2) lose(ms + RECOVERY_MS);
      sim.network.partition([
        [[address], ["10.0.0.1"], [address, "10.0.0.1"]][random(3)]!,
      ]);
      await sleep(ms);
      sim.network.heal();
      await sleep(RECOVERY_MS);
    },
    async stopStore(): Promise<void> {
      const ms = random(chance(50) ? 40_000 : 4_000);
      outages.push([clock.nowMs(), clock.nowMs() + ms]);
      await sleep(ms);
    },
  };

  /** Does nothing while another change is under way. */
  function change(name: keyof typeof changes): void {
    if (state.isChanging) return;
    state.isChanging = true;
    changes[name]()
      .catch((error) => trial.check(false, `${name} has failed: ${error}`))
      .finally(() => state.isChanging = false);
  }

  const room = nodes[0].actor("room", "1");
  return {
    kind,
    transport,
    servers,
    room,
    judgedAtMs,
    losses,
    given,
    state,
    logins,
    hooks,
    change,
  };
}
