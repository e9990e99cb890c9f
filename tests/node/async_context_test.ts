// The rule: an actor's code always sees the `AsyncLocalStorage` of `host`, or of `startNode` if the actor was spawned. Code that a
// caller passes in keeps that caller's. This folder also runs on Node and Bun.
// deno-lint-ignore-file no-explicit-any -- one machine serves as every kind of actor
import assert from "node:assert/strict";
import { connect } from "../../src/client/mod.ts";
import { pool } from "../../src/otp/mod.ts";
import { serve } from "../../src/serve/mod.ts";
import { SeededRandom } from "../../src/sim/mod.ts";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { isFullRun, scenario } from "../support/sim_scenario.ts";
import { asEach, keys, kinds, Stage, tenant, tenants } from "./tenant_stage.ts";

const cluster = { distribution: { cookie: "test" } };
const ofEvent = "accepts, entry, guard, assign, action, async action";
const ofWork =
  "timer, promise, result, workflow step, callback, receive, event from a callback, cleanup";

for (const kind of kinds) {
  scenario(
    `${kind}: whatever tenants do at random, the actor's code sees its host`,
    async (seed) => {
      await using stage = new Stage(kind, seed);
      const random = new SeededRandom(seed);
      const pick = <Value>(all: readonly Value[]): Value =>
        all[Math.floor(random.next() * all.length)]!;
      const types =
        "add add start start ping cancel later close open open wait answer enter impersonate crash"
          .split(" ");
      const sources = [
        "work",
        "steps",
        "callback",
        "limited",
        "timed",
        "flaky",
      ];
      const methods = [
        "send",
        "ask",
        "ask",
        "snapshot",
        ...kind === "durable" ? ["enqueue", "retry", "waiting"] : [],
      ];
      let node = await stage.start();
      const calls: Promise<unknown>[] = [], count = isFullRun ? 600 : 150;
      for (let n = 0; n < count; n++) {
        // The first calls wait for their actor, and a later node loads what the first has stored.
        if (n === 5) stage.host(node);
        if (n === 100) {
          await stage.settle(tenant.run("operator", () => node.stop()));
          stage.host(node = await stage.start(), {}, "2");
        }
        const by = `t${n}`,
          method = pick(methods),
          actor = stage.actor(node, pick(keys));
        const event = {
          type: pick(types),
          src: pick(sources),
          id: pick(["x", "y", by]),
          ms: pick([0, 20, 700]),
          by,
        };
        const given = /send|ask|enqueue/.test(method) ? [event] : [];
        // Calls fail for many reasons here, such as the crashes.
        calls.push(
          Promise.allSettled([tenant.run(by, () => actor[method](...given))]),
        );
        if (n % 10 === 0) {
          for (const emit of stage.emitters) {
            tenant.run(by, emit, { type: "tick", by });
          }
        }
        if (random.next() < 0.3) await stage.wait(pick([0, 1, 30, 30, 3_000]));
      }
      await stage.settle(Promise.all(calls));
      await stage.settle(tenant.run("operator", () => node.stop()));
      stage.expect("accepts, entry");
    },
  );

  Deno.test(`${kind}: each place sees the host, although tenants call together`, async () => {
    await using stage = new Stage(kind, 1);
    const node = await stage.ready();
    const events = (by: string) => [
      ...["close", "add", "open", "enter", "impersonate", "wait", "answer"].map(
        (type) => ({ type }),
      ),
      ...["work", "steps", "callback", "limited"].map((src) => ({
        type: "start",
        src,
        id: by + src,
      })),
      ...Array(20).fill({ type: "later", ms: 100, id: by }),
      { type: "ping", id: `${by}callback` },
    ];
    await asEach((by) =>
      events(by).forEach((event) => stage.actor(node).send({ ...event, by }))
    );
    await stage.wait(1_000);
    await asEach((by) =>
      stage.emitters.forEach((emit) => emit({ type: "tick", by }))
    );
    await asEach((by) => stage.actor(node).send({ type: "crash", by }));
    await stage.settle(tenant.run("operator", () => node.stop()));
    const more = {
      named: "",
      keyed: ", input",
      saved: ", input, index",
      durable: ", input, index, priority",
    };
    stage.expect(
      `${ofEvent}, ${ofWork}, guard of a postponed event, late answer${
        more[kind]
      }`,
    );
  });

  Deno.test(`${kind}: observers keep their own tenants, and the node's listeners see the node`, async () => {
    await using stage = new Stage(kind, 1);
    const node = await stage.ready(),
      actor = stage.actor(node),
      seen = new Set<string>();
    const note = (place: string) =>
      seen.add(`${place} as ${tenant.getStore()}`);
    node.events.subscribe(({ type }: any) =>
      /^(actor_crashed|message_dropped)/.test(type) && note("listener")
    );
    const subscriptions = await asEach((by) => [
      actor.subscribe(() => note(`subscriber ${by}`)),
      actor.on("added", () => note(`listener ${by}`)),
    ]);
    const waits = asEach((by) =>
      actor.waitFor((now: any) => note(`predicate ${by}`) && now.context.last)
    );
    await stage.wait(500);
    await stage.ask(node, "dan", { type: "add" });
    await stage.settle(waits);
    tenant.run("dan", () => stage.actor(node, "b").send({ type: "crash" }));
    await stage.wait(500);
    for (const each of subscriptions.flat()) each.unsubscribe();
    const own = tenants.flatMap((by) =>
      ["subscriber", "listener", "predicate"].map((place) =>
        `${place} ${by} as ${by}`
      )
    );
    assert.deepEqual(seen, new Set([...own, "listener as node"]));
  });

  // On Node and Bun, a real socket keeps the context of the request that has opened it.
  Deno.test(`${kind}: remote calls see the host, and not the tenant who has connected`, async () => {
    await using stage = new Stage(kind);
    const distribution = { cookie: "test", epmd_port: freePort() };
    const node = await stage.ready(
      {},
      { name: "here@127.0.0.1", distribution },
    );
    const other = await stage.start({
      name: "there@127.0.0.1",
      distribution,
      durable: undefined,
    });
    await tenant.run("ann", () => node.connect(other.name));
    for (
      const event of [
        { type: "enter" },
        { type: "add" },
        { type: "later", ms: 20 },
      ]
    ) {
      await asEach((by) =>
        stage.actor(other).ask({ ...event, by }, { timeoutMs: 60_000 })
      );
    }
    await eventually(() => stage.expect(`${ofEvent}, timer, promise, result`));
    // Longer than the other timers and their work take, so that none is left at the end.
    await stage.wait(100);
  });
}

for (const kind of ["keyed", "saved", "durable"] as const) {
  Deno.test(`${kind}: a key that has moved sees its new host`, async () => {
    await using stage = new Stage(kind, 1);
    const options = kind === "durable" ? {} : { idleMs: 60_000 };
    const leaver = await stage.ready(options, { ...cluster, drain_ms: 300 });
    for (
      const event of [
        { type: "later", ms: 10_000 },
        { type: "start", src: "callback" },
      ]
    ) {
      await stage.ask(leaver, "ann", event);
    }
    const node = await stage.start(cluster);
    await stage.settle(tenant.run("dan", () => node.connect(leaver.name)));
    stage.seen.clear();
    stage.host(node, {}, "2");
    await stage.wait(500);
    await stage.settle(tenant.run("dan", () => leaver.stop()));
    await stage.wait(15_000);
    stage.expect("cleanup, migrate, callback, timer, promise, result");
  });

  Deno.test(`${kind}: the hooks of serve see their request, and the actor its host`, async () => {
    await using stage = new Stage(kind);
    const node = await stage.ready(), seen = new Set<string>();
    const note = (place: string, by: unknown) =>
      seen.add(
        `${place} ${tenant.getStore() === by ? "as its user" : "as another"}`,
      );
    const shop = {
      events: ["add"],
      authorize: ({ caller }: any) => !!note("authorize", caller),
      view: ({ context }: any, { caller }: any) =>
        note("view", caller) && { context },
    };
    const identify = ({ headers }: Request) =>
      note("identify", headers.get("x-user")) && headers.get("x-user");
    const api: any = serve(node, { shop } as any, { identify, batches: true });
    const actors = tenants.map((by) => {
      const client: any = connect("http://localhost/api", {
        headers: { "x-user": by },
        fetch: (url, init) => tenant.run(by, () => api(new Request(url, init))),
      });
      return client.actor("shop", "a");
    });
    let views = 0;
    const subscriptions = actors.map((actor) => actor.subscribe(() => views++));
    await eventually(() => assert.ok(views >= tenants.length));
    await Promise.all(actors.map((actor) => actor.ask({ type: "add" })));
    for (const each of subscriptions) each.unsubscribe();
    await stage.wait(20);
    assert.deepEqual(
      seen,
      new Set(
        ["identify", "authorize", "view"].map((it) => `${it} as its user`),
      ),
    );
    stage.expect("accepts, guard, action");
  });
}

Deno.test("the children of supervisors and pools start and restart as the node", async () => {
  await using stage = new Stage("named", 1);
  const node = await stage.start(), machine = stage.machine("1"), input = {};
  tenant.run("ann", () => {
    const team = node.supervisor("team", { strategy: "one_for_all" });
    for (const name of ["a", "b"]) team.spawn(name, machine, { input });
    node.spawn("slow", machine, {
      input,
      intensity: { restarts: 0, withinMs: 1_000 },
    });
    node.spawn("pool", pool({ logic: machine, restart: "permanent" })).send({
      type: "pool.start",
      id: "a",
      input,
    });
  });
  stage.expect("entry");
  stage.seen.clear();
  const crash = { type: "crash" };
  tenant.run("bob", () => {
    for (const name of ["a", "slow"]) node.actor(name).send(crash);
    node.actor("pool").send({ type: "pool.send", id: "a", event: crash });
    node.restart("b");
  });
  await stage.wait(5_000);
  stage.expect("entry");
});
