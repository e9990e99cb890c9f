/**
 * Plays a script on Rookery's supervisors, with a simulated clock.
 *
 * @module
 */
import { startNode } from "rookery";
import { simulation } from "rookery/sim";
import { createMachine, fromCallback } from "xstate";
import * as otp from "../../../src/otp/mod.ts";
import {
  type Rules,
  type Spec,
  type Step,
  STEP_S,
  type Target,
} from "./script.ts";

/** Returns the trace of each step. */
export async function onRookery(
  target: Target,
  steps: Step[],
): Promise<string[]> {
  const sim = simulation({ seed: 1 }), trace: string[] = [];
  const jams: string[] = [], running = new Set<otp.AnyRef>();
  const fail = (): never => {
    throw new Error("crashed");
  };
  function workerOf(id: string) {
    // Workers differ in where their start fails, and in whether they throw or reject.
    const number = Number(id.slice(1));
    const check = (place: number): void => {
      if (number % 2 !== place || !jams.includes(id)) return;
      jams.splice(jams.indexOf(id), 1);
      trace.push(`!${id}`);
      fail();
    };
    const src = fromCallback(({ self }) => {
      check(0);
      trace.push(`+${id}`);
      running.add(otp.parentOf(self)!);
      return () => (trace.push(`-${id}`), running.delete(otp.parentOf(self)!));
    });
    const actions = number % 3 ? fail : () => Promise.resolve().then(fail);
    return createMachine({
      context: () => (check(1), {}),
      invoke: { src },
      initial: "on",
      states: { on: {}, off: { type: "final" } },
      on: { crash: { actions }, finish: ".off" },
    });
  }
  const optionsOf = ([strategy, restarts, seconds]: Rules) => (
    { strategy, intensity: { restarts, withinMs: seconds * 1_000 } }
  );
  function childOf([id, restart, rules]: Spec): otp.ChildSpec {
    if (!rules) return { id, restart, logic: workerOf(id) };
    const spec = { id, ...optionsOf(rules), children: rules[3].map(childOf) };
    return { id, restart, logic: otp.supervisor(spec) };
  }
  const watch = (ref: otp.AnyRef) =>
    otp.lifecycle(ref).subscribe((event) => {
      if (event.type !== "gave_up" || event.restartInMs) return;
      trace.push(`^${event.path.split("/").at(-1)}`);
    });
  type Command = (parent: string, spec: Spec) => unknown;

  function treeCommands(): Record<string, Command> {
    let tree: otp.Tree;
    const find = (id: string, ref = tree.root): otp.AnyRef =>
      ref.id === id
        ? ref
        : otp.childrenOf(ref).map((child) => find(id, child)).find(Boolean)!;
    const below = (id: string, run: (ref: otp.AnyRef) => unknown) =>
      find(id) && otp.isRunning(find(id)) && run(find(id));
    return {
      boot(_, spec) {
        tree = otp.startTree(childOf(spec).logic, { clock: sim.clock });
        tree.closed.catch(() => {});
        watch(tree.root);
      },
      add: (at, spec) => below(at, (ref) => otp.startChild(ref, childOf(spec))),
      stop: (at, [id]) => below(at, (ref) => otp.stopChild(ref, id)),
      restart: (at, [id]) => below(at, (ref) => otp.restartChild(ref, id)),
      end: () => tree.stop(),
    };
  }

  async function nodeCommands(): Promise<Record<string, Command>> {
    const settings = { topologies: {}, warnings: false };
    const node = await sim.settle(startNode(settings, sim.host("10.0.0.1")));
    const owners: Record<string, Pick<typeof node, "spawn">> = { root: node };
    const handles: Record<string, { stop(): unknown }> = {};
    const add: Command = (at, [id, restart, rules]) => {
      handles[id] = rules
        ? owners[id] = node.supervisor(id, optionsOf(rules))
        : owners[at]!.spawn(id, workerOf(id), { restart });
      rules?.[3].forEach((spec) => add(id, spec));
    };
    watch(node.root);
    return {
      boot: (at, [, , rules]) => rules![3].forEach((spec) => add(at, spec)),
      add,
      stop: (_, [id]) => handles[id]?.stop(),
      restart: (at, [id]) =>
        node.restart(`actors/${at}/${id}`.replace("root/", "")),
      end: () => sim.settle(node.stop()),
    };
  }

  const commands = target === "tree" ? treeCommands() : await nodeCommands();
  const lines: string[] = [];
  for (const [type, parent, spec] of steps) {
    try {
      if (type === "jam") jams.push(spec[0]);
      else if (commands[type]) await commands[type](parent, spec);
      else [...running].find(({ id }) => id === spec[0])?.send({ type });
    } catch (error) {
      // OTP refuses too. The traces show whether both do.
      if (type !== "add") throw error;
    }
    await sim.advanceAsync(STEP_S * 1_000);
    const ids = [...running].map(({ id }) => id).sort();
    lines.push([...trace.splice(0), "|", ...ids].join(" "));
  }
  return lines;
}
