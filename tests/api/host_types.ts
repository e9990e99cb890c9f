/**
 * The names and migrations that `host` accepts and refuses, and what stays free without `Register`. Nothing here runs:
 * `deno task check` compiles it. mistakes.ts has the words of the errors.
 *
 * @module
 */
import { type ByKey, fromHandlers, type Node } from "rookery";
import {
  append,
  fromDurable,
  fromList,
  fromSteps,
  type HostOptions,
  logOf,
  type OwnLog,
  refTo,
  type StepsArguments,
  type StoredState,
} from "rookery/durable";
import { type AnyActorRef, type AnyStateMachine, setup } from "xstate";

interface Context {
  commit: string;
  phase: "new" | "old";
}
type V1 = { sha: string };

const build = setup({ types: { context: {} as Context } })
  .createMachine({ context: { commit: "", phase: "new" } });
const sized = setup({ types: { context: {} as Context, input: 0 } })
  .createMachine({ context: { commit: "", phase: "new" } });
const report = fromSteps(({ input }: StepsArguments<{ owner: string }>) =>
  Promise.resolve(input.owner)
);

type Declaring<Logic> = ByKey<
  Logic,
  { commit: string; phase: string },
  { output: string }
>;

declare const node: Node<{
  build: Declaring<typeof build>;
  sized: Declaring<typeof sized>;
  report: Declaring<typeof report>;
  plain: ByKey<typeof build>;
  empty: ByKey<typeof build, Record<never, never>, { output: string }>;
  jobs: ByKey<typeof build, unknown, Record<`job-${number}` | 7, string>>;
}>;
declare const untyped: Node;
declare const name: string;
const keep = { keep: 1 };

export function names() {
  node.host("build", build, {
    logs: { output: keep },
    index: { commit: ({ context }) => context.commit },
  });
  node.host("build", build, {
    // @ts-expect-error: the snapshot keeps its type
    index: { commit: ({ context }) => context.sha },
  });
  // @ts-expect-error: a policy keeps its type
  node.host("build", build, { logs: { output: { keep: 1, kepe: 1 } } });
  // @ts-expect-error: a wrong name beside a right one
  node.host("build", build, { index: { commit: () => "", phaze: () => "" } });
  const index = { commit: () => "", phaze: () => "" };
  // @ts-expect-error: also outside a literal
  node.host("build", build, { store: { everyMs: 1 }, index });

  node.host("sized", sized, { requireCreate: true, logs: { output: keep } });
  // @ts-expect-error: a machine with input
  node.host("sized", sized, { requireCreate: true, logs: { outptu: keep } });
  node.host("report", report, {
    logs: { output: { pipedBy: "report" } },
    index: { commit: ({ context }) => context.input.owner },
  });

  const shared: HostOptions<typeof build> = { logs: { output: keep } };
  node.host("build", build, shared);
  node.host("build", build, { logs: { [name]: keep } });
  for (const type of ["build", "plain"] as const) {
    node.host(type, build, { logs: { output: keep } });
  }
  node.host("plain", build, { logs: { any: keep }, index: { any: () => 1 } });
  untyped.host("any", build, {
    logs: { any: keep },
    index: { any: ({ context }) => context.commit },
  });
  node.host("empty", build, { index: { any: () => 1 } });
  node.host("jobs", build, { logs: { "job-1": keep, 7: keep } });
  // @ts-expect-error: doesn't match the pattern
  node.host("jobs", build, { logs: { "jbo-1": keep } });
}

export function migrations() {
  node.host("build", build, {
    migrate: (old, _) => ({ ...old, context: old.context.any }),
  });
  node.host("build", build, {
    migrate: (old: StoredState, _: string) => ({ ...old, context: {} }),
  });
  node.host("build", build, {
    migrate: (old: StoredState<V1>, _: string) => ({
      ...old,
      context: { commit: old.context.sha, phase: "old" },
    }),
  });
  node.host("sized", sized, {
    requireCreate: true,
    migrate(old: StoredState<V1 | Context>, version) {
      const { context } = old;
      if ("commit" in context) return { ...old, context };
      if (!version.startsWith("1")) throw new Error(version);
      return { ...old, context: { commit: context.sha, phase: "old" } };
    },
  });
  // @ts-expect-error: the old context
  node.host("build", build, { migrate: (old: StoredState<V1>, _) => old });
  // @ts-expect-error: an unknown context
  node.host("build", build, { migrate: (old: StoredState<unknown>, _) => old });
  // @ts-expect-error: the version is a string
  node.host("build", build, { migrate: (old, _: number) => old });
  // @ts-expect-error: options that are declared on their own
  void ({ migrate: (old) => old } satisfies HostOptions<typeof build, V1>);

  node.host("report", report, {
    migrate: (old: StoredState<{ input: string }>, _) => ({
      ...old,
      context: { ...old.context, input: { owner: old.context.input } },
    }),
  });
  const keepsInput = (old: StoredState<{ input: string }>, _: string) => old;
  // @ts-expect-error: the old input
  node.host("report", report, { migrate: keepsInput });
}

export function passedOn<Machine extends AnyStateMachine>(
  machine: AnyStateMachine,
  options: HostOptions,
): HostOptions<Machine> {
  untyped.host(name, machine, options);
  untyped.host<string, typeof build>(name, build, {
    logs: { any: keep },
    index: { any: ({ context }) => context.commit },
  });
  node.host<"build", typeof build>("build", build, { logs: { output: keep } });
  return { migrate: (old, _) => ({ ...old, context: old.context.any }) };
}

export function withoutRegister<Value>(self: AnyActorRef): OwnLog<Value> {
  const peers = [refTo("a", "1")];
  peers.push(refTo("b", "1"), refTo(name, "1"), self);
  append(name, () => undefined);
  fromDurable(name);
  fromList(name, (any) => ({ where: { any }, state: any }));
  fromHandlers({
    context: {},
    handlers: {
      go({ enqueue }) {
        enqueue.sendTo(refTo(name, "1"), { type: "any" });
        enqueue.create(refTo(name, "1"));
        enqueue.append(name, 1);
      },
    },
  });
  const inferred: OwnLog<string> = logOf(self, name);
  void inferred;
  return logOf<Value>(self, name);
}
