/**
 * A program that extends `Register`, with mistakes that the compiler must refuse. It is text, and each test compiles it
 * on its own, because the extension would apply to every other file in the same run.
 *
 * @module
 */
import assert from "node:assert/strict";

/** Each marked line must have one error, which contains the text after the mark. The machines name each other and themselves. */
export const registeredProgram = `
import { type ByKey, fromHandlers, type Node } from "rookery";
import { append, fromDurable, fromList, fromSteps, logOf, refTo } from "rookery/durable";
import { type AnyActorRef, createMachine, enqueueActions, fromPromise, sendTo, setup } from "xstate";

type Result = { status: "passed" | "failed" };
declare const caller: AnyActorRef;

const repo = fromHandlers({
  context: { count: 0 },
  handlers: {
    push({ context, enqueue, self }, { sha }: { sha: string }) {
      enqueue.create(refTo("build", sha), { sha });
      enqueue.create(refTo<typeof build>("build", sha), { sha });
      enqueue.create(refTo("repo", "mirror"));
      enqueue.create(caller, 1);
      enqueue.sendTo(refTo("build", sha), { type: "go" });
      enqueue.sendTo(refTo<typeof build>("build", sha), { type: "go" });
      enqueue.sendTo(refTo("repo", "mirror"), { type: "push", sha });
      enqueue.sendTo(caller, { type: "any" });
      enqueue.sendTo(self, { type: "any" });
      enqueue.append("output", sha);
      enqueue.append("results", { status: "passed" });
      enqueue.create(refTo("build", sha), { commit: sha }); // refused: '{ sha: string; }'
      enqueue.create(refTo<typeof build>("build", sha), { commit: sha }); // refused: '{ sha: string; }'
      enqueue.create(refTo("build", sha)); // refused: Expected 2 arguments
      enqueue.sendTo(refTo("biuld", sha), { type: "go" }); // refused: "build"
      enqueue.sendTo(refTo("build", sha), { type: "gone" }); // refused: "go"
      enqueue.sendTo(refTo<typeof build>("build", sha), { type: "gone" }); // refused: "go"
      enqueue.sendTo(refTo("repo", "mirror"), { type: "push", sha: 1 }); // refused: 'string'
      enqueue.append("outptu", sha); // refused: "output" | "results"
      enqueue.append("output", 1); // refused: 'string'
      return ++context.count;
    },
  },
  work: {
    async sync({ enqueue, step }) {
      const sha = await step("fetch", () => "");
      enqueue.sendTo(refTo("repo", "mirror"), { type: "push", sha });
      enqueue.sendTo(refTo("repo", "mirror"), { type: "psuh", sha }); // refused: "push"
      return sha;
    },
  },
});

const report = fromSteps(async ({ self }) => (await logOf(self, "results").read())[0]?.value.status);

const build = setup({
  types: {} as { input: { sha: string }; events: { type: "go" } },
  actors: { part: fromDurable("build"), report: fromDurable<typeof report>("report") },
  actions: { pass: append("results", { status: "passed" }) },
}).createMachine({
  entry: [sendTo(() => refTo("repo", "web"), { type: "push", sha: "" }), sendTo(refTo("build", "1"), { type: "go" })],
  exit: enqueueActions(({ enqueue }) => {
    enqueue(append("results", () => ({ status: "failed" })));
    enqueue.sendTo(refTo<typeof repo>("repo", "web"), { type: "psuh", sha: "" }); // refused: "push"
  }),
  on: { go: { actions: append("output", ({ event }) => event.type) } },
  initial: "running",
  states: { running: {} },
});

const board = fromList("build", (sha) => ({ where: { sha, phase: ["new", "old"] }, state: "running", order: "changed" }));
fromList<Actors["build"]>("build", (sha) => ({ where: { sha } }));
fromList("repo", (owner) => ({ where: { owner } }));
fromList("biuld", () => ({})); // refused: "build"
fromList<Actors["build"]>("biuld", () => ({})); // refused: "build"
fromList("build", (sha) => ({ where: { shaa: sha } })); // refused: "ByKey declares only"
fromList("build", (sha) => ({ where: { sha, shaa: sha } })); // refused: "ByKey declares only"
fromList("build", () => ({ where: { sha: 1 } })); // refused: string
fromList("build", () => ({ state: "runing" })); // refused: "running"

createMachine({ entry: append("results", () => ({ status: "passed" })) });
createMachine({ entry: append("results", () => ({ status: "pased" })) }); // refused: "passed"
createMachine({ entry: append("outptu", () => "") }); // refused: "output" | "results"
createMachine({ entry: append("output", 1) }); // refused: string
createMachine({ entry: sendTo(refTo("biuld", "1"), { type: "go" }) }); // refused: "build"
refTo<typeof build>("biuld", "1"); // refused: "build"
fromDurable("biuld"); // refused: "build"
fromDurable<typeof build>("biuld"); // refused: "build"
fromPromise(({ self }) => logOf(self, "output").pipe(["line"]));
fromPromise(({ self }) => logOf<string>(self, "output").pipe(["line"]));
fromPromise(({ self }) => logOf<Result>(self, "results").pipe([{ status: "passed" }]));
fromPromise(({ self }) => logOf<unknown>(self, "results").read());
fromPromise(({ self }) => logOf(self, "outptu").read()); // refused: "output" | "results"
fromPromise(({ self }) => logOf(self, "output").pipe([1])); // refused: Iterable<string>
fromPromise(({ self }) => logOf<string>(self, "results").read()); // refused: "output"

// A circular type would be any, and accept these.
declare const node: Node<Actors>;
node.host("repo", repo);
node.host("board", board, { store: false, idleMs: 1 });
node.host("board", fromList("build", (sha) => ({ where: { sha } })), { store: false, idleMs: 1 });
node.actor("board", "1").snapshot().then(({ context }) => context.actors[0]?.fields?.sha?.toFixed()); // refused: 'string'
node.host("build", build, { requireCreate: true });
node.actor("build", "1").send({ type: "gone" }); // refused: "go"
node.actor("repo", "web").ask({ type: "push", sha: "" }).then((count) => count.length); // refused: 'number'
node.actor("report", "1").result().then((status) => status === "pased"); // refused: "passed"

interface Actors {
  board: ByKey<typeof board>;
  build: ByKey<typeof build, { sha: string; phase: "new" | "old" }>;
  repo: ByKey<typeof repo>;
  report: ByKey<typeof report>;
}

declare module "rookery" {
  interface Register {
    actors: Actors;
    logs: { output: string; results: Result };
  }
}
`;

/**
 * Checks what Deno or tsc has printed: an error for each marked line of the file `registered`, and no other in any file.
 */
export function assertRefusals(printed: string): void {
  const errors = printed.split(/^(?=TS\d+ \[ERROR\]: \S|\S+ error TS\d+)/m);
  const lines = registeredProgram.split("\n");
  const refused = errors.map((error) => {
    const line =
      lines[Number(/\bregistered\.m?ts[:(](\d+)/.exec(error)?.[1]) - 1];
    const [code, wanted] = line?.trim().split(" // refused: ") ?? [];
    // Deno quotes the line, which has the wanted text too.
    const message = error.replaceAll(line ?? "", "");
    assert(wanted && message.includes(wanted), `${code}\n${error}`);
    return line;
  });
  assert.deepEqual(
    refused,
    lines.filter((line) => line.includes("// refused")),
  );
}
