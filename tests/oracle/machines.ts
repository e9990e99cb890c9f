/**
 * Builds the XState machine of a plan. It uses nothing of Rookery.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any -- random machines have no types
import {
  type AnyActorLogic,
  type AnyActorRef,
  type AnyStateMachine,
  assign,
  cancel,
  createMachine,
  enqueueActions,
  fromCallback,
  fromEventObservable,
  fromObservable,
  fromPromise,
  fromTransition,
  raise,
  sendTo,
  spawnChild,
} from "xstate";
import {
  type ActionPlan,
  type ChildPlan,
  type StatePlan,
  statesIn,
  type Target,
  type TransitionPlan,
} from "./plans.ts";

/** Running work, which the test controls. */
export interface Work {
  readonly self: AnyActorRef;
  readonly succeed?: () => void;
  readonly fail?: () => void;
  readonly emit?: (type: string) => void;
}

/** Everything outside a machine. */
export class Outside {
  readonly lines: string[] = [];
  readonly work = new Map<string, Work>();
  /** The machines in which something ran that a deployment has added. */
  readonly added: string[] = [];
  /** Work stops and starts again meanwhile, which is no difference. */
  isRestarting = false;
  /** Stands for XState's counter of ids, which starts anew in each process. */
  ids = 0;

  /** An action or work sends an event while the machine is in a step. */
  send(send: () => void, _work?: AnyActorRef): void {
    send();
  }

  /** An action or work throws while the machine is in a step. */
  throw(_self: AnyActorRef, error: Error): void {
    throw error;
  }
}

/** Transitions that a machine takes at most, by level, so that all loops end. */
const TRANSITIONS_MAX = [60, 12, 6];

/** Results are instances, which can't be stored. Machines keep only their text. */
class Receipt {
  readonly text = "paid";
}

export function machineOf(
  plans: readonly StatePlan[],
  outside: Outside,
): AnyStateMachine {
  const machine: any = levelOf(plans, 0, outside);
  for (
    const [method, at] of [
      ["getInitialSnapshot", 0],
      ["restoreSnapshot", 1],
    ] as const
  ) {
    const original = machine[method];
    machine[method] = (...given: any[]): unknown => {
      const { self, system } = given[at];
      // A spawned actor shares the counter with its node.
      if (!self._parent) system._bookId = (): string => `x:${outside.ids++}`;
      return original(...given);
    };
  }
  return machine;
}

function levelOf(
  plans: readonly StatePlan[],
  level: number,
  outside: Outside,
): AnyStateMachine {
  const root = plans[level]!;
  const actors: Record<string, AnyActorLogic> = {
    ...logicOf(outside),
    ...(level < 2 && { machine: levelOf(plans, level + 1, outside) }),
  };
  const log = (place: string): any => ({ context, event }: any): void => {
    outside.lines.push(
      `${context.name} ${place} ${context.n} ${textOf(event)}`,
    );
  };
  const count = assign({ serial: ({ context }: any) => context.serial + 1 });
  const srcOf = ({ src, isInline }: ChildPlan): any =>
    isInline ? actors[src] : src;
  const optionsOf = ({ id, systemId, quirk, src }: ChildPlan, at = 0): any => ({
    id,
    systemId,
    input: ({ context, self }: any) => ({
      name: `${context.name}/${src}${context.serial}.${at}`,
      parent: self,
      quirk,
    }),
  });
  const action = (plan: ActionPlan): any => {
    switch (plan.do) {
      case "log":
        return log("action");
      case "throw":
        return ({ self }: any) => outside.throw(self, new Error("action"));
      case "badAssign":
        return assign(({ context }: any) =>
          context.n % 2 ? fail("assign") : {}
        );
      case "selfSend":
        return ({ self }: any) =>
          outside.send(() => self.send({ type: plan.event }));
      case "keepSender":
        return assign({
          senders: ({ event }: any) => new Map([["last", event.sender]]),
        });
      case "forget":
        return assign({ kept: ({ context }: any) => context.kept.slice(1) });
      case "cancel":
        return cancel(plan.id);
      case "stop":
        return enqueueActions((given: any) => {
          const child = find(plan.to, given);
          if (child) given.enqueue.stopChild(child);
        });
      case "spawnChild":
        return [count, spawnChild(srcOf(plan.child), optionsOf(plan.child))];
      case "spawn":
        return [
          count,
          assign((given: any) => {
            const options = optionsOf(plan.child);
            const ref = given.spawn(srcOf(plan.child), {
              ...options,
              input: options.input(given),
            });
            return { kept: [...given.context.kept.slice(-3), ref] };
          }),
        ];
    }
    const event = ({ self }: any): any => ({ type: plan.event, sender: self });
    const options = { id: plan.id, delay: plan.delay };
    if (plan.do === "raise") return raise(event, options);
    return enqueueActions((given: any) => {
      const to = find(plan.to, given);
      if (to) given.enqueue(sendTo(to, event, options));
    });
  };
  const transition = (plan: TransitionPlan | undefined, every = 1): any =>
    plan && {
      target: plan.target && `#${plan.target}`,
      reenter: plan.reenter,
      guard: ({ context: { n } }: any) => {
        if (plan.guard === "throws" && n % 2) fail("guard");
        return n < TRANSITIONS_MAX[level]! && n % every === 0 &&
          (plan.guard !== "even" || n % 2 === 0);
      },
      actions: [
        assign({ n: ({ context }: any) => context.n + 1 }),
        log(`to ${plan.target}`),
        ...plan.actions.flatMap(action),
      ],
    };
  const state = (plan: StatePlan): any => {
    const { id, type, history, states, on = {}, after = [], invoke = [] } =
      plan;
    if (history) return { id, type, history };
    const config: any = {
      id,
      type,
      tags: id,
      initial: type === "compound" ? states[0]!.key : undefined,
      states: Object.fromEntries(
        states.map((inner) => [inner.key, state(inner)]),
      ),
      entry: [...plan.entry!.flatMap(action), count],
      exit: plan.exit!.flatMap(action),
      on: Object.fromEntries(
        Object.entries(on).map(([type, plan]) => [type, transition(plan)]),
      ),
      after: Object.fromEntries(
        after.map((plan) => [plan.name, transition(plan.transition)]),
      ),
      always: transition(plan.always, 3),
      onDone: transition(plan.onDone),
      invoke: invoke.map((plan, at) => ({
        ...optionsOf(plan, at),
        src: srcOf(plan),
        onDone: transition(plan.onDone),
        onError: transition(plan.onError),
        onSnapshot: transition(plan.onSnapshot),
      })),
    };
    const added = {
      id: "added",
      src: "added",
      input: ({ context }: any) => context.name,
    };
    if (plan.added === "invoke") config.invoke.push(added);
    if (plan.added === "region") config.states.added = { invoke: added };
    if (plan.added === "delay") {
      config.after[0] = {
        actions: ({ context }: any) => outside.added.push(context.name),
      };
    }
    return config;
  };
  const config = state(root);
  if (level === 0) {
    config.on["xstate.error.actor.*"] = { actions: log("error") };
    config.on.LOOK = {
      actions: assign({ seen: ({ self }: any) => describe(self, self, 3) }),
    };
  }
  const delays = statesIn(root).flatMap(({ after = [] }) => after).map((
    { name, ms },
  ) => [name, ms]);
  return createMachine(
    {
      ...config,
      context: ({ input }: any) => ({
        name: "top",
        ...input,
        n: 1,
        serial: 0,
        kept: [],
        senders: new Map(),
      }),
      output: ({ context }: any) => ({ text: `${context.n}` }),
    },
    { actors, delays: Object.fromEntries(delays) },
  );
}

function logicOf(outside: Outside): Record<string, AnyActorLogic> {
  /** Returns what cancels the work. */
  const start = (
    { input: { name, quirk }, self }: any,
    work: Omit<Work, "self">,
  ): () => void => {
    if (!outside.isRestarting) {
      outside.lines.push(`start ${name}`);
      if (quirk === "throws") {
        outside.throw(self, new Error("start"));
        return () => {};
      }
      if (quirk === "sends") outside.send(() => work.emit?.("A"), self);
    }
    if (outside.work.has(name)) outside.lines.push(`${name} runs twice`);
    outside.work.set(name, { ...work, self });
    return () => {
      if (outside.work.delete(name) && !outside.isRestarting) {
        outside.lines.push(`cancel ${name}`);
      }
    };
  };
  const observable = (given: any): any => ({
    subscribe: (observer: any) => ({
      unsubscribe: start(given, {
        succeed: () => observer.complete(),
        fail: () => observer.error(new Error("stream")),
        emit: (type) => observer.next({ type }),
      }),
    }),
  });
  return {
    promise: fromPromise((given: any) => {
      const { promise, resolve, reject } = Promise.withResolvers();
      given.signal.addEventListener(
        "abort",
        start(given, {
          succeed: () => resolve(new Receipt()),
          fail: () => reject(new Error("rejected")),
          ...(!given.input.quirk &&
            { emit: (type: string) => given.input.parent.send({ type }) }),
        }),
      );
      return promise;
    }),
    callback: fromCallback((given: any) => {
      const { input: { name, quirk }, self, sendBack, receive } = given;
      const emit = (type: string): void => sendBack({ type, sender: self });
      receive(({ type }: any) => {
        outside.lines.push(`${name} gets ${type}`);
        if (quirk === "echoes") outside.send(() => emit(type), self);
        if (quirk !== "chokes") return;
        outside.work.delete(name);
        outside.throw(self, new Error("receive"));
      });
      return start(given, { emit });
    }),
    observable: fromObservable(observable),
    events: fromEventObservable(observable),
    reducer: fromTransition(
      (state: any, { type }) =>
        state.quirk === "chokes" && type === "A"
          ? fail("reducer")
          : { ...state, n: state.n + 1 },
      ({ input }: any) => ({ ...input, n: 0 }),
    ),
    added: fromCallback(({ input }: any) => void outside.added.push(input)),
  };
}

function find(target: Target, { self, context, event, system }: any): any {
  const among = (refs: any[]): any => refs[context.n % refs.length];
  switch (target) {
    case "self":
      return self;
    case "parent":
      return context.parent ?? context.kept[0];
    case "sender":
      return event.sender ?? context.senders.get("last");
    case "kept":
      return among(context.kept);
    case "child":
      // There is no snapshot during the first step.
      return among(Object.values(self._snapshot?.children ?? {}));
    case "system":
      return system.get("known");
  }
}

/** What a machine can see of an actor through a reference. */
function describe(ref: any, viewer: any, depth: number): string {
  if (!ref || depth === 0) return "";
  const { status, tags = [], context, children = {} } = ref.getSnapshot();
  const listed = Object.values(viewer.getSnapshot().children ?? {});
  const others = [
    ...Object.values(children),
    ...context?.kept ?? [],
    context?.senders?.get("last"),
  ];
  return `(${
    [
      status,
      // A machine that fails in its first step has a value, but not the tags of that value.
      ...status === "error" ? [] : [...tags].sort(),
      context?.name ?? context?.type,
      context?.n,
      listed.indexOf(ref),
      context?.parent === viewer,
      ...others.map((other) => describe(other, ref, depth - 1)),
    ].join(" ")
  })`;
}

function textOf({ type, output, error }: any): string {
  return `${type} ${output?.text ?? error?.message ?? ""}`.replaceAll(
    /x[:-]\d+/g,
    "x",
  ).replaceAll("_renamed", "");
}

function fail(message: string): never {
  throw new Error(message);
}
