/** One table of cases for all four kinds of actor: what an ask resolves to, refusals, children, and local delivery. */
import assert from "node:assert/strict";
import { postpone, reply } from "rookery";
import {
  type AnyActorScope,
  type AnyEventObject,
  type AnyStateMachine,
  emit,
  enqueueActions,
  forwardTo,
  fromCallback,
  fromPromise,
  raise,
  sendParent,
  sendTo,
  spawnChild,
} from "xstate";
import { someOf } from "../support/sim_scenario.ts";
import { kinds, name, storedKinds, testKinds, upTo } from "./cluster.ts";
import {
  answer,
  change,
  log,
  logAndAnswer,
  logs,
  machineOf,
  shop,
  type Step,
} from "./machines.ts";

interface Case {
  readonly machine: () => AnyStateMachine;
  readonly options?: object;
  /** Each is asked with its place, from 1 on, as `n`. Those in one list are asked at once; otherwise 100 ms pass. */
  readonly asks: readonly (string | readonly string[])[];
  /** For each ask: its reply, the `log` of its snapshot, or the code or message of its error. */
  readonly outcomes: readonly unknown[];
  /** The time that passes after the outcomes. */
  readonly afterMs?: number;
  /** The `log` at the end. */
  readonly log?: readonly unknown[];
  /** What the node reports as a failure. Default: nothing. */
  readonly reported?: RegExp;
  /** Whether a child fails. A named actor reports that even if it handles the error. */
  readonly failsChild?: true;
}

function on(
  transitions: object,
  more: object = {},
  actors = {},
): () => AnyStateMachine {
  return () => machineOf({ on: transitions, ...more }, actors);
}

function does(...actions: unknown[]): object {
  return { actions };
}

function refuse(): never {
  throw new Error("no");
}

function bug(): never {
  throw new TypeError("bug");
}

const keep = change(({ event }) => ({ caller: event.reply }));

function late(
  value: (step: Step) => unknown,
  to: (step: Step) => unknown = ({ context }) => context.caller,
): unknown {
  return reply(value as never, { to: to as never });
}

const byHand = ({ event }: Step) => event.reply(event.n);

/** Runs `child` until `close`, and forwards these types to it. */
function parentOf(
  child: AnyStateMachine,
  types: readonly string[],
  more: object = {},
  systemId: string = "child",
): () => AnyStateMachine {
  const forwards = types.map((type) => [type, does(forwardTo("child"))]);
  const invoke = { id: "child", src: "child", systemId };
  return () =>
    machineOf(
      {
        initial: "open",
        states: {
          open: {
            invoke,
            on: { ...Object.fromEntries(forwards), close: "closed" },
          },
          closed: {},
        },
        on: more,
      },
      { child },
    );
}

const tellsSold = sendParent(
  (({ event }: Step) => ({ type: "sold", n: event.n })) as never,
);

const opens = does(forwardTo("child"), answer(() => null));

/** Lets `buy` and `note` wait until `open`. `decide` answers the latest `buy`. */
function lateShop(): AnyStateMachine {
  return machineOf({
    initial: "closed",
    states: {
      closed: { on: { buy: postpone, note: postpone, open: "open" } },
      open: { on: { buy: does(keep), note: does(log), close: "closed" } },
    },
    on: { decide: does(late(() => "sold")) },
  });
}

/** Asks `pay`, which `pass` turns into a copy of the type `charge`. */
function copying(pass: (copy: never) => unknown): Case {
  const copy = ({ event }: Step) => ({ ...event, type: "charge" });
  return {
    machine: on({ pay: does(pass(copy as never)), charge: does(byHand) }),
    asks: ["pay", "pay"],
    outcomes: [1, 2],
  };
}

const cases: Record<string, Case> = {
  "each of three callers gets the snapshot of its own step": {
    machine: on({ draw: does(log) }),
    asks: [["draw", "draw", "draw"]],
    outcomes: [[1], [1, 2], [1, 2, 3]],
  },
  "a branch that forgets its reply rejects": {
    machine: on({
      pay: [{
        guard: ({ event }: Step) => event.n > 1,
        actions: logAndAnswer,
      }, does(log)],
    }),
    asks: ["pay", "pay"],
    outcomes: ["unanswered", 2],
    log: [1, 2],
  },
  "a branch that forgets a reply by hand rejects, once another has given one": {
    machine: on({
      pay: [{
        guard: ({ event }: Step) => event.n !== 2,
        actions: byHand,
      }, does(log)],
    }),
    asks: ["pay", "pay", "pay"],
    outcomes: [1, "unanswered", 3],
  },
  "a custom action answers each caller whose step it has taken": {
    machine: on({ book: does(log, byHand) }),
    asks: ["book", ["book", "book"]],
    outcomes: [1, 2, 3],
    log: [1, 2, 3],
  },
  "logging, copying or keeping an event promises no answer": {
    machine: on(
      {
        logged: does(({ event }: Step) => Object.entries(event).join(), log),
        copied: does(change(({ event }) => ({ last: { ...event } })), log),
        kept: does(change(({ event }) => ({ last: event })), log),
        given: { target: ".working", actions: log },
        audit: does(keep, late(() => 0)),
      },
      {
        initial: "idle",
        states: {
          idle: {},
          working: {
            invoke: { src: "work", input: ({ event }: Step) => event },
          },
        },
      },
      { work: fromPromise(() => new Promise(() => {})) },
    ),
    asks: ["logged", "copied", "kept", "given"],
    outcomes: [[1], [1, 2], [1, 2, 3], [1, 2, 3, 4]],
  },
  "a reply through an event that has got a snapshot throws": {
    machine: () => {
      let kept: AnyEventObject;
      return machineOf({
        on: {
          first: does(({ event }: Step) => kept = event),
          second: does(answer(() => kept.reply("too late"))),
        },
      });
    },
    asks: ["first", "second"],
    outcomes: [[], "The caller already got a snapshot"],
    reported: /already got a snapshot/,
  },
  "a late reply through a kept event throws": {
    machine: on({
      check: does(
        change(({ event }) => ({ jobs: [event] })),
        raise({ type: "decide" }, { delay: 10 }),
      ),
      decide: does(late(() => "yes", ({ context }) => context.jobs[0].reply)),
    }),
    asks: ["check"],
    outcomes: [[]],
    reported: /already got a snapshot/,
  },
  "a copy that names its reply can be answered later": {
    machine: on({
      check: does(
        change(({ event }) => ({ job: { ...event, reply: event.reply } })),
      ),
      decide: does(late(() => "yes", ({ context }) => context.job.reply)),
    }),
    asks: ["check", "decide"],
    outcomes: ["yes", []],
  },
  "a late reply for nobody gives a logged copy no reply": {
    machine: on({
      note: does(change(({ event }) => ({ last: { ...event } }))),
      decide: does(late(() => "yes")),
      flush: does(({ context }: Step) => context.last.reply?.("done"), log),
    }),
    asks: ["note", "decide", "flush", "note"],
    outcomes: [[], [], [3], [3]],
  },
  "a late reply for nobody takes one entry from a queue of callers": {
    machine: on({
      note: does(
        change(({ event }) => ({ last: { ...event }, queue: [null] })),
      ),
      check: does(
        change(({ context, event }) => ({
          queue: [...context.queue, event.reply],
        })),
      ),
      decide: does(
        late(({ event }) => event.n, ({ context }) => context.queue.shift()),
      ),
    }),
    asks: ["note", "check", "decide", "decide"],
    outcomes: [[], 4, [], []],
  },
  "a late reply for nobody leaves logged events alone": {
    machine: on({
      note: does(
        change(({ event }) => ({ audit: [{ ...event }, event] })),
        log,
      ),
      check: does(
        sendTo(({ self }) => self, { type: "job" }),
        answer(() => "sent"),
      ),
      job: does(change(({ event }) => ({ job: { ...event } }))),
      decide: does(log, late(() => "yes", ({ context }) => context.job.reply)),
    }),
    asks: ["note", "check", "decide", "note", "decide"],
    outcomes: [[1], "sent", [1, 3], [1, 3, 4], [1, 3, 4, 5]],
  },
  "an answer doesn't show what a later action changes in place": {
    machine: on({
      add: does(log),
      drain: does(
        answer(({ context }) => context.log),
        change(({ context }) => ({ log: context.log.fill(0) })),
      ),
    }),
    asks: ["add", "drain"],
    outcomes: [[1], [1]],
    log: [0],
  },
  "an ask behind the one that finishes its actor rejects": {
    machine: on(
      { finish: { target: ".over", actions: log } },
      { initial: "open", states: { open: {}, over: { type: "final" } } },
    ),
    asks: [["finish", "finish"]],
    outcomes: [[1], "ended"],
  },
  "a refusal reaches its caller, and undoes the step": {
    machine: on(
      {
        add: does(log),
        close: {
          target: ".closed",
          actions: [
            log,
            emit({ type: "closed" }),
            sendTo(({ self }) => self, { type: "add" }),
            answer(refuse),
          ],
        },
        state: does(
          reply(
            (({ self }: { self: { getSnapshot(): { value: string } } }) =>
              self.getSnapshot().value) as never,
          ),
        ),
      },
      {
        initial: "open",
        states: { open: { invoke: { src: "idle" } }, closed: {} },
      },
      { idle: fromCallback(() => {}) },
    ),
    asks: ["add", "close", "state", "add"],
    outcomes: [[1], "no", "open", [1, 4]],
  },
  "a refusal also undoes the step of a frozen actor": {
    machine: on({ add: does(log), pay: does(log, answer(refuse)) }),
    options: { freeze: true },
    asks: ["add", "pay", "add"],
    outcomes: [[1], "no", [1, 3]],
  },
  "a child that a refused step would have stopped keeps its systemId": {
    machine: parentOf(
      machineOf({ on: { get: does(answer(() => "here")) } }),
      [],
      {
        quit: { target: ".closed", actions: answer(refuse) },
        get: does(forwardTo(({ system }) => system.get("child"))),
      },
    ),
    asks: ["quit", "get"],
    outcomes: ["no", "here"],
  },
  "a postponed request can be refused": {
    machine: () =>
      shop([log, answer(({ event }) => event.n === 1 ? refuse() : event.n)]),
    asks: ["buy", "buy", "open"],
    outcomes: ["no", 2, []],
    log: [2],
  },
  "a child can refuse a request": {
    machine: parentOf(
      machineOf({
        on: {
          pay: does(answer(({ event }) => event.n === 1 ? refuse() : event.n)),
        },
      }),
      ["pay"],
    ),
    asks: ["pay", "pay"],
    outcomes: ["no", 2],
  },
  "a bug in the function of reply is reported too": {
    machine: on({
      add: does(log),
      get: does(
        log,
        answer(() => {
          throw new TypeError("bug");
        }),
      ),
    }),
    asks: ["add", "get"],
    outcomes: [[1], "bug"],
    log: [1],
    reported: /bug/,
  },
  "with `to`, the step of a refusal stays": {
    machine: on({ check: does(keep), decide: does(log, late(refuse)) }),
    asks: ["check", "decide"],
    outcomes: ["no", [2]],
  },
  "an ask gets the snapshot of the parent's step, and its event waits at the child":
    {
      machine: parentOf(shop(tellsSold), ["buy"], {
        open: opens,
        sold: does(log),
      }),
      asks: ["buy", "buy", "open"],
      outcomes: [[], [], null],
      log: [1, 2],
    },
  "a child that postpones a request answers it later": {
    machine: parentOf(shop(), ["buy", "open"]),
    asks: ["buy", "buy", "open"],
    outcomes: [1, 2, []],
  },
  "a full child makes its parent refuse, so that no accepted event is lost": {
    machine: parentOf(shop(tellsSold), [], {
      open: opens,
      order: does(
        sendTo("child", ({ event }: Step) => ({ type: "buy", n: event.n })),
      ),
      sold: does(log),
    }),
    options: { postponedMax: 2 },
    asks: ["order", "order", "order", "order", "open"],
    outcomes: [[], [], "busy", "busy", null],
    log: [1, 2],
  },
  "an ask rejects when the child that has kept its reply is stopped": {
    machine: parentOf(machineOf({ on: { find: does(keep) } }), ["find"]),
    asks: ["find", "close"],
    outcomes: ["unanswered", []],
  },
  "an ask rejects when the child at which its event waits is stopped": {
    machine: parentOf(shop(), ["buy"]),
    asks: ["buy", "close"],
    outcomes: ["unanswered", []],
  },
  "a parent that has kept the reply too answers after its child was stopped": {
    machine: parentOf(machineOf({ on: { find: does(keep) } }), [], {
      find: does(keep, forwardTo("child")),
      decide: does(late(() => "parent")),
    }),
    asks: ["find", "close", "decide"],
    outcomes: ["parent", [], []],
  },
  "a raised event waits if its state postpones it by name": {
    machine: () =>
      machineOf({
        initial: "closed",
        states: {
          closed: {
            on: {
              buy: postpone,
              order: does(raise({ type: "buy", n: 0 } as never)),
              open: "open",
            },
          },
          open: { on: { buy: does(log) } },
        },
      }),
    asks: ["order", "open"],
    outcomes: [[], []],
    log: [0],
  },
  "a branch of a wildcard that forgets its reply rejects": {
    machine: on({
      "pay.*": [{
        guard: ({ event }: Step) => event.n > 1,
        actions: logAndAnswer,
      }, does(log)],
    }),
    asks: ["pay.card", "pay.cash"],
    outcomes: ["unanswered", 2],
  },
  "a wildcard with a reply makes no request of a type that has its own transition":
    {
      machine: on({
        "*": does(answer(() => "unknown")),
        "note.*": does(log),
        add: does(log),
      }),
      asks: ["add", "note.it", "other"],
      outcomes: [[1], [1, 2], "unknown"],
    },
  "a named action with parameters makes a request": {
    machine: () =>
      on({
        pay: [{
          guard: ({ event }: Step) => event.n > 1,
          actions: { type: "confirm", params: 1 },
        }, does(log)],
      })().provide({ actions: { confirm: answer(() => "paid") as never } }),
    asks: ["pay", "pay"],
    outcomes: ["unanswered", "paid"],
  },
  "a request that a guard turns down is unhandled": {
    machine: on({ pay: { guard: () => false, actions: logAndAnswer } }),
    asks: ["pay"],
    outcomes: ["unhandled"],
  },
  "a request that finishes its actor without an answer rejects": {
    machine: on(
      { pay: [{ guard: () => false, actions: logAndAnswer }, ".over"] },
      { initial: "open", states: { open: {}, over: { type: "final" } } },
    ),
    asks: ["pay"],
    outcomes: ["unanswered"],
  },
  "what an actor sends itself at once belongs to the step": {
    machine: on({
      add: does(
        log,
        sendTo(({ self }) => self, { type: "more", n: 0 } as never),
      ),
      more: does(log),
    }),
    asks: ["add"],
    outcomes: [[1, 0]],
  },
  "what a child sends back at once belongs to the step": {
    machine: parentOf(machineOf({ on: { buy: does(tellsSold) } }), ["buy"], {
      sold: does(log),
    }),
    asks: ["buy"],
    outcomes: [[1]],
  },
  "a promise is an answer": {
    machine: on({
      get: does(log, answer(({ event }) => Promise.resolve(event.n))),
    }),
    asks: [["get", "get"]],
    outcomes: [1, 2],
  },
  "a promise answers a postponed request": {
    machine: () => shop(answer(({ event }) => Promise.resolve(event.n))),
    asks: ["buy", "open"],
    outcomes: [1, []],
  },
  "a promise answers although its step has finished the actor": {
    machine: on(
      {
        get: {
          target: ".over",
          actions: answer(() => Promise.resolve("last")),
        },
      },
      { initial: "open", states: { open: {}, over: { type: "final" } } },
    ),
    asks: ["get"],
    outcomes: ["last"],
  },
  "with a rejected promise, the step stays": {
    machine: on({
      pay: does(log, answer(() => Promise.reject(new Error("no")))),
    }),
    asks: ["pay"],
    outcomes: ["no"],
    log: [1],
  },
  "a late answer by hand doesn't leave a step that is refused": {
    machine: on({
      check: does(keep),
      yes: does(({ context }: Step) => context.caller("yes"), answer(refuse)),
      decide: does(late(() => "later")),
    }),
    asks: ["check", "yes", "decide"],
    outcomes: ["later", "no", []],
  },
  "a late answer with `to` doesn't leave a step that is refused": {
    machine: on({
      check: does(keep),
      yes: does(late(() => "yes"), answer(refuse)),
      decide: does(late(() => "later")),
    }),
    asks: ["check", "yes", "decide"],
    outcomes: ["later", "no", []],
  },
  "a refusal replaces an answer that its step has given by hand": {
    machine: on({ pay: does(log, byHand, answer(refuse)) }),
    asks: ["pay"],
    outcomes: ["no"],
    log: [],
  },
  "a refusal needs no instance of Error": {
    machine: on({
      pay: does(
        log,
        answer(() => {
          throw "no";
        }),
      ),
    }),
    asks: ["pay"],
    outcomes: ["no"],
    log: [],
  },
  "a refusal in the entry of a state undoes the step": {
    machine: on(
      { pay: { target: ".paid", actions: log } },
      {
        initial: "open",
        states: { open: {}, paid: { entry: answer(refuse) } },
      },
    ),
    asks: ["pay", "pay"],
    outcomes: ["no", "no"],
    log: [],
  },
  "a refusal within enqueueActions undoes the step": {
    machine: on({
      pay: does(enqueueActions(({ enqueue }) => {
        enqueue(log as never);
        enqueue(answer(refuse) as never);
      })),
    }),
    asks: ["pay"],
    outcomes: ["no"],
    log: [],
  },
  "a refused step neither sets nor cancels a timer": {
    machine: on(
      { leave: ".gone", set: does(logs(() => "set")) },
      {
        initial: "here",
        states: {
          here: { after: { 60_000: does(logs(() => "kept")) } },
          gone: {
            entry: [raise({ type: "set" }, { delay: 1 }), answer(refuse)],
          },
        },
      },
    ),
    asks: ["leave"],
    outcomes: ["no"],
    afterMs: 60_000,
    log: ["kept"],
  },
  "a child that a refused step would have started leaves its systemId free": {
    machine: on(
      {
        start: does(
          spawnChild("child", { id: "child", systemId: "child" }),
          answer(({ event }) => event.n === 1 ? refuse() : "started"),
        ),
        has: does(
          reply(
            (({ system }: AnyActorScope) => !!system.get("child")) as never,
          ),
        ),
      },
      {},
      { child: machineOf({}) },
    ),
    asks: ["start", "has", "start", "has"],
    outcomes: ["no", false, "started", true],
  },
  "a refused step leaves no raised event waiting": {
    machine: () =>
      machineOf({
        initial: "closed",
        states: {
          closed: {
            on: {
              buy: postpone,
              order: does(
                raise({ type: "buy", n: 0 } as never),
                raise({ type: "check" } as never),
              ),
              check: does(answer(refuse)),
              open: "open",
            },
          },
          open: { on: { buy: does(log) } },
        },
      }),
    asks: ["order", "open"],
    outcomes: ["no", []],
    log: [],
  },
  "a refusal leaves the other callers waiting": {
    machine: on({
      check: does(keep),
      pay: does(answer(refuse)),
      decide: does(late(() => "later")),
    }),
    asks: ["check", "pay", "decide"],
    outcomes: ["later", "no", []],
  },
  "a child's refusal undoes its own step, and leaves it running": {
    machine: parentOf(
      machineOf({
        on: {
          pay: does(
            log,
            answer(({ event, context }) =>
              event.n === 2 ? refuse() : context.log
            ),
          ),
        },
      }),
      [],
      { pay: does(log, forwardTo("child")) },
    ),
    asks: ["pay", "pay", "pay"],
    outcomes: [[1], "no", [1, 3]],
    log: [1, 2, 3],
  },
  "a child can refuse a request that it has postponed": {
    machine: parentOf(
      shop(answer(({ event }) => event.n === 1 ? refuse() : event.n)),
      ["buy", "open"],
    ),
    asks: ["buy", "buy", "open"],
    outcomes: ["no", 2, []],
  },
  "a bug in a late reply is reported too": {
    machine: on({ check: does(keep), decide: does(log, late(bug)) }),
    asks: ["check", "decide"],
    outcomes: ["bug", [2]],
    reported: /bug/,
  },
  "a promise that a refused step has given doesn't answer": {
    machine: on({
      check: does(keep),
      yes: does(
        ({ context }: Step) => context.caller(Promise.resolve("yes")),
        answer(refuse),
      ),
      decide: does(late(() => "later")),
    }),
    asks: ["check", "yes", "decide"],
    outcomes: ["later", "no", []],
  },
  "a late answer leaves the step that finishes its actor": {
    machine: on(
      {
        check: does(keep),
        decide: { target: ".over", actions: late(() => "last") },
      },
      { initial: "open", states: { open: {}, over: { type: "final" } } },
    ),
    asks: ["check", "decide"],
    outcomes: ["last", []],
  },
  "a refused step doesn't finish its actor": {
    machine: on(
      { add: does(log), quit: { target: ".over", actions: answer(refuse) } },
      { initial: "open", states: { open: {}, over: { type: "final" } } },
    ),
    asks: ["quit", "add"],
    outcomes: ["no", [2]],
  },
  "a refusal in a child is no error for its parent": {
    machine: on(
      { pay: does(forwardTo("child")) },
      {
        invoke: {
          id: "child",
          src: "child",
          onError: does(logs(() => "error")),
        },
      },
      { child: machineOf({ on: { pay: does(answer(refuse)) } }) },
    ),
    asks: ["pay", "pay"],
    outcomes: ["no", "no"],
    log: [],
  },
  "a child's refused step starts no child of its own": {
    machine: parentOf(
      on(
        {
          start: does(
            spawnChild("part", { id: "part", systemId: "part" }),
            answer(({ event }) => event.n === 1 ? refuse() : "started"),
          ),
        },
        {},
        { part: machineOf({}) },
      )(),
      ["start"],
    ),
    asks: ["start", "start"],
    outcomes: ["no", "started"],
  },
  "a bug in an async reply is reported too": {
    machine: on({ get: does(log, answer(() => Promise.resolve().then(bug))) }),
    asks: ["get"],
    outcomes: ["bug"],
    log: [1],
    reported: /bug/,
  },
  "an ask rejects when the grandchild that has its reply is stopped": {
    machine: parentOf(
      parentOf(machineOf({ on: { find: does(keep) } }), ["find"], {}, "part")(),
      ["find"],
    ),
    asks: ["find", "close"],
    outcomes: ["unanswered", []],
  },
  "an ask rejects when the child that has its reply finishes": {
    machine: parentOf(
      machineOf({
        initial: "open",
        states: { open: {}, over: { type: "final" } },
        on: { find: does(keep), quit: ".over" },
      }),
      ["find", "quit"],
    ),
    asks: ["find", "quit"],
    outcomes: ["unanswered", []],
  },
  "an ask rejects when the child that has its reply crashes": {
    machine: on(
      { "*": does(forwardTo("child")) },
      {
        invoke: {
          id: "child",
          src: "child",
          onError: does(logs(() => "error")),
        },
      },
      {
        child: machineOf({
          on: { find: does(keep), fail: does(change(refuse)) },
        }),
      },
    ),
    asks: ["find", "fail"],
    outcomes: ["unanswered", ["error"]],
    failsChild: true,
  },
  "an ask rejects when the promise that has its reply settles without an answer":
    {
      machine: on(
        { find: ".busy" },
        {
          initial: "idle",
          states: {
            idle: {},
            busy: {
              invoke: {
                src: "work",
                input: ({ event }: Step) => ({
                  n: event.n,
                  caller: event.reply,
                }),
                onDone: "idle",
                onError: "idle",
              },
            },
          },
        },
        {
          work: fromPromise(async ({ input }: { input: Step["event"] }) => {
            const n = await input.n;
            if (n === 2) refuse();
            if (n === 3) input.caller("found");
          }),
        },
      ),
      asks: ["find", "find", "find"],
      outcomes: ["unanswered", "unanswered", "found"],
      failsChild: true,
    },
  "a late answer leaves the step that handles the error of a promise": {
    machine: on(
      { find: { target: ".busy", actions: keep } },
      {
        initial: "idle",
        states: {
          idle: {},
          busy: {
            invoke: {
              src: "work",
              onError: { target: "idle", actions: late(() => "failed") },
            },
          },
        },
      },
      { work: fromPromise(() => Promise.reject(new Error("no"))) },
    ),
    asks: ["find"],
    outcomes: ["failed"],
    failsChild: true,
  },
  "a child that forgets its reply makes the ask reject": {
    machine: parentOf(
      machineOf({
        on: {
          pay: [{
            guard: ({ event }: Step) => event.n === 2,
            actions: logAndAnswer,
          }, does(log)],
        },
      }),
      ["pay"],
    ),
    asks: ["pay", "pay", "pay"],
    outcomes: ["unanswered", 2, "unanswered"],
  },
  "a child that answers late makes no request of another type that it postpones":
    {
      machine: parentOf(lateShop(), ["buy", "note", "open", "decide"]),
      asks: ["note", "buy", "open", "decide", "note"],
      outcomes: [[], "sold", [], [], []],
    },
  "an ask rejects when the child that has postponed it forgets its reply": {
    machine: parentOf(
      shop(enqueueActions(({ enqueue, event }) => {
        if (Object(event).n === 2) enqueue(answer(() => "sold") as never);
      })),
      ["open"],
      {
        buy: [
          { guard: () => false, actions: logAndAnswer },
          does(forwardTo("child")),
        ],
      },
    ),
    asks: ["buy", "buy", "open"],
    outcomes: ["unanswered", "sold", []],
  },
  "a child that postpones a request answers it within enqueueActions": {
    machine: parentOf(
      shop(enqueueActions(({ enqueue }) => enqueue(answer(() => 0) as never))),
      ["buy", "open"],
    ),
    asks: ["buy", "open"],
    outcomes: [0, []],
  },
  "a child that has answered by hand does so for a request that it postpones": {
    machine: parentOf(shop(byHand), ["buy", "open"], {
      shut: does(sendTo("child", { type: "close" })),
    }),
    asks: ["open", "buy", "shut", "buy", "open"],
    outcomes: [[], 2, [], 4, []],
  },
  "a grandchild answers a request that has waited at the child": {
    machine: parentOf(
      shop(forwardTo("till"), {
        invoke: { id: "till", src: on({ buy: does(...logAndAnswer) })() },
      }),
      ["buy", "open"],
    ),
    asks: ["buy", "open"],
    outcomes: [1, []],
  },
  "a raised copy of an event has its reply": copying(raise),
  "a copy that is raised within enqueueActions has its reply": copying((copy) =>
    enqueueActions(({ enqueue, event }) =>
      enqueue.raise((copy as (step: object) => never)({ event }))
    )
  ),
  "a copy that an actor sends itself has its reply": copying((copy) =>
    sendTo(({ self }) => self, copy)
  ),
  "a promise that returns its reply has passed it on": {
    machine: on(
      { find: ".busy", found: does(answer(() => "found")) },
      {
        initial: "idle",
        states: {
          idle: {},
          busy: {
            invoke: {
              src: "work",
              input: ({ event }: Step) => ({ reply: event.reply }),
              onDone: does(raise(
                (({ event }: Step) => ({
                  ...event.output,
                  type: "found",
                })) as never,
                { delay: 10 },
              )),
            },
          },
        },
      },
      { work: fromPromise(({ input }) => Promise.resolve(input)) },
    ),
    asks: ["find"],
    outcomes: ["found"],
  },
  "postponedMax counts an actor and its children together": {
    machine: parentOf(shop(tellsSold), ["buy"], {
      open: opens,
      sold: does(log),
      hold: postpone,
    }),
    options: { postponedMax: 2 },
    asks: ["buy", "buy", "hold", "buy", "open"],
    outcomes: [[], [], "busy", "busy", null],
    log: [1, 2],
  },
};

// deno-lint-ignore no-explicit-any
function outcomeOf(asked: Promise<any>): Promise<unknown> {
  return asked.then(
    (value) => value?.context?.log ?? value,
    ({ code, message }) =>
      /^(exit|noproc)$/.test(code) ? "ended" : code ?? message.split(",")[0],
  );
}

const settings = ["its own", "another"].flatMap((place) =>
  kinds.map((kind) => [kind, place] as const)
);

for (const [sentence, each] of Object.entries(cases)) {
  for (const [kind, place] of someOf(sentence, settings)) {
    testKinds([kind], `${sentence}, from ${place} node`, async (cluster) => {
      const { host, caller } = await cluster.run(each.machine(), each.options);
      const actor = cluster.actorAt(place === "another" ? caller : host);
      const outcomes: Promise<unknown>[] = [];
      await cluster.settle(actor.snapshot());
      for (const types of each.asks) {
        for (const type of [types].flat()) {
          outcomes.push(outcomeOf(actor.ask({ type, n: outcomes.length + 1 })));
        }
        await cluster.advance(100);
      }
      assert.deepEqual(
        await cluster.settle(Promise.all(outcomes)),
        each.outcomes,
      );
      await cluster.advance(each.afterMs ?? 0);
      if (each.log) {
        assert.deepEqual((await cluster.contextOf(actor)).log, each.log);
      }
      const failures = cluster.events.filter(({ type }) =>
        /crashed|listener_failed|refused/.test(type)
      );
      if (each.reported) assert.match(JSON.stringify(failures), each.reported);
      else {
        const expected = each.failsChild && cluster.kind === "named" ? 1 : 0;
        assert.equal(failures.length, expected, JSON.stringify(failures));
      }
    });
  }
}

testKinds(
  kinds,
  "no answer leaves a step that fails later",
  async (cluster) => {
    const { actor } = await cluster.run(
      on({
        book: does(...logAndAnswer, change(refuse)),
        hold: does(change((step) => (byHand(step), {})), change(refuse)),
      })(),
    );
    for (const type of ["book", "hold"]) {
      await assert.rejects(cluster.settle(actor.ask({ type, n: 1 })), /no$/);
    }
    assert.deepEqual((await cluster.contextOf(actor)).log, []);
  },
);

testKinds(
  storedKinds,
  "no late answer leaves a step that is undone by what it sends to its actor",
  async (cluster) => {
    const { actor } = await cluster.run(
      on({
        check: does(keep),
        yes: does(
          late(() => "yes"),
          sendTo(({ self }) => self, { type: "bad" }),
        ),
        bad: does(change(refuse)),
        decide: does(late(() => "later")),
      })(),
    );
    const checked = actor.ask({ type: "check" });
    await assert.rejects(cluster.settle(actor.ask({ type: "yes" })), /no$/);
    actor.send({ type: "decide" });
    assert.equal(await cluster.settle(checked), "later");
  },
);

testKinds(
  ["keyed", "saved"],
  "a refusal for a caller that has left is reported after a move",
  async (cluster) => {
    const machine = on({ check: does(keep), decide: does(late(refuse)) })();
    const { actor, host } = await cluster.run(machine);
    const checked = actor.ask({ type: "check" }, { timeoutMs: 100 });
    assert.deepEqual(await cluster.outcomes([checked]), ["timeout"]);
    await cluster.startHost(machine);
    await cluster.stop(host);
    await cluster.settle(actor.ask({ type: "decide" }));
    await cluster.advance(100);
    const crashes = cluster.events.filter(({ type }) =>
      type === "actor_crashed"
    );
    assert.match(JSON.stringify(crashes), /"reason":"[^"]*no"/);
  },
);

testKinds(
  kinds,
  "an error in the first reply fails the start",
  async (cluster) => {
    const node = await cluster.start();
    await assert.rejects(async () => {
      cluster.host(
        node,
        machineOf({ entry: answer(refuse), on: { add: does(log) } }),
      );
      await cluster.settle(cluster.actorAt(node).ask({ type: "add" }));
    }, (error: Error) => /\bno$/.test(String(error.cause ?? error)));
  },
);

testKinds(
  kinds,
  "a custom action that takes a reply gets its caller no snapshot",
  async (cluster) => {
    const { actor } = await cluster.run(
      on({ get: does(({ event }: Step) => event.reply) })(),
    );
    // Only a durable actor knows that no closure will answer.
    const code = cluster.kind === "durable" ? "unanswered" : "timeout";
    const asked = [actor.ask({ type: "get" }), actor.ask({ type: "get" })];
    assert.deepEqual(await cluster.outcomes(asked), [code, code]);
  },
);

testKinds(
  ["durable"],
  "a promise from a custom action, for an unknown request, names the right form",
  async (cluster) => {
    const { actor } = await cluster.run(
      on({ get: does(({ event }: Step) => event.reply(Promise.resolve(1))) })(),
    );
    const asked = actor.ask({ type: "get" });
    assert.deepEqual(await cluster.outcomes([asked]), ["unanswered"]);
    assert.match(JSON.stringify(cluster.events), /Use the action `reply`/);
  },
);

testKinds(kinds, "a refusal leaves the running work alone", async (cluster) => {
  const seen: string[] = [];
  const work = fromCallback(() => {
    seen.push("started");
    return () => seen.push("stopped");
  });
  const { actor } = await cluster.run(
    on(
      {
        pay: does(answer(refuse)),
        quit: { target: ".closed", actions: answer(refuse) },
      },
      {
        initial: "open",
        states: { open: { invoke: { src: "work" } }, closed: {} },
      },
      { work },
    )(),
  );
  for (const type of ["pay", "quit"]) {
    await assert.rejects(cluster.settle(actor.ask({ type })), /^Error: no$/);
  }
  await cluster.advance(5_000);
  assert.deepEqual(seen, ["started"]);
});

testKinds(kinds, "an event that was sent has no reply", async (cluster) => {
  const note = change(({ context, event }) => ({
    log: [...context.log, typeof event.reply],
  }));
  const { actor } = await cluster.run(
    on({ print: does(note, answer(() => "done")) })(),
  );
  await cluster.settle(actor.ask({ type: "print" }));
  actor.send({ type: "print" });
  assert.deepEqual((await cluster.contextOf(actor)).log, [
    "function",
    "undefined",
  ]);
});

testKinds(
  kinds,
  "an event passes through a chain of 600 actors",
  async (cluster) => {
    const node = await cluster.start(), isNamed = cluster.kind === "named";
    const link = (n: number) =>
      isNamed ? node.actor(`${name}${n}`) : node.actor(name, `${n}`);
    let reached = 0;
    const machine = on({
      token: {
        guard: ({ event }: Step) => (reached = event.n) < 600,
        actions: sendTo(
          ({ event }: Step) => link(event.n + 1).ref,
          ({ event }: Step) => ({ type: "token", n: event.n + 1 }),
        ),
      },
    })();
    if (isNamed) {
      for (const n of upTo(600)) {
        node.spawn(
          `${name}${n}`,
          machine,
        );
      }
    } else cluster.host(node, machine);
    link(1).send({ type: "token", n: 1 });
    await cluster.advance(60_000);
    assert.equal(reached, 600);
    assert.deepEqual(
      cluster.events.filter(({ type }) => type === "actor_crashed"),
      [],
    );
  },
);
