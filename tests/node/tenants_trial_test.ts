// The rule: wherever Rookery calls user code, that code sees the `AsyncLocalStorage` of the local call that caused it, or else that of
// `startNode` or `host`. Each scene lists what its places must see, for each kind of actor. Only the scenes that are named as exceptions
// expect "foreign", and each of those has a row in the table under "Async context" in docs/reference/actors.md.
// deno-lint-ignore-file no-explicit-any -- one machine serves as every kind of actor
import assert from "node:assert/strict";
import process from "node:process";
import { createMachine, fromPromise } from "xstate";
import { connect } from "../../src/client/mod.ts";
import { fromDurable } from "../../src/durable/mod.ts";
import { pool } from "../../src/otp/mod.ts";
import { serve } from "../../src/serve/mod.ts";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { someOf } from "../support/sim_scenario.ts";
import {
  cluster,
  type Expected,
  hosted,
  moveOn,
  ofEvent,
  ofTimer,
  scene,
  stored,
} from "./tenant_scenes.ts";
import { asEach, type Stage, tenants } from "./tenant_stage.ts";
import { kinds, tenant } from "./tenants.ts";

const ofWork =
  "promise, result, workflow step, limited job, callback, event from a callback, receive, answer of a callback";

/** Lets all tenants call at once, with an event for each kind of work. */
async function callTogether(
  stage: Stage,
  keyOf: (by: string) => string,
): Promise<void> {
  const node = await stage.ready();
  const send = async (eventOf: (by: string) => object): Promise<void> => {
    await stage.settle(
      asEach((by) => stage.actor(node, keyOf(by)).ask({ ...eventOf(by), by })),
    );
    await stage.wait(400);
  };
  await send(() => ({ type: "add" }));
  for (const src of ["work", "steps", "callback", "limited"]) {
    await send((by) => ({ type: "start", src, id: `${by} ${src}` }));
  }
  await send((by) => ({
    type: "ping",
    id: `${keyOf(by) === by ? by : "bob"} callback`,
  }));
  await stage.wait(3_000);
}

scene("overlapping calls to one key keep their tenants", kinds, (kind) => ({
  own: `accepts, ${ofEvent}, ${ofWork}${
    kind === "durable" ? ", priority" : ""
  }`,
}), (stage) => callTogether(stage, () => "a"));

scene(
  "overlapping calls to the tenants' own keys keep their tenants, and the store's shared calls have none of them",
  kinds,
  (kind) => {
    const own = `accepts, ${ofEvent}, ${ofWork}`;
    return {
      named: { own, start: "store.other" },
      keyed: { own: `${own}, input, entry`, start: "store.other" },
      saved: {
        own: `${own}, input, entry`,
        start: "store.load, store.append, store.other",
      },
      durable: {
        own: `${own}, input, entry, index, priority, store.load`,
        start: "store.append, store.other",
      },
    }[kind];
  },
  (stage) => callTogether(stage, (by) => by),
);

scene("calls that don't overlap keep their tenants", kinds, (kind) => ({
  own:
    `accepts, ${ofEvent}, ${ofTimer}, callback, event from a callback, cleanup${
      kind === "named" ? "" : ", input, entry"
    }`,
}), async (stage) => {
  const node = await stage.ready();
  const events = [{ type: "add" }, { type: "later", ms: 100 }, {
    type: "start",
    src: "callback",
    id: "c",
  }, { type: "cancel", id: "c" }];
  for (const by of tenants) {
    for (const event of events) {
      await stage.ask(node, by, event, by);
      await stage.wait(400);
    }
  }
});

scene(
  "a read in the same turn gets neither the index nor the result of a durable child",
  ["durable"],
  { own: "index, result" },
  async (stage) => {
    const node = await stage.ready();
    const states = {
      open: { on: { finish: "done" } },
      done: { type: "final" },
    } as const;
    const index = {
      n: ({ status }: any) =>
        Number(status === "done" && stage.note("index", "ann")),
    };
    node.host("child", createMachine({ initial: "open", states }), { index });
    const onDone = { actions: () => stage.note("result", "ann") };
    node.host(
      "parent",
      createMachine({ invoke: { src: "child", onDone } }, {
        actors: { child: fromDurable("child") },
      }),
    );
    await stage.settle(node.actor("parent", "1").create());
    await stage.wait(3_000);
    const { actors: [{ key }] } = await stage.settle(node.list("child"));
    const child = node.actor("child", key);
    await stage.settle(
      asEach((by) =>
        by === "ann" ? child.ask({ type: "finish" }) : child.snapshot()
      ),
    );
    await stage.wait(3_000);
  },
);

scene(
  "each timer of an actor keeps its tenant",
  kinds,
  { own: ofTimer },
  async (stage) => {
    const node = await stage.ready();
    await stage.settle(
      asEach((by) => stage.actor(node).ask({ type: "later", ms: 300, by })),
    );
    await stage.ask(node, "cy", { type: "later", ms: 100 }, "bob");
    await stage.ask(node, "ann", { type: "later", ms: 300 }, "bob");
    await stage.ask(node, "dan", { type: "noop" });
    await stage.wait(1_000);
  },
);

scene("a timer keeps its tenant when a later one takes its id", kinds, {
  own: ofTimer,
}, async (stage) => {
  const node = await stage.ready();
  for (const by of tenants) {
    await stage.ask(node, by, { type: "later", ms: 300, id: "same" });
  }
  await stage.wait(1_000);
});

for (const count of [17, 18]) {
  const isBeyond = count > 17;
  const name = isBeyond
    ? "exception: the timers beyond 16 share one tenant"
    : "16 timers keep their tenants, and so does a lone further one";
  scene(
    name,
    stored,
    { [isBeyond ? "foreign+own" : "own"]: "timer" },
    async (stage) => {
      const node = await stage.ready();
      // The second round shows that the shared tenant of the first is forgotten.
      for (const length of [17, count]) {
        for (let n = 0; n < length; n++) {
          await stage.ask(node, `t${length}-${n}`, {
            type: "later",
            ms: 1_000,
          });
        }
        await stage.wait(2_000);
      }
    },
  );
}

// An idle durable actor leaves the memory between 20 and 45 s, and the stage's saved ones after 60 s.
for (const seconds of [20, 45, 600]) {
  const name =
    `a timer of ${seconds} s never sees the tenant that keeps its node busy`;
  scene(
    name,
    kinds,
    (kind) => ({
      [seconds > 60 && stored.includes(kind) ? "start" : "own"]: ofTimer,
    }),
    async (stage) => {
      const node = await stage.ready(), ms = seconds * 1_000;
      for (const by of ["ann", "bob"]) {
        await stage.ask(node, by, { type: "later", ms }, by);
      }
      await stage.keepBusy(node, ms + 5_000, Math.max(5_000, ms / 20));
    },
  );
}

scene("a timer keeps its tenant when its step is retried", stored, {
  own: ofTimer,
}, async (stage) => {
  const node = await stage.ready();
  await stage.ask(node, "ann", { type: "later", ms: 100, fails: true });
  await stage.ask(node, "bob", { type: "later", ms: 150, fails: true });
  for (let n = 0; n < 20; n++) {
    await stage.wait(120);
    await stage.ask(node, "cy", { type: "noop" });
  }
  await stage.wait(20_000);
});

for (const [by, verdict] of [["ann", "own"], ["bob", "foreign"]] as const) {
  const name = `${
    by === "bob" ? "exception: " : ""
  }ann's callback and looping timer go on as ${by}, who loads their key`;
  scene(name, ["saved"], {
    [verdict]: "timer, action, callback, event from a callback",
  }, async (stage) => {
    const node = await stage.ready({ idleMs: 1_000 });
    await stage.ask(node, "ann", { type: "later", ms: 300, loops: true });
    await stage.ask(node, "ann", { type: "start", src: "callback" });
    await stage.wait(20_000);
    stage.verdicts.clear();
    await stage.ask(node, by, { type: "noop" });
    await stage.wait(700);
  });
}

scene("the cleanup of cancelled work sees the tenant who cancels it", kinds, {
  own: "abort of promise, cleanup",
}, async (stage) => {
  const node = await stage.ready(), actor = stage.actor(node);
  await stage.ask(node, "ann", {
    type: "start",
    src: "work",
    ms: 5_000,
    id: "w",
  });
  await stage.ask(node, "ann", { type: "start", src: "callback", id: "c" });
  await stage.wait(500);
  stage.cause = "bob";
  await stage.settle(
    asEach((by) =>
      by === "bob"
        ? Promise.all(["w", "c"].map((id) => actor.ask({ type: "cancel", id })))
        : actor.ask({ type: "noop" })
    ),
  );
  await stage.wait(100);
});

scene(
  "the cleanup of a deleted actor sees the tenant who deletes it",
  ["durable"],
  { own: "cleanup" },
  async (stage) => {
    const node = await stage.ready();
    await stage.ask(node, "ann", { type: "start", src: "callback" });
    await stage.wait(500);
    await stage.settle(
      tenant.run(stage.cause = "bob", () => stage.actor(node).delete()),
    );
  },
);

// A node's stop hands a durable actor over, which no caller has asked for.
for (
  const [kind, cause] of [["durable", undefined], ["saved", "dan"]] as const
) {
  scene(
    `when its node stops, a cleanup sees ${
      cause ? "the caller of stop()" : "the tenant of its work"
    }`,
    [kind],
    { own: "cleanup, abort of promise" },
    async (stage) => {
      const node = await stage.ready({}, { drain_ms: 100 });
      for (const src of ["callback", "work"]) {
        await stage.settle(asEach((by) =>
          stage.actor(node, by).ask({
            type: "start",
            src,
            id: src,
            ms: 60_000,
            by,
          })
        ));
      }
      await stage.wait(500);
      stage.cause = cause;
      await stage.settle(tenant.run("dan", () => node.stop()));
    },
  );
}

scene(
  "jobs keep their tenants while they wait for a limit or a retry, and when they time out",
  ["durable"],
  {
    own:
      "priority, limited job, retried job, retryIf, result, abort of timed job, failure",
  },
  async (stage) => {
    const node = await stage.ready();
    await stage.settle(asEach((by) =>
      stage.actor(node, by).ask({
        type: "start",
        src: "limited",
        ms: 50_000,
        by,
      })
    ));
    await stage.settle(
      asEach((by) =>
        stage.actor(node).ask({ type: "start", src: "flaky", by })
      ),
    );
    await stage.settle(asEach((by) =>
      stage.actor(node, "timed").ask({
        type: "start",
        src: "timed",
        ms: 5_000,
        by,
      })
    ));
    await stage.keepBusy(node, 200_000, 10_000);
  },
);

const backlogs = [
  [
    "exception: the oldest of 1,100 waiting jobs share one tenant",
    "foreign+own",
    (n: number) => `t${n}`,
  ],
  ...someOf(
    "a backlog of one tenant",
    [
      [
        "1,100 waiting jobs of one tenant keep it, if each has a call of run",
        "own",
        () => "ann",
      ],
      [
        "1,100 waiting jobs of one tenant keep it, if they share a call of run",
        "own",
        undefined,
      ],
    ] as const,
  ),
] as const;

for (const [name, verdict, ownerOf] of backlogs) {
  scene(name, ["durable"], { [verdict]: "limited job" }, async (stage) => {
    const node = await stage.ready(), warnings: string[] = [];
    node.events.subscribe(({ type, message }: any) =>
      type === "store_warning" && warnings.push(message)
    );
    await stage.ask(
      node,
      "ann",
      { type: "start", src: "limited", ms: 60_000 },
      "first",
    );
    const start = (n: number, by: string) =>
      stage.actor(node, `k${n}`).ask({
        type: "start",
        src: "limited",
        ms: 0,
        by,
      });
    const calls = tenant.run(
      "ann",
      () =>
        Array.from(
          { length: 1_100 },
          (_, n) =>
            ownerOf
              ? tenant.run(ownerOf(n), start, n, ownerOf(n))
              : start(n, "ann"),
        ),
    );
    await stage.settle(Promise.all(calls));
    await stage.wait(120_000);
    // Bun doesn't tell whether contexts differ. Deno tells only whether they come from one call of `run`.
    const { bun, deno } = process.versions,
      differ = !bun && (verdict !== "own" || !!deno && !!ownerOf);
    assert.deepEqual(
      warnings.map((text) => /^More than 1,000 durable actors wait/.test(text)),
      differ ? [true] : [],
    );
  });
}

scene(
  "schedules, and events that another process has stored, see the start",
  ["durable"],
  { start: ofEvent },
  async (stage) => {
    const node = await stage.ready();
    await stage.settle(
      asEach((by) =>
        stage.actor(node, by).schedule("s", { cron: "* * * * *" }, {
          type: "add",
          by,
        })
      ),
    );
    const other = await stage.start();
    await stage.settle(
      asEach((by) => stage.actor(other, by).enqueue({ type: "add", by })),
    );
    await stage.keepBusy(node, 130_000, 5_000);
  },
);

scene(
  "equal events get no tenant if another process has stored one of them",
  ["durable"],
  { "own+start": "action" },
  async (stage) => {
    const node = await stage.ready(), other = await stage.start();
    // Only the order tells whose each event is.
    const owners = ["bob", "ann", "cy"];
    const counting = createMachine({
      on: { add: { actions: () => stage.note("action", owners.shift()) } },
    });
    tenant.run("host", () => node.host("count", counting));
    await stage.wait(3_000);
    for (const by of [...owners]) {
      await stage.settle(
        tenant.run(
          by,
          () =>
            (by === "bob" ? other : node).actor("count", "a").enqueue({
              type: "add",
            }),
        ),
      );
    }
    await stage.wait(5_000);
  },
);

// A saved actor has no `retry()`: its next event starts new attempts.
scene(
  "the work and the overdue timer of a parked actor go on as the tenant who retries it",
  stored,
  (kind) => ({
    own: kind === "durable" ? "job, timer" : "job",
  }),
  async (stage) => {
    const node = await stage.ready();
    let isDown = true, by = "ann";
    const pay = fromPromise(() =>
      stage.note("job", by) && isDown
        ? Promise.reject(new Error("down"))
        : Promise.resolve()
    );
    const after = { 7_200_000: { actions: () => stage.note("timer", by) } };
    const isDurable = stage.kind === "durable",
      order = node.actor("order", "1");
    const machine = createMachine({
      invoke: { src: "pay" },
      ...isDurable && { after },
      on: { visit: { actions() {} } },
    }, { actors: { pay } });
    node.host(
      "order",
      machine,
      isDurable
        ? { work: { pay: { attempts: 1 } } }
        : { store: { everyMs: 100 }, idleMs: 60_000 },
    );
    await stage.settle(tenant.run(by, () => order.ask({ type: "visit" })));
    await stage.wait(7_300_000);
    stage.verdicts.clear();
    [isDown, by] = [false, "bob"];
    const resume = () =>
      isDurable ? order.retry() : order.ask({ type: "visit" });
    await stage.settle(
      asEach((each) => each === by ? resume() : order.snapshot()),
    );
    await stage.wait(500);
  },
);

for (const caller of ["bob", undefined]) {
  const resumed = "promise, workflow step, timer, action, result";
  const name = `after a restart, work and timers see the start${
    caller ? ", even if a call loads their actor" : ""
  }`;
  scene(
    name,
    stored,
    caller
      ? { own: "migrate", start: resumed }
      : { start: `migrate, ${resumed}` },
    async (stage) => {
      const first = await stage.ready({}, { drain_ms: 0 });
      const events = [{ type: "start", src: "work", ms: 4_000 }, {
        type: "later",
        ms: 3_000,
      }, { type: "start", src: "steps", id: "s", ms: 2_000 }];
      for (const event of events) await stage.ask(first, "ann", event, "ann");
      await stage.wait(200);
      await stage.settle(first.stop());
      const node = await stage.start();
      stage.verdicts.clear();
      stage.cause = caller;
      stage.host(node, {}, "2");
      if (caller) await stage.ask(node, caller, { type: "noop" }, "ann");
      await stage.keepBusy(node, 20_000, 500);
    },
  );
}

scene(
  "the hooks of an old state see the call that loads it",
  stored,
  (kind) => ({
    own: `migrate, action, store.list${
      kind === "durable" ? ", index, store.load" : ""
    }`,
  }),
  async (stage) => {
    const addAll = (node: any) =>
      stage.settle(
        asEach((by) => stage.actor(node, by).ask({ type: "add", by })),
      );
    const first = await stage.ready();
    await addAll(first);
    await stage.settle(first.stop());
    const node = await stage.start();
    stage.host(node, {}, "2");
    await stage.wait(3_000);
    stage.verdicts.clear();
    await addAll(node);
    await stage.settle(
      tenant.run(stage.cause = "ann", () => node.list("shop")),
    );
  },
);

scene(
  "the listener for a failure sees the tenant whose call has caused it",
  kinds,
  { own: "listener" },
  async (stage) => {
    const node = await stage.ready(), isDurable = stage.kind === "durable";
    node.events.subscribe(({ type }: any) =>
      /^actor_(crashed|suspended)/.test(type) && stage.note("listener", "bob")
    );
    // The caller of a durable actor gets the error of its own step, so let its work fail instead.
    const failing = isDurable
      ? { type: "start", src: "flaky", by: "bob" }
      : { type: "crash" };
    await stage.settle(
      asEach((by) =>
        stage.actor(node).send(by === "bob" ? failing : { type: "noop" })
      ),
    );
    await stage.wait(2_000);
  },
);

scene("a crashed key starts again as its next caller", ["keyed"], {
  own: "input, entry",
}, async (stage) => {
  const node = await stage.ready();
  await stage.ask(node, "ann", { type: "add" }, "ann");
  await assert.rejects(stage.ask(node, "bob", { type: "crash" }, "ann"));
  await stage.wait(2_000);
  stage.verdicts.clear();
  await stage.ask(node, "ann", { type: "add" }, "ann");
});

scene(
  "actors that were spawned in the node's context restart in it, except on Bun",
  ["named"],
  {
    [process.versions.bun ? "foreign" : "start"]: "entry",
  },
  async (stage) => {
    const machine = stage.machine("1"),
      intensity = { restarts: 0, withinMs: 1_000 };
    const node = await stage.start({}, (node) => {
      const team = node.supervisor("team", { strategy: "one_for_all" });
      for (const key of ["a", "b"]) {
        team.spawn(key, machine, { input: { key } });
      }
      node.spawn("alone", machine, { input: {} });
      node.spawn("slow", machine, { input: {}, intensity });
      node.spawn("pool", pool({ logic: machine, restart: "permanent" })).send({
        type: "pool.start",
        id: "a",
        input: {},
      });
    });
    stage.isWatching = true;
    const crash = { type: "crash" };
    for (const by of ["ann", "bob"]) {
      tenant.run(by, () => {
        for (const name of ["a", "alone", "slow"]) node.actor(name).send(crash);
        node.actor("pool").send({ type: "pool.send", id: "a", event: crash });
      });
      await stage.wait(5_000);
    }
  },
);

for (const [by, verdict] of [["ann", "own"], ["bob", "foreign"]] as const) {
  const name = `${
    by === "bob" ? "exception: " : ""
  }an actor that ann has spawned restarts as ${by}, who crashes it`;
  scene(name, ["named"], { [verdict]: "entry" }, async (stage) => {
    const node = await stage.ready();
    const actor = tenant.run(
      "ann",
      () => node.spawn("own", stage.machine("1"), { input: { key: "ann" } }),
    );
    stage.verdicts.clear();
    tenant.run(by, () => actor.send({ type: "crash" }));
    await stage.wait(100);
  });
}

scene("observers keep their own tenants", kinds, {
  own: "subscribe, on, waitFor",
}, async (stage) => {
  const node = await stage.ready(), actor = stage.actor(node);
  const subscriptions = await asEach((by) => [
    actor.subscribe(() => stage.note("subscribe", by)),
    actor.on("added", () => stage.note("on", by)),
  ]);
  const waits = asEach((by) =>
    actor.waitFor((now: any) => stage.note("waitFor", by) && now.context.last)
  );
  await stage.wait(500);
  await stage.ask(node, "dan", { type: "add" });
  await stage.settle(waits);
  await stage.wait(500);
  for (const each of subscriptions.flat()) each.unsubscribe();
});

scene("the listener for a failing store sees the start", stored, {
  start: "listener",
}, async (stage) => {
  const node = await stage.ready(), { append } = stage.memory;
  // The listener first gets the earlier events, in the context of this call.
  tenant.run(
    "host",
    () =>
      node.events.subscribe(({ type }: any) =>
        /store|problem/.test(type) && stage.note("listener")
      ),
  );
  stage.memory.append = () => Promise.reject(new Error("down"));
  await asEach((by) => stage.actor(node, by).send({ type: "add", by }));
  await stage.wait(20_000);
  stage.memory.append = append;
  await stage.wait(20_000);
});

scene("the cleanup of an idle key sees the start", ["keyed", "saved"], {
  start: "cleanup",
}, async (stage) => {
  const node = await stage.ready({ idleMs: 1_000 });
  for (const by of tenants) {
    await stage.ask(node, by, { type: "start", src: "callback" }, by);
    await stage.wait(300);
  }
  await stage.keepBusy(node, 10_000, 500);
});

for (const isAlone of [true, false]) {
  const name = isAlone
    ? "a tenant whose keys exceed keysMax cleans them up as itself"
    : "exception: a key that makes room cleans up as the tenant who needs it";
  scene(
    name,
    ["saved"],
    { [isAlone ? "own" : "foreign"]: "cleanup" },
    async (stage) => {
      const node = await stage.ready({ keysMax: 2 });
      for (const key of [...tenants, "dan"]) {
        await stage.ask(node, isAlone ? "ann" : key, {
          type: "start",
          src: "callback",
        }, key);
        await stage.wait(1_000);
      }
    },
  );
}

scene(
  "the listener for a dropped event sees no other tenant",
  kinds,
  (kind): Expected =>
    kind === "named"
      ? { start: "problem, dropped event" }
      : { start: "problem", own: "dropped event" },
  async (stage) => {
    const node = await stage.start(cluster);
    stage.isWatching = true;
    tenant.run("host", () =>
      node.events.subscribe(({ type, event }: any) => {
        if (type === "message_dropped") stage.note("dropped event", event);
        if (type.startsWith("problem")) stage.note("problem");
      }));
    for (const by of tenants) {
      tenant.run(by, () => stage.actor(node, by).send({ type: by }));
      await stage.wait(300);
    }
    await stage.wait(400_000);
  },
);

scene("the hooks of serve see their request", hosted, {
  own: "identify, authorize, guard, action, view",
}, async (stage) => {
  const node = await stage.ready();
  const shop = {
    events: ["add"],
    authorize: ({ caller }: any) => stage.note("authorize", caller),
    view: ({ context }: any, { caller }: any) =>
      stage.note("view", caller) && { context },
  };
  const identify = ({ headers }: Request) =>
    stage.note("identify", headers.get("x-user")!) && headers.get("x-user");
  const api: any = tenant.run(
    "host",
    () => serve(node, { shop } as any, { identify, batches: true }),
  );
  const actors = Object.fromEntries(tenants.map((by) => {
    const client: any = connect("http://localhost/api", {
      headers: { "x-user": by },
      fetch: (url, init) => tenant.run(by, () => api(new Request(url, init))),
    });
    return [by, client.actor("shop", "a")];
  }));
  let views = 0;
  const subscriptions = tenants.map((by) =>
    actors[by].subscribe(() => views++)
  );
  await eventually(() => assert.ok(views >= tenants.length));
  for (let round = 0; round < 2; round++) {
    await Promise.all(tenants.map((by) => actors[by].ask({ type: "add", by })));
  }
  for (const each of subscriptions) each.unsubscribe();
  await stage.wait(20);
}, { isReal: true });

// On Node and Bun, a real socket keeps the context of the request that has opened it.
for (const isEntering of [false, true]) {
  const name = `remote calls see the start, ${
    isEntering
      ? "even after one has used enterWith"
      : "and not the tenant who has connected"
  }`;
  scene(name, kinds, {
    start: isEntering ? "guard, timer" : `guard, ${ofTimer}, listener`,
  }, async (stage) => {
    const distribution = { cookie: "test", epmd_port: freePort() };
    const node = await stage.ready({}, {
      name: "here@127.0.0.1",
      distribution,
    });
    const other = await stage.start({
      name: "there@127.0.0.1",
      distribution,
      durable: undefined,
    });
    node.events.subscribe(({ type }: any) =>
      /^node_(down|disconnected)/.test(type) && stage.note("listener")
    );
    await tenant.run("ann", () => node.connect(other.name));
    await stage.ask(node, "dan", { type: "noop" });
    if (isEntering) stage.entering = ["assign", "promise", "timer"];
    for (
      const event of [{ type: "add" }, { type: "start", src: "work" }, {
        type: "later",
        ms: 20,
      }]
    ) {
      await asEach((by) =>
        stage.actor(other).ask({ ...event, by }, { timeoutMs: 60_000 })
      );
    }
    await eventually(() => assert.ok(stage.verdicts.has("timer")));
    // Longer than the timers and their work take, so that none is left at the end.
    await stage.wait(100);
    await other.stop();
    await eventually(() =>
      assert.ok(stage.verdicts.has("listener") && stage.verdicts.has("result"))
    );
  }, { isReal: true });
}

scene("a key that has moved here sees the start", ["keyed", "saved"], {
  start: `migrate, callback, event from a callback, ${ofTimer}`,
}, async (stage) => {
  const leaver = await stage.ready({}, { ...cluster, drain_ms: 300 });
  for (
    const event of [{ type: "later", ms: 10_000 }, {
      type: "start",
      src: "callback",
    }]
  ) {
    await stage.settle(
      asEach((by) => stage.actor(leaver, by).ask({ ...event, by })),
    );
  }
  await stage.wait(500);
  await moveOn(stage, leaver);
  await stage.wait(10_000);
});

// On Node 22, `enterWith` writes to the resource that stands for the start, which all these jobs and events share.
scene(
  "a resumed job that uses enterWith changes nothing for the next",
  stored,
  { start: "promise" },
  async (stage) => {
    const first = await stage.ready({}, { drain_ms: 0 });
    await stage.settle(
      asEach((by) =>
        stage.actor(first, by).ask({
          type: "start",
          src: "work",
          ms: 4_000,
          by,
        })
      ),
    );
    await stage.wait(200);
    await stage.settle(first.stop());
    const node = await stage.start();
    stage.verdicts.clear();
    stage.entering = ["promise"];
    stage.host(node);
    await stage.wait(20_000);
  },
);

scene(
  "a stored event that uses enterWith changes nothing for the next",
  ["durable"],
  { start: "action" },
  async (stage) => {
    await stage.ready();
    const other = await stage.start();
    stage.entering = ["action"];
    await stage.settle(
      asEach((by) => stage.actor(other).enqueue({ type: "add", by })),
    );
    await stage.wait(5_000);
  },
);

// The step that answers belongs to its own caller. Only the code that awaits the answer belongs to the one who has asked.
scene(
  "a late answer is computed as the tenant of its step, and received as the tenant who has asked",
  kinds,
  { own: "late answer, caller" },
  async (stage) => {
    const node = await stage.ready();
    const asked = tenant.run(
      "ann",
      () =>
        stage.actor(node).ask({ type: "wait" }).then(() =>
          stage.note("caller", "ann")
        ),
    );
    await stage.wait(1_000);
    await stage.ask(node, "bob", { type: "answer" });
    await stage.settle(asked);
  },
);

scene(
  "an actor that gets a late answer goes on as the tenant who has made it ask",
  kinds,
  { own: "late answer, result" },
  async (stage) => {
    const node = await stage.ready();
    const asking = fromPromise(() => stage.actor(node).ask({ type: "wait" }));
    const invoke = {
      src: "asking",
      onDone: { actions: () => stage.note("result", "ann") },
    };
    node.host("asker", createMachine({ invoke }, { actors: { asking } }));
    await stage.settle(
      tenant.run("ann", () => node.actor("asker", "1").create()),
    );
    await stage.wait(1_000);
    await stage.ask(node, "bob", { type: "answer" });
    await stage.wait(1_000);
  },
);
