/**
 * Presence while pages come, go and connect again, servers die, and keyed actors move:
 *
 * - Each event has a list without duplicates that differs from the one before.
 * - A page that subscribes is in the list, and stays there through moves and short reconnects.
 * - Its id leaves within 15 s after its last subscription, or after the death of its server.
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createMachine } from "xstate";
import { observedCluster, type Server } from "../support/observed_cluster.ts";
import { scenario, someOf } from "../support/sim_scenario.ts";

const users = ["ann", "bob", "cay", "dan", "eve"];

/** The first nodes run the actors. The others only serve them, so that their deaths lose no state. */
const HOSTS = 2, NODES = 4;

for (const keys of someOf("keys of presence", [["a", "b", "c"], [undefined]])) {
  const isKeyed = keys[0] !== undefined;
  scenario(
    `${
      isKeyed ? "keyed actors" : "named actors"
    } know who is present, whatever happens to pages and nodes`,
    async (seed) => {
      const lists = new Map<string | undefined, string[]>();
      const faults: string[] = [];
      /** A subscription lasts from `sinceMs` to `untilMs`. It `isKnown` once its own report must have arrived. */
      const visits: any[] = [];
      const isOf = (key: unknown, user: string) => (visit: any) =>
        visit.key === key && visit.user === user;
      const machine = createMachine({
        context: ({ input }: any) => ({ key: input, present: [] as string[] }),
        on: {
          "rookery.presence": {
            actions: assign(({ context: { key }, event: { present } }: any) => {
              const before = lists.get(key) ?? [];
              lists.set(key, present);
              const isRight = new Set(present).size === present.length &&
                String(present) !== String(before);
              if (!isRight) faults.push(`${key}: ${before}, then ${present}`);
              for (const user of before.filter((id) => !present.includes(id))) {
                const stays = visits.filter(isOf(key, user)).some((visit) =>
                  !visit.untilMs && visit.isKnown
                );
                if (stays) faults.push(`${user} has left ${key} too early`);
              }
              return { present };
            }),
          },
        },
      });
      let moves = 0;
      await using world = await observedCluster(seed, NODES, {
        room: {
          ...(!isKeyed && { spawned: true }),
          events: [],
          authorize: () => true,
          view: ({ context }: any) => context,
          presence: ({ caller }: any) => caller,
        },
      }, {
        prepare(node) {
          const at = Number(node.name.at(-1)) - 1;
          if (!isKeyed) return void (at === 0 && node.spawn("room", machine));
          if (at >= HOSTS) return;
          node.host(
            "room",
            machine as any,
            { store: false, input: (key: string) => key } as any,
          );
        },
      });
      const { servers, below, pick, nowMs } = world;
      let down: Server | undefined;
      const open = () => visits.filter(({ untilMs }) => !untilMs);

      function check(): void {
        for (const key of keys) {
          for (const user of users) {
            const own = visits.filter(isOf(key, user));
            const isListed = lists.get(key)?.includes(user) ?? false;
            const may = own.some(({ untilMs = Infinity }) =>
              nowMs() < untilMs + 15_000
            );
            assert(may || !isListed, `${user} is still in ${key}`);
            for (const visit of own.filter(({ untilMs }) => !untilMs)) {
              visit.isKnown ||= isListed && nowMs() > visit.sinceMs + 3_000;
              const must = nowMs() > visit.sinceMs + 8_000;
              assert(isListed || !must, `${user} is missing in ${key}`);
            }
          }
        }
        assert.deepEqual(faults, []);
      }
      async function pass(ms: number): Promise<void> {
        for (let left = ms; left >= 0; left -= 500) {
          await world.pass(Math.min(left, 500));
          check();
        }
      }
      async function restart(at: number, dies: boolean): Promise<void> {
        down = servers[at];
        await world.restart(at, dies);
        down = undefined;
        await world.heal();
      }
      function enter(): void {
        const user = pick(users), key = pick(keys);
        const page = world.page(
          user,
          () => pick(servers.filter((each) => each !== down)),
        );
        const actor = page.client.actor("room", key);
        const subscription = actor.subscribe({});
        visits.push({ user, key, page, actor, subscription, sinceMs: nowMs() });
      }
      const steps = [
        enter,
        enter,
        enter,
        () => {
          const visit = pick(open());
          if (!visit) return;
          visit.subscription.unsubscribe();
          visit.untilMs = nowMs();
        },
        async () => {
          const { page } = pick(open()) ?? {};
          if (!page) return;
          page.isOffline = true;
          page.cut();
          await pass(below(1_500));
          page.isOffline = false;
          // A client that keeps failing makes pauses of up to 5 s.
          await pass(5_000);
        },
        async () => {
          const at = HOSTS + below(NODES - HOSTS);
          // Some of its pages don't come back.
          for (const visit of open()) {
            if (visit.page.server !== servers[at] || below(2) === 0) continue;
            visit.page.isOffline = true;
            visit.untilMs = nowMs();
          }
          await restart(at, true);
        },
        async () => {
          await restart(isKeyed ? below(HOSTS) : 1, false);
          moves++;
          // Until the node takes keys again.
          await pass(3_000);
        },
      ];
      await pass(3_000);
      for (let round = 0; round < 30 || moves < 2; round++) {
        await pick(steps)();
        await pass(pick([0, 1, 100, 1_000, 4_000]));
      }
      await pass(16_000);
      for (const { key, actor } of open()) {
        assert.deepEqual(actor.getSnapshot().present, lists.get(key));
      }
    },
    { count: 4 },
  );
}
