import {
  type AnyStateMachine,
  assign,
  createMachine,
  fromPromise,
  sendTo,
} from "xstate";
import { MemoryStore, refTo } from "rookery/durable";
import {
  A,
  B,
  durable,
  fail,
  hosting,
  ignore,
  joining,
  kinds,
  order,
  room,
  type Scene,
} from "../scene.ts";
import { healthy, incidents } from "./drill.ts";

/** Enters the state `busy` every 20 seconds. */
function ticking(
  busy: object,
  actions: () => unknown = ignore,
): AnyStateMachine {
  return createMachine({
    initial: "idle",
    on: { get: { actions: ignore } },
    states: {
      idle: { after: { 20_000: { target: "busy", actions } } },
      busy: { after: { 1_000: "idle" }, ...busy },
    },
  });
}

const mailing = createMachine({
  on: { get: { actions: sendTo(refTo("mail", "1"), { type: "add" }) } },
});

for (const kind of kinds) {
  /** Builds an actor that gets an event every ten seconds. */
  const used =
    (machineOf: (s: Scene) => AnyStateMachine, how: "ask" | "send" = "ask") =>
    async (s: Scene): Promise<void> => {
      const desk = await s.desk(kind, machineOf(s));
      s.often(() => desk[how]({ type: "get" }));
    };
  const bug = (s: Scene) => (): boolean => !s.isBroken || fail("bug");
  const picky = (s: Scene): AnyStateMachine =>
    createMachine({ on: { get: { guard: bug(s), actions: ignore } } });
  const throws = { says: [/desk/, /bug/], hasPlace: true, withinS: 40 };
  const pages = "work_failing";
  incidents({
    [`${kind}: each call throws`]: {
      ...throws,
      pages: false,
      build: used(picky),
    },
    [`${kind}: each event throws`]: {
      ...throws,
      pages: false,
      build: used(picky, "send"),
    },
    [`${kind}: the transition of a timer throws`]: {
      ...throws,
      pages,
      build: used((s) =>
        ticking({ always: { guard: bug(s), target: "idle" } })
      ),
    },
    [`${kind}: the action of a timer rejects`]: {
      ...throws,
      pages,
      build: used((s) => ticking({}, () => s.call("bug"))),
    },
    [`${kind}: work rejects`]: {
      ...throws,
      pages,
      build: used((s) =>
        ticking({
          after: {},
          invoke: { src: fromPromise(() => s.call("bug")), onDone: "idle" },
        })
      ),
    },
    [`${kind}: work rejects, and a timer ends its attempts`]: {
      ...throws,
      pages: kind === "spawned" || kind === "memory" ? pages : false,
      build: used((s) =>
        ticking({ invoke: { src: fromPromise(() => s.call("bug")) } })
      ),
    },
  });
  // A durable actor replies within its step.
  if (kind !== "durable") {
    incidents({
      [`${kind}: the calls to a single actor hang`]: {
        says: [/: calls desk/],
        withinS: 150,
        pages: "calls_unanswered",
        build: used((s) =>
          createMachine({
            on: {
              get: {
                actions: ({ event }) =>
                  event.reply(s.isBroken ? new Promise(ignore) : 1),
              },
            },
          })
        ),
      },
    });
  }
  healthy({
    async [`${kind}: the machine handles the errors of its work`](s, watch) {
      s.isBroken = true;
      await used(() =>
        ticking({
          invoke: { src: fromPromise(() => s.call("off")), onError: "idle" },
        })
      )(s);
      await watch(420);
    },
  });
  if (kind === "spawned") continue;
  incidents({
    [`${kind}: no key starts`]: {
      ...throws,
      pages,
      async build(s) {
        const desk = await s.desk(
          kind,
          createMachine({
            context: () => ({ ok: bug(s)() }),
            on: { get: { actions: ignore } },
          }),
        );
        s.often(() => s.isBroken && desk.ask({ type: "get" }));
      },
    },
  });
  healthy({
    async [`${kind}: callers use invalid keys`](s, watch) {
      await s.desk(kind, createMachine({ context: () => fail("invalid") }));
      const { node } = s.members[0]!;
      node.host("room", room, {
        ...hosting[kind],
        input: () => fail("invalid"),
      });
      s.often((round) => node.actor("desk", `${round}`).ask({ type: "add" }));
      s.often(() => node.actor("room", "undefined").ask({ type: "add" }));
      await watch(420);
    },
  });
  if (kind === "memory") continue;
  incidents({
    [`${kind}: no node hosts the recipient of sendTo`]: {
      says: [/sent_events mail/, /(hosts|awaited) mail/],
      withinS: 120,
      pages: false,
      async build(s) {
        const desk = await s.desk(kind, mailing);
        return {
          begin: () => desk.send({ type: "get" }),
          repair: () => s.members[0]!.node.host("mail", room),
        };
      },
    },
    [`${kind}: the host for sendTo stops`]: {
      says: [/sent_events mail/],
      withinS: 180,
      pages: false,
      async build(s) {
        const a = await s.start(A, durable()),
          b = await s.start(B, joining(a.name));
        a.host("desk", mailing, hosting[kind]);
        b.host("mail", room, hosting.memory);
        s.often(() => a.actor("desk", "1").ask({ type: "get" }));
        return {
          begin: () => s.stop(b),
          repair: () => a.host("mail", room, hosting.memory),
        };
      },
    },
    [`${kind}: the store takes no writes, and only timers run`]: {
      says: [/disk full/],
      withinS: 60,
      pages: "store_failed",
      async build(s) {
        const desk = await s.desk(
          kind,
          ticking({}),
          s.store(/^append/, "disk full"),
        );
        await s.sim.settle(desk.ask({ type: "get" }));
      },
    },
    [`${kind}: a timer fails until its actor is parked`]: {
      says: [/desk/, /parked/],
      withinS: 600,
      pages: "actors_parked",
      async build(s) {
        const desk = await s.desk(
          kind,
          ticking({ always: { guard: bug(s), target: "idle" } }),
        );
        const get = () => desk.ask({ type: "get" });
        await s.sim.settle(get());
        return {
          repair: () => s.sim.settle(kind === "saved" ? get() : desk.retry()),
        };
      },
    },
    [`${kind}: a stored state no longer fits`]: {
      says: [/: actors desk/],
      withinS: 30,
      pages,
      async build(s) {
        const store = new MemoryStore(),
          before = await s.desk(
            kind,
            createMachine({
              initial: "old",
              states: { old: {} },
              on: { get: { actions: assign({ n: 1 }) } },
            }),
            store,
          );
        await s.sim.settle(before.ask({ type: "get" }));
        await s.stop(s.members[0]!.node);
        const desk = await s.desk(kind, order(room), store);
        s.often(() => s.isBroken && desk.ask({ type: "pay" }));
      },
    },
  });
}
