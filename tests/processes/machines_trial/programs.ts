/**
 * Random machines with guards, delays, assignments and actions in each form that XState accepts.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import * as xstate from "xstate";
import { SeededRandom } from "../../../src/sim/mod.ts";

const x: any = xstate;

export interface Program {
  /** Takes `go` at any time, and ends with `end`. */
  readonly machine: any;
  /** The calls of each function, by a name such as `guard 12`. */
  readonly calls: Record<string, number>;
  /** Replaces some implementations. */
  change(): void;
}

export function picker(seed: number | string): <T>(...among: T[]) => T {
  const random = new SeededRandom(seed);
  return (...among) => among[Math.floor(random.next() * among.length)]!;
}

/** The function with the name `faulty` returns a rejected promise. All others are correct. */
export function programOf(seed: number, faulty?: string): Program {
  const pick = picker(seed), calls: Program["calls"] = {};
  const oneOf = (...forms: (() => any)[]): any => pick(...forms)();
  const named: any = { guards: {}, actions: {}, delays: {} };
  const changes: (() => unknown)[] = [];
  let count = 0;

  function fn(role: string, body: (...given: any[]) => unknown): any {
    const name = `${role} ${count++}`;
    return function (this: unknown, ...given: unknown[]): unknown {
      calls[name] = (calls[name] ?? 0) + 1;
      if (name === faulty) return Promise.reject(new Error(`${name}!`));
      return body.apply(this, given);
    };
  }

  function name(group: string, first: unknown, later = first): string {
    const key = `${group}${count++}`, record = named[group];
    record[key] = first;
    oneOf(
      () => changes.push(() => record[key] = later),
      () => changes.push(() => machine.implementations[group][key] = later),
      () => {
        Object.defineProperty(record, key, { get: () => first });
        changes.push(() => first = later);
      },
    );
    return key;
  }

  const withParams = (type: string, role: string): object => ({
    type,
    params: fn(`params of ${role}`, function (this: any): number {
      return this.type.length;
    }),
  });

  /** Makes `n` depend on all assignments and on their order. */
  function mixed(role: string): any {
    const salt = count;
    return fn(
      role,
      ({ context }, params = 0) => (context.n * 31 + salt + params) % 99_991,
    );
  }

  function fields(role: string): any {
    const n = mixed(`field of ${role}`);
    return fn(role, ({ context = { n: 1 } }, params) => ({
      get n(): number {
        return n({ context }, params);
      },
    }));
  }

  const then = (): number => calls["query"] = 1;
  class Query extends Promise<void> {
    override then: any = then;
  }

  function guard(role: string, depth = 2): unknown {
    const plain = (role: string): unknown =>
      fn(role, ({ context }, params = 0) => (context.n + params) % 3 > 0);
    const part = (role: string): unknown => guard(role, depth - 1);
    return depth === 0 ? plain(role) : oneOf(
      () => plain(role),
      () => name("guards", part("named guard"), part("later guard")),
      () => withParams(name("guards", plain("named guard")), "a guard"),
      () => x.not(part("nested guard")),
      () => Object.freeze(x.not(x.stateIn("b"))),
      () => {
        const parts = [part("nested guard")], added = part("added guard");
        changes.push(() => parts.unshift(added));
        return pick(x.and, x.or)(parts);
      },
    );
  }

  const gives = (role: string, value: unknown): any => fn(role, () => value);
  const delay = (): string =>
    name("delays", pick(1e7, gives("delay", 1e7)), gives("later delay", 200));
  const assign = (role: string): unknown => x.assign({ n: mixed(role) });
  const note = { type: "note" }, due = { type: "due" };
  const actors = {
    child: x.createMachine({
      context: fields("child's context"),
      on: { note: { actions: [assign("child"), x.sendParent(note)] } },
    }),
    reducer: x.fromTransition(gives("reducer", 1), gives("first state", 0)),
  };
  const forms: unknown[] = [
    x.assign(fields("assign")),
    x.assign({
      get reads(): number {
        return calls["getter"] = (calls["getter"] ?? 0) + 1;
      },
    }),
    name("actions", assign("named assign")),
    name("actions", gives("action", { then }), gives("action", 0)),
    withParams(name("actions", x.assign(fields("assign"))), "an action"),
    ...[{ then }, new Query(() => {})].map((query) => ({
      type: name("actions", () => {}),
      params: () => query,
    })),
    Object.freeze(x.raise(note)),
    x.raise(gives("raise", due), { delay: gives("delay of raise", 200) }),
    x.raise(due, { delay: delay(), id: "timer" }),
    x.cancel(gives("cancel", pick("timer", "other"))),
    x.sendTo(gives("target", "child"), gives("sendTo", note)),
    x.sendTo(({ self }: any) => self, due, {
      delay: gives("sendTo's delay", 200),
    }),
    x.sendTo("reducer", note),
    x.emit(gives("emit", note)),
  ];

  function enqueued(action: unknown): unknown {
    const condition = guard("check"), extra = mixed("enqueued");
    return x.enqueueActions(fn("enqueueActions", ({ enqueue, check }) => {
      if (check(condition)) enqueue.assign({ n: extra });
      enqueue(action);
    }));
  }

  const places = ["entry", "exit", "initial", "always", "onDone"];
  const placed = Map.groupBy(forms, () => pick(...places));
  const at = (place: string): unknown[] => [
    assign(place),
    ...(placed.get(place) ?? []).map((action) =>
      oneOf(() => action, () => enqueued(action))
    ),
  ];
  const choice = (role: string, target?: string, actions: unknown[] = []) =>
    [guard(role), guard(role), undefined].map((guard) => ({
      guard,
      target,
      actions: [assign("transition"), ...actions],
    }));
  const tick = {
    actions: x.assign({
      ticks: ({ context }: any) => (context.ticks ?? 0) + 1,
    }),
  };
  const config = {
    context: fields("context"),
    invoke: Object.keys(actors).map((src) => ({
      id: src,
      src,
      input: gives(`input of ${src}`, 1),
    })),
    initial: "first",
    on: { note: choice("guard"), due: tick, end: ".end" },
    states: {
      first: { always: choice("first guard", "a") },
      a: {
        entry: x.spawnChild("child", {
          id: gives("id", "extra"),
          input: gives("input", 1),
        }),
        exit: x.stopChild(gives("stopChild", "extra")),
        after: { [delay()]: tick },
        on: { go: choice("guard", "b") },
      },
      b: {
        entry: at("entry"),
        exit: at("exit"),
        initial: { target: "c", actions: at("initial") },
        states: {
          c: { always: choice("guard", "d", at("always")) },
          d: { type: "final", output: mixed("state's output") },
        },
        onDone: { actions: at("onDone") },
        on: { go: "a" },
      },
      end: { type: "final" },
    },
    output: mixed("output"),
  };
  if (pick(true, false, false, false)) {
    Object.values(named).forEach(Object.freeze);
    changes.length = 0;
  }
  const machine = oneOf(
    () => x.setup({ ...named, actors }).createMachine(config),
    () => x.createMachine(config, { ...named, actors }),
    () => x.createMachine(config).provide({ ...named, actors }),
  );
  return { machine, calls, change: () => changes.forEach((run) => run()) };
}
