import assert from "node:assert/strict";
import { VirtualClock } from "rookery/sim";
import { type AnyRef, startTree, supervisor } from "../../src/otp/mod.ts";
import { processesPath, RunningActors } from "../../src/processes/actors.ts";
import { distributionOf } from "../../src/processes/tree.ts";
import type { Down } from "../../src/protocol/distribution/effects.ts";

/** The processes of a node without any other part. */
function start() {
  const { root, stop } = startTree(
    supervisor({ id: "node", strategy: "one_for_one" }),
  );
  const { access } = new RunningActors({
    node: "a@h",
    creation: 4,
    nowMs: () => 0,
    wallMs: () => 0,
    clock: new VirtualClock(),
    root,
    listenerFailed: () => {},
    dropped: () => {},
  });
  root.send({ type: "child.start", spec: distributionOf(access) });
  const processes = (): AnyRef => root.system.get(processesPath);
  return { access, processes, stop };
}

Deno.test("effects requested while others are performed follow them in order", () => {
  const { access, stop } = start();
  const performed: string[] = [];
  const effect = (name: string, then = () => {}) => {
    const watcher = () => {
      performed.push(name);
      then();
    };
    return { to: "watcher", watcher, down: {} as Down } as const;
  };
  access.due([
    effect("first", () => {
      access.due([effect("third", () => access.due([effect("fifth")]))]);
      access.due([effect("fourth")]);
    }),
    effect("second"),
  ]);
  assert.deepEqual(performed, ["first", "second", "third", "fourth", "fifth"]);
  assert.equal(access.work.backlog.steps, 0);
  stop();
});

Deno.test("an error among effects crashes the processes actor, not the caller", () => {
  const { access, processes, stop } = start();
  const before = processes();
  const watcher = () => {
    throw new Error("a fault of ours");
  };
  access.due([{ to: "watcher", watcher, down: {} as Down }]);
  assert.notEqual(processes(), before);
  assert.equal(access.work.backlog.steps, 0);
  stop();
});
