/**
 * OTP-like supervision for XState v5 actors of any kind: supervisors with strategies, restart policies and budgets, pools of
 * thousands, ports that dispose exactly once, and a history of every start, crash and restart. Works without the rest of
 * Rookery.
 *
 * @example A worker restarts after a crash, at most three times in five seconds.
 * ```ts
 * import { createMachine } from "xstate";
 * import { startTree, supervisor } from "rookery/otp";
 *
 * const worker = createMachine({ on: { boom: { actions: () => { throw new Error("boom"); } } } });
 * const tree = startTree(supervisor({
 *   id: "app",
 *   strategy: "one_for_one",
 *   children: [{ id: "worker", logic: worker }],
 * }));
 * tree.lifecycle.subscribe((event) => console.log(event.type, event.path));
 * tree.root.system.get("worker").send({ type: "boom" }); // crashed worker, restarted worker, started worker
 * tree.stop();
 * ```
 *
 * @module
 */
export { crash } from "../xstate/crash.ts";
export {
  childOf,
  type ChildSpec,
  restartChild,
  startChild,
  stopChild,
} from "./children.ts";
export { effect, type EffectArgs, type Outbox } from "./effects.ts";
export type { LogicKind, OwnKind } from "../xstate/kind.ts";
export {
  type EventSent,
  type GaveUp,
  Lifecycle,
  type LifecycleEvent,
  type LifecycleListener,
  type LifecycleMark,
  type LifecycleNotification,
  type Trouble,
} from "../xstate/lifecycle.ts";
export type { AnyRef, AnySystem, Logic } from "../xstate/logic.ts";
export {
  membersOf,
  pool,
  type PoolEvent,
  type PoolNotification,
  type PoolSpec,
} from "./pool.ts";
export { fromPort, type Port, type PortScope } from "./port.ts";
export type { Intensity, Restart, Strategy } from "./strategy.ts";
export {
  type ChildEnded,
  supervisor,
  type SupervisorEvent,
  type SupervisorSpec,
} from "./supervisor.ts";
export { lifecycle } from "../xstate/system.ts";
export {
  startTree,
  type Tree,
  type TreeClock,
  type TreeOptions,
} from "./tree.ts";
