/**
 * An edit that kills the process of its host, which a supervisor replaces.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { connect, optimistic } from "rookery/client";
import { MemoryStore } from "rookery/durable";
import { serve } from "rookery/serve";
import { simulation } from "rookery/sim";
import { assign, createMachine } from "xstate";
import { abortable } from "../../src/client/platform.ts";
import { mortalStore } from "../support/store_link.ts";
import { someOf } from "../support/sim_scenario.ts";

const kinds = {
  "in memory": { store: false },
  saved: { store: { everyMs: 1_000 } },
  durable: {},
};

/** Sends an edit that kills up to `kills` hosts, and then a harmless one. */
async function run(
  options: object,
  batches: boolean,
  isServerToo: boolean,
  kills: number,
  offlineMs = 0,
): Promise<object> {
  const sim = simulation({ seed: 1 }), { clock } = sim.host("10.0.0.250");
  const shared: any = new MemoryStore({ clock } as any);
  let count = 0, deaths = 0, server!: { api: any; signal: AbortSignal };

  async function start(isHost: boolean): Promise<void> {
    const address = `10.0.0.${++count}`,
      life = new AbortController(),
      { signal } = life;
    const store = mortalStore(shared, () => !signal.aborted);
    const node = await startNode<any>({
      name: `web@${address}`,
      topologies: {},
      warnings: false,
      durable: { store },
      ...!isServerToo &&
        { distribution: { cookie: "biscuit", connect: ["web@10.0.0.1"] } },
    }, sim.host(address));
    const add = assign(({ context, event }: any) => {
      if (event.isDeadly && !signal.aborted && deaths < kills) {
        deaths++;
        life.abort(new TypeError("Failed to fetch"));
        sim.network.host(address).kill();
        sim.host(address).clock.sleep();
        clock.setTimeout(() => start(true), 500);
      }
      return { sum: context.sum + 1 };
    });
    if (isHost) {
      node.host(
        "room",
        createMachine(
          { context: { sum: 0 }, on: { add: { actions: add } } } as any,
        ),
        options,
      );
    }
    if (isHost !== isServerToo) return;
    const room = {
      events: ["add"],
      authorize: () => true,
      view: ({ context }: any) => context,
    };
    // Each death causes errors.
    const api = serve(node, { room } as any, {
      clock: sim.host(address).clock,
      batches,
      onError() {},
    });
    server = { api, signal };
  }

  if (!isServerToo) await sim.settle(start(false));
  await sim.settle(start(true));
  let onlineAtMs = 0;
  const client = connect("http://localhost/api", {
    clock,
    random: sim.host("10.0.0.250").random,
    async fetch(url, init) {
      if (clock.nowMs() < onlineAtMs) throw new TypeError("Failed to fetch");
      const { api, signal } = server;
      const response = await abortable<Response>(
        new AbortController(),
        signal,
        () => api(new Request(url, init)),
      );
      return new Response(
        response.body!.pipeThrough(new TransformStream(), { signal }),
        response,
      );
    },
  });
  const shown = optimistic(
    client.actor("room", "1"),
    ({ sum }) => ({ sum: Number(sum) + 1 }),
  );
  shown.subscribe({});
  await sim.advanceAsync(5_000);
  onlineAtMs = clock.nowMs() + offlineMs;
  const error = await sim.settle(
    shown.send({ type: "add", isDeadly: true }).catch((
      { code, isUncertain },
    ) => ({ code, isUncertain })),
  );
  await sim.settle(shown.send({ type: "add" }));
  await sim.advanceAsync(20_000);
  client.close();
  return { deaths, error, sum: shown.getSnapshot()!.sum };
}

for (const [kind, options] of Object.entries(kinds)) {
  for (
    const batches of someOf(`batches of a deadly ${kind} edit`, [false, true])
  ) {
    for (
      const isServerToo of someOf(`deaths of a ${kind} server`, [false, true])
    ) {
      Deno.test(`an edit outlasts two deaths, and fails at the third: ${kind}, batches ${batches}, the server dies too ${isServerToo}`, async () => {
        // An attempt that the network loses is no death.
        assert.deepEqual(await run(options, batches, isServerToo, 2, 1_000), {
          deaths: 2,
          error: undefined,
          sum: 2,
        });
        assert.deepEqual(await run(options, batches, isServerToo, 9), {
          deaths: 3,
          error: { code: "exit", isUncertain: true },
          sum: 1,
        });
      });
    }
  }
}
