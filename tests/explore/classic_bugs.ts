/**
 * Small programs that pass without faults. Each has a classic bug, which `fixed` takes out. Twins share their check. Where
 * a comment names a source, the pattern comes from there, and the program is our own.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { defineOverlay, reply, startNode } from "rookery";
import { effectId, fromSteps, refTo } from "rookery/durable";
import type { ExploreHost, FaultKind, StartCluster } from "rookery/sim";
import { assign, createMachine, fromPromise, sendTo } from "xstate";

export type Program = (start: StartCluster, fixed: boolean) => Promise<void>;

/** Nodes that share only the store, or that are connected too. */
const replica = ({ store, world }: ExploreHost): Promise<any> =>
  startNode({ topologies: {}, durable: { store } }, world);
const connected = ({ store, world }: ExploreHost): Promise<any> =>
  startNode({
    distribution: { cookie: "a secret for this test" },
    durable: { store },
  }, world);
/** Two equal nodes. */
function pair(
  boot: typeof replica,
  host: (node: any, host: ExploreHost) => unknown,
) {
  const start = async (given: ExploreHost) => {
    const node = await boot(given);
    host(node, given);
    return node;
  };
  return { a: start, b: start };
}

const machine = createMachine as (config: any, parts?: any) => any;
const set = assign as (change: (given: any) => object) => any;
const stateOf = async (node: any, type: string, key = "1") =>
  await node.actor(type, key).snapshot();
const account = machine({
  context: { cents: 0 },
  on: {
    add: {
      actions: set(({ context, event }) => ({
        cents: context.cents + event.cents,
      })),
    },
  },
});

/** The bugs that only kinds outside the default ones reveal. */
export const faultsByBug: Record<string, FaultKind[]> = {
  webhook_order: ["jitter"],
  future_token: ["skew"],
};

export const bugs: Record<string, Program> = {
  /** Work makes up its own idempotency key. */
  async random_key(start, fixed) {
    const charges = new Set<string>();
    const { request, eventually } = await start(
      pair(replica, (node, { call }) => {
        const charge = fromPromise(({ self }) => {
          const key = fixed ? effectId(self) : crypto.randomUUID();
          return call("bank", () => charges.add(key).size);
        });
        node.host(
          "order",
          machine({
            initial: "cooling",
            states: {
              cooling: { after: { 5_000: "paying" } },
              paying: { invoke: { src: charge, onDone: "paid" } },
              paid: {},
            },
          }),
        );
      }),
    );
    await request((node) => node.actor("order", "1").create());
    await eventually(async ({ a: node }) =>
      assert.deepEqual(
        [(await stateOf(node, "order")).value, charges.size],
        ["paid", 1],
      )
    );
  },

  /** A transition retries, so the key changes. */
  async retry_by_transition(start, fixed) {
    const charges = new Set<string>();
    const { request, eventually } = await start(
      pair(replica, (node, { call }) => {
        const charge = fromPromise(({ self }) => {
          const key = effectId(self);
          return call("bank", () => charges.add(key).size);
        });
        node.host(
          "order",
          machine({
            initial: "paying",
            states: {
              paying: {
                invoke: {
                  src: charge,
                  onDone: "paid",
                  ...!fixed && { onError: "waiting" },
                },
              },
              waiting: { after: { 2_000: "paying" } },
              paid: {},
            },
          }),
        );
      }),
    );
    await request((node) => node.actor("order", "1").create());
    await eventually(async ({ a: node }) =>
      assert.deepEqual(
        [(await stateOf(node, "order")).value, charges.size],
        ["paid", 1],
      )
    );
  },

  /** What must happen is a custom action. The fake is a plain object. */
  async mail_in_action(start, fixed) {
    let isMailed = false;
    const mail = () => Promise.resolve(isMailed = true);
    const user = machine({
      initial: "new",
      states: {
        new: { after: { 5_000: "welcomed" } },
        welcomed: fixed
          ? { invoke: { src: fromPromise(mail) } }
          : { entry: mail },
      },
    });
    const { request, eventually } = await start(
      pair(replica, (node) => node.host("member", user)),
    );
    await request((node) => node.actor("member", "1").create());
    await eventually(() => assert(isMailed, "No mail"));
  },

  /** A client repeats an `ask` without an id. */
  async ask_without_id(start, fixed) {
    const { request, sleep, eventually } = await start(
      pair(replica, (node) => node.host("account", account)),
    );
    for (const id of ["a", "b"]) {
      await request((node) =>
        node.actor("account", "1").ask(
          { type: "add", cents: 5 },
          fixed ? { id } : {},
        )
      );
      await sleep(1_000);
    }
    await eventually(async ({ a: node }) =>
      assert.equal((await stateOf(node, "account")).context.cents, 10)
    );
  },

  /** A handler takes a timeout for a refusal. */
  async timeout_means_no(start, fixed) {
    const { request, eventually } = await start(
      pair(replica, (node) => node.host("account", account)),
    );
    const told = await request(async (node) => {
      try {
        await node.actor("account", "1").ask(
          { type: "add", cents: 5 },
          { id: "a" },
        );
        return 5;
      } catch (error) {
        if (fixed) throw error;
        return 0;
      }
    });
    await eventually(async ({ a: node }) =>
      assert.equal(
        (await stateOf(node, "account").catch(() => undefined))?.context
          .cents ?? 0,
        told,
      )
    );
  },

  /** A handler writes to two actors, and its client doesn't come back. */
  async two_writes(start, fixed) {
    const transfer = machine({
      entry: [
        sendTo(refTo("account", "1"), { type: "add", cents: -5 }),
        sendTo(refTo("account", "2"), { type: "add", cents: 5 }),
      ],
    });
    const { request, sleep, eventually } = await start(pair(replica, (node) => {
      node.host("account", account);
      node.host("transfer", transfer);
    }));
    for (const key of "12") {
      await request((node) => node.actor("account", key).create());
    }
    await sleep(1_000);
    await request(async (node) => {
      if (fixed) return await node.actor("transfer", "1").create();
      await node.actor("account", "1").ask({ type: "add", cents: -5 });
      await node.actor("account", "2").ask({ type: "add", cents: 5 });
    }, { retry: false }).catch(() => {});
    await eventually(async ({ a: node }) =>
      assert.equal(
        (await stateOf(node, "account")).context.cents +
          (await stateOf(node, "account", "2")).context.cents,
        0,
      )
    );
  },

  /** Money is in a saved actor. */
  async money_in_saved_actor(start, fixed) {
    const { request, sleep, eventually } = await start(
      pair(connected, (node) =>
        node.host(
          "account",
          account,
          fixed ? {} : { store: { everyMs: 1_000 } },
        )),
    );
    for (const id of ["a", "b"]) {
      await request((node) =>
        node.actor("account", "1").ask({ type: "add", cents: 5 }, { id })
      );
      await sleep(1_000);
    }
    await eventually(async ({ a: node }) =>
      assert.equal((await stateOf(node, "account")).context.cents, 10)
    );
  },

  /** A key in memory guards a seat. It reloads its owner, so a crash alone is harmless. */
  async split_brain(start, fixed) {
    let owner: string | undefined;
    const { request, sleep, eventually } = await start(
      pair(connected, (node) =>
        node.host(
          "seat",
          machine({
            context: () => ({ owner }),
            on: {
              look: { actions: reply((): any => true) },
              book: {
                actions: [
                  set(({ context, event }) => ({
                    owner: context.owner ?? event.by,
                  })),
                  ({ context }: any) => void (owner = context.owner),
                  reply(({ context }: any) => context.owner),
                ],
              },
            },
          }),
          fixed ? {} : { store: false },
        )),
    );
    const owners = await Promise.all(
      (["a", "b"] as const).map(async (on, index) => {
        await request((node) => node.actor("seat", "1").ask({ type: "look" }), {
          on,
        });
        await sleep(15_000);
        await request((node) => node.actor("seat", "1").ask({ type: "look" }), {
          on,
        });
        await sleep(5_500 + index * 500);
        return await request(
          (node) =>
            node.actor("seat", "1").ask({ type: "book", by: `guest ${on}` }),
          {
            on,
          },
        );
      }),
    );
    await eventually(() => assert.equal(owners[0], owners[1]));
  },

  /** A cache trusts that it hears each change. */
  async overlay_gap(start, fixed) {
    let price = 1;
    const cached = new Map<number, number>();
    const shop = defineOverlay<{ type: "price"; price: number }>("shop");
    const cache = (number: number) => async ({ world }: ExploreHost) => {
      const node = await startNode({
        topologies: {},
        overlays: { shop: { symmetric_key: "a secret for this test" } },
      }, world);
      const load = () => {
        cached.set(number, price);
        if (fixed) world.clock.setTimeout(load, 10_000);
      };
      shop.via(node).on("price", (event) => cached.set(number, event.price));
      load();
      return node;
    };
    const { request, sleep, eventually } = await start({
      a: cache(1),
      b: cache(2),
    });
    for (const next of [2, 3]) {
      await request(
        (node) =>
          shop.via(node).publish({ type: "price", price: price = next }),
        { on: "a" },
      );
      await sleep(1_000);
    }
    await eventually(() => assert.deepEqual([...cached.values()], [3, 3]));
  },

  /** A value that differs on each replay is made outside a step. */
  async value_outside_step(start, fixed) {
    let serial = 0;
    const labels = new Map<string, number>(), mails = new Map<string, number>();
    const { request, eventually } = await start(
      pair(replica, (node, { call }) =>
        node.host(
          "ship",
          fromSteps(async ({ step }) => {
            const code = fixed ? await step("code", () => ++serial) : ++serial;
            await step(
              "label",
              ({ id }) => call("carrier", () => labels.set(id, code).size),
            );
            await step(
              "mail",
              ({ id }) => call("mail", () => mails.set(id, code).size),
            );
          }),
        )),
    );
    await request((node) => node.actor("ship", "1").create());
    await eventually(async ({ a: node }) => {
      assert.equal((await stateOf(node, "ship")).status, "done");
      assert.deepEqual([...mails.values()], [...labels.values()]);
    });
  },

  /** An event that comes earlier than usual is ignored. */
  async early_webhook(start, fixed) {
    const asked = Promise.withResolvers<void>();
    const { request, sleep, eventually } = await start(
      pair(replica, (node, { call }) =>
        node.host(
          "order",
          machine({
            initial: "asking",
            states: {
              asking: {
                invoke: {
                  src: fromPromise(() => call("bank", asked.resolve)),
                  onDone: "waiting",
                },
                on: fixed ? { paid: "paid" } : {},
              },
              waiting: { on: { paid: "paid" } },
              paid: {},
            },
          }),
        )),
    );
    await request((node) => node.actor("order", "1").create());
    await asked.promise;
    await sleep(2_000);
    await request((node) => node.actor("order", "1").enqueue({ type: "paid" }));
    await eventually(async ({ a: node }) =>
      assert.equal((await stateOf(node, "order")).value, "paid")
    );
  },

  /** Work that has lost its lease overwrites a newer value. */
  async stale_write(start, fixed) {
    let shown = 0;
    const { request, sleep, eventually } = await start(
      pair(replica, (node, { call }) => {
        const src = fromPromise(({ input }: any) =>
          call("search", () => shown = fixed ? Math.max(shown, input) : input)
        );
        node.host(
          "page",
          machine({
            context: { version: 0, sent: 0 },
            initial: "idle",
            on: {
              edit: {
                actions: set(({ event }) => ({ version: event.version })),
              },
            },
            states: {
              idle: {
                always: {
                  guard: ({ context }: any) => context.sent < context.version,
                  target: "sending",
                },
              },
              sending: {
                entry: set(({ context }) => ({ sent: context.version })),
                invoke: {
                  src,
                  input: ({ context }: any) => context.sent,
                  onDone: "idle",
                },
              },
            },
          }),
        );
      }),
    );
    for (const version of [1, 2]) {
      await request((node) =>
        node.actor("page", "1").ask(
          { type: "edit", version },
          { id: `${version}` },
        )
      );
      await sleep(2_000);
    }
    await eventually(() => assert.equal(shown, 2));
  },

  /** Needs two faults: the refund, which only a failure reaches, has no key. */
  async refund_twice(start, fixed) {
    const entries = new Map<unknown, number>();
    const { request, eventually } = await start(
      pair(replica, (node, { call }) =>
        node.host(
          "trip",
          fromSteps(async ({ step }) => {
            await step(
              "pay",
              ({ id }) => call("bank", () => entries.set(id, 5).size),
              { attempts: 10 },
            );
            try {
              await step("bed", () => call("hotel", () => true), {
                attempts: 1,
              });
              return 5;
            } catch {
              await step(
                "refund",
                ({ id }) =>
                  call("refunds", () => entries.set(fixed ? id : {}, -5).size),
                { attempts: 10 },
              );
              return 0;
            }
          }),
        )),
    );
    await request((node) => node.actor("trip", "1").create());
    await eventually(async ({ a: node }) =>
      assert.equal(
        [...entries.values()].reduce((a, b) => a + b),
        (await stateOf(node, "trip")).output,
      )
    );
  },

  /** The older of two webhooks arrives last, and wins. Source: github.com/laravel/cashier-stripe/issues/1201. */
  async webhook_order(start, fixed) {
    const subscription = machine({
      context: { status: "none", at: 0 },
      on: {
        hook: {
          actions: set(({ context, event: { status, at } }) =>
            fixed && at < context.at ? {} : { status, at }
          ),
        },
      },
    });
    const { a } = pair(replica, (node) => node.host("plan", subscription));
    const { request, eventually } = await start({ a });
    await Promise.all(
      ["incomplete", "active"].map((status, at) =>
        request((node) =>
          node.actor("plan", "1").ask(
            { type: "hook", status, at },
            { id: status },
          )
        )
      ),
    );
    await eventually(async ({ a: node }) =>
      assert.equal((await stateOf(node, "plan")).context.status, "active")
    );
  },

  /** A node refuses a token that seems to come from the future. Source: github.com/guardian/csnx/pull/694. */
  async future_token(start, fixed) {
    const { request, eventually } = await start(
      pair(replica, (node, { world: { clock } }) => {
        node.logIn = () => clock.wallMs();
        node.accepts = (issuedMs: number) =>
          issuedMs <= clock.wallMs() + (fixed ? 300_000 : 0);
      }),
    );
    const token = await request((node) => node.logIn());
    const isAccepted = await request((node) => node.accepts(token));
    await eventually(() => assert(isAccepted, "A fresh token was refused"));
  },

  /** An invalidation overtakes the read that fills a cache. Source: github.com/redis/lettuce/issues/3481. */
  async stale_fill(start, fixed) {
    let price = 1;
    const bus = defineOverlay<{ type: "changed" }>("bus");
    async function shop({ world, call }: ExploreHost) {
      const node = await startNode({
        topologies: {},
        overlays: { bus: { symmetric_key: "a secret for this test" } },
      }, world);
      let cached: number | undefined, changes = 0;
      const forget = () => {
        cached = undefined;
        changes++;
      };
      bus.via(node).on("changed", forget, { onMissed: forget });
      return {
        root: node.root,
        stop: () => node.stop(),
        async read() {
          if (cached) return cached;
          const before = changes, value = await call("db", () => price);
          if (!fixed || before === changes) cached = value;
          return value;
        },
        async write(value: number) {
          await call("db", () => price = value);
          bus.via(node).publish({ type: "changed" });
          const silent = await bus.via(node).flush();
          if (silent.length > 0) throw new Error("HTTP 503");
        },
      };
    }
    const { request, eventually } = await start({ a: shop, b: shop });
    await Promise.all([
      request((it) => it.read()),
      request((it) => it.write(2)),
    ]);
    await eventually(async ({ a, b }) =>
      assert.deepEqual([await a.read(), await b.read()], [2, 2])
    );
  },

  /** A deployment renames a step of a running workflow. Source: github.com/temporalio/sdk-rust/issues/443. */
  async renamed_step(start, fixed) {
    const charges = new Set<string>(), parcels = new Set<string>();
    const version = (name: string) =>
      pair(replica, (node, { call }) => {
        const order = fromSteps(async ({ step }) => {
          await step(
            name,
            ({ id }) => call("bank", () => charges.add(id).size),
          );
          await step(
            "ship",
            ({ id }) => call("post", () => parcels.add(id).size),
          );
        });
        node.host("order", order);
      }).a;
    const v1 = version("charge"), v2 = version(fixed ? "charge" : "pay");
    let starts = 0;
    const { request, always, eventually } = await start({
      old: (host) => (starts++ ? v2 : v1)(host),
      next: v2,
    });
    always(() => void assert(charges.size <= 1, "Charged twice"));
    await request((node) => node.actor("order", "1").create());
    await eventually(() => assert.equal(parcels.size, 1));
  },

  /** An upload checks its account, which is deleted before the image is stored. Source: Coyote's sample ImageGallery. */
  async orphan(start, fixed) {
    const accounts = new Set(["ada"]), images = new Set<string>();
    const { request, eventually } = await start(
      pair(replica, (node, { call }) => {
        const exists = () => call("accounts", () => accounts.has("ada"));
        const wipe = () => call("images", () => images.clear());
        node.upload = async () => {
          if (await exists()) {
            await call("images", () => images.add("cat").size);
          }
          if (fixed && !await exists()) await wipe();
        };
        node.leave = async () => {
          await call("accounts", () => accounts.delete("ada"));
          await wipe();
        };
      }),
    );
    await Promise.all([
      request((it) => it.upload()),
      request((it) => it.leave()),
    ]);
    await eventually(() => assert.equal(images.size, 0, "An image remains"));
  },

  /** A row disappears between an update's check and its write. Source: Coyote's sample AccountManager, loosely. */
  async update_deleted(start, fixed) {
    let exists = true;
    const { a } = pair(replica, (node, { call }) => {
      node.update = async () => {
        if (!await call("db", () => exists)) return 404;
        if (await call("db", () => exists)) return 200;
        return fixed ? 404 : 500;
      };
      node.remove = async () => {
        await call("login", () => "admin");
        if (await call("db", () => exists)) {
          await call("db", () => exists = false);
        }
      };
    });
    const { request, eventually } = await start({ a });
    const [status] = await Promise.all([
      request((node) => node.update()),
      request((node) => node.remove()),
    ]);
    await eventually(() => assert.notEqual(status, 500));
  },
};
