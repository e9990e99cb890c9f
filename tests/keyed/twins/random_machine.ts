/**
 * Random machines with children, timers, work and events for other keys, whose steps throw now and then.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { reply } from "rookery";
import { refTo } from "rookery/durable";
import * as x from "xstate";
import { Dice } from "../moves_trial/dice.ts";

export const EVENTS: readonly string[] = ["A", "B", "C"];

/** What the machines of one node see of the world. */
export interface Outside {
  readonly isSaved: boolean;
  /** While this is true, some steps throw. */
  isBroken(): boolean;
  note(subject: string, line: string): void;
  nowMs(): number;
  /** The time until the timers' part of a later round. */
  delay(rounds: number, name: string): number;
  /** The promises that run, by name. Each has `succeed` and `fail`. */
  readonly work: Map<string, any>;
}

export function randomMachine(
  seed: number,
  version: string,
  outside: Outside,
  level = 0,
): any {
  const { below, chance, pick, some } = new Dice(`machine ${seed} ${level}`),
    delays: any = {},
    all: any[] = [];
  const actors: any = {
    promise: x.fromPromise(({ input: { name }, signal }: any) =>
      new Promise((resolve, reject) => {
        const controls = {
          succeed: () => resolve("paid"),
          fail: () => reject(new Error("planned refusal")),
        };
        outside.work.set(name, controls);
        signal.addEventListener(
          "abort",
          () =>
            outside.work.get(name) === controls && outside.work.delete(name),
        );
      })
    ),
    callback: x.fromCallback(({ input: { key, name }, receive }: any) =>
      receive(({ type }: any) =>
        outside.note(`m/${key}`, `${name} gets ${type}`)
      )
    ),
    reducer: x.fromTransition((n: number) => (fail(), n + 1), 0),
    ...level < 2 &&
      { machine: randomMachine(seed, version, outside, level + 1) },
  };
  const sources = [
    ...Object.keys(actors),
    ...level < 2 ? ["machine", "machine"] : [],
  ];
  const fail = () => {
    if (outside.isBroken()) throw new Error("planned bug");
  };
  const delay = () => {
    const name = `d${Object.keys(delays).length}`, rounds = pick([1, 1, 2]);
    delays[name] = ({ context }: any) =>
      outside.delay(
        rounds,
        `${context.name} ${name} ${context.n} ${context.serial}`,
      );
    return name;
  };
  const log = (place: string) => ({ context: { key, name, n }, event }: any) =>
    outside.note(`m/${key}`, `${name} ${place} ${n} ${event.type}`);
  // XState delays the custom actions of an actor that has yet to start, so there both machines use `assign`.
  const custom = (act: (given: any) => void) =>
    x.enqueueActions(({ enqueue, self }: any) =>
      enqueue(
        outside.isSaved && self.getSnapshot()
          ? act
          : x.assign((given: any) => (act(given), {})),
      )
    );
  let prepared = 0;
  const count = x.assign({ serial: ({ context }: any) => context.serial + 1 });
  const input =
    (place: string) => ({ context: { key, name, serial }, self }: any) => ({
      key,
      name: `${name}/${place}#${serial}`,
      parent: self,
    });
  const find = (to: string, { context, system }: any) =>
    ({
      parent: context.parent,
      system: system.get("known"),
      kept: context.kept[context.n % context.kept.length],
    } as any)[to];
  const withRef = (to: string, act: (ref: any) => any) =>
    x.enqueueActions((given: any) =>
      find(to, given) && given.enqueue(act(find(to, given)))
    );

  const action = (): any[] => {
    const event = { type: pick(EVENTS) },
      src = pick(sources),
      id = pick(["t", "u"]),
      to = pick(["parent", "system", "kept"]),
      book = pick(["ledger", "tally"]);
    const tell = [
      x.sendTo(
        ({ context }: any) => refTo(book, context.key),
        ({ context: { name, n } }: any) => ({
          type: "note",
          text: `${name} ${n}`,
        }),
      ),
    ];
    const bug = [x.assign(() => (fail(), {}))];
    return pick<any[]>([
      bug,
      bug,
      tell,
      tell,
      [x.cancel(id)],
      [x.raise(event, { id, delay: delay() } as any)],
      [x.raise(event)],
      [withRef(to, (ref) => x.sendTo(ref, event))],
      [withRef(to, (ref) => x.sendTo(ref, event))],
      [withRef("kept", (ref) => x.stopChild(ref))],
      [custom(() => fail())],
      [
        custom(({ context }) => prepared = 100 * context.serial + context.n),
        x.assign({
          list: ({ context }: any) => [...context.list.slice(-2), prepared],
        }),
      ],
      [
        count,
        x.assign(({ spawn, ...given }: any) => ({
          kept: [
            ...given.context.kept.slice(-2),
            spawn(src, {
              id: `k${given.context.serial}`,
              input: input(src)(given),
            }),
          ],
        })),
      ],
    ]);
  };

  const state = (type: string, depth: number): any => {
    const config: any = { id: `m${level}s${all.length}`, type };
    all.push(config);
    if (type !== "compound" && type !== "parallel") return config;
    const inner = some(
      2,
      3,
      () => state(depth > 0 && chance(0.4) ? "compound" : "atomic", depth - 1),
    );
    if (level > 0 && chance(0.5)) inner.push(state("final", 0));
    return Object.assign(config, {
      initial: type === "compound" ? inner[0].id : undefined,
      states: Object.fromEntries(inner.map((it) => [it.id, it])),
    });
  };
  const root = state("compound", level === 0 ? 1 : 0);
  const transition = (...first: any[]) => ({
    target: chance(0.6) ? `#${pick(all.slice(1)).id}` : undefined,
    guard: ({ context: { n } }: any) => n < [40, 8, 4][level]!, // so that all loops end
    actions: [
      x.assign({ n: ({ context }: any) => context.n + 1 }),
      log("takes"),
      ...first,
      ...some(1, 3, action).flat(),
    ],
  });
  const maybe = (share: number) => chance(share) ? transition() : undefined,
    known = level === 0 && pick(all);
  for (const config of all) {
    Object.assign(config, {
      entry: [...some(0, 1, action).flat(), count],
      exit: chance(0.3) ? log("leaves") : undefined,
    });
    if (config.type === "final") continue;
    config.on = Object.fromEntries(
      some(1, 3, () => [
        pick(EVENTS),
        transition(reply(({ context }: any) => context.n as never)),
      ]),
    );
    config.after = Object.fromEntries(
      some(0, 2, () => [delay(), transition()]),
    );
    config.invoke = some(0, below(3), (at) => ({
      src: pick(sources),
      id: `${config.id}i${at}`,
      input: input(`${config.id}i${at}`),
      systemId: config === known && at === 0 ? "known" : undefined,
      onDone: maybe(0.8),
      onError: maybe(0.4),
      onSnapshot: maybe(0.2),
    }));
  }

  // This throw comes late in its step: by then children have changed, started and stopped, and timers were set.
  const tellChildren = x.enqueueActions(({ enqueue, self }: any) => {
    const { children } = self.getSnapshot();
    for (const id of Object.keys(children).sort()) {
      enqueue.sendTo(children[id], { type: "A" });
    }
  });
  root.on.LATE = transition();
  root.on.CHECK = { actions: custom(() => fail()) };
  root.on.ALL = {
    actions: [
      tellChildren,
      reply(() => "told" as never),
      ...["LATE", "CHECK"].map((type) =>
        x.sendTo(({ self }) => self, { type })
      ),
    ],
  };
  const context = ({ input }: any) => ({
    ...input,
    n: 1,
    serial: 0,
    kept: [],
    list: [],
  });
  return x.createMachine({ ...root, version, context }, { actors, delays });
}
