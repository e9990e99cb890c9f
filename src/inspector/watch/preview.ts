/**
 * Computes what an event would do to an actor, without doing it.
 *
 * @module
 */
import { type AnyMachineSnapshot, transition } from "xstate";
import { dryLogic } from "../../xstate/dry_run.ts";
import { codeOf, type Microstep } from "../../xstate/step_code.ts";
import { previewReply } from "../../xstate/reply_hooks.ts";
import type { AnyState, Logic } from "../../otp/mod.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import { chartOf, transitionId } from "../chart/chart.ts";
import { changesBetween } from "./changes.ts";
import { comparedIn } from "./comparisons.ts";
import { DryCopy } from "./dry_copy.ts";
import { failureIn } from "./handler_failure.ts";
import type { EventSchema, NoPreview, Preview, SentEvent } from "./source.ts";
import { withLimit } from "../../xstate/microsteps.ts";
import {
  postponeTransition,
  type Transition,
} from "../../xstate/postpone/transition.ts";
import { postponesOf } from "../../xstate/postpone/selection.ts";
import { taking } from "../../xstate/machine_hooks.ts";

/** An action as `transition()` returns it. */
interface Action {
  readonly type: string;
  readonly params?: Readonly<Record<string, unknown>>;
}

export function previewOf(
  logic: Logic,
  state: AnyState,
  event: SentEvent,
  schema: EventSchema | undefined,
): Preview | NoPreview {
  const fields = schema?.fields(event.type);
  const form = fields && { fields };
  try {
    return {
      ...predict(logic, state, schema?.accept(event) ?? event),
      ...form,
    };
  } catch (error) {
    return { reason: reasonOf(error), isInvalid: true, ...form };
  }
}

function predict(
  logic: Logic,
  state: AnyState,
  event: SentEvent,
): Preview | NoPreview {
  if (!chartOf(logic)) return { reason: "This actor is not a state machine" };
  if (state.status !== "active") {
    return { reason: "This actor has ended already" };
  }
  const copy = new DryCopy(), live = state as AnyMachineSnapshot;
  const microsteps: Microstep[] = [];
  let preview: Preview | NoPreview, problem = "The context can't be copied";
  try {
    copy.of(state);
    problem = "The event would fail";
    preview = previewOn(copy, live, event, microsteps);
  } catch (error) {
    preview = { reason: `${problem}: ${reasonOf(error)}` };
  }
  const failure = "reason" in preview ? preview.reason : preview.failure;
  const compared = comparedIn(codeOf(live, event.type, microsteps))
    .find((name) => copy.replaced.has(name))?.replace("[]", "");
  const reason = copy.obstacle ??
    (compared &&
      `The step may compare ${compared} by identity, which a dry run on a copy can't predict`) ??
    unreachable.find(([sign]) => failure?.includes(sign))?.[1];
  return reason === undefined ? preview : { reason };
}

/** Parts of the errors that only a dry run has, since it has no parent, no store and no original instances. */
const unreachable = [
  [
    "private field",
    "The step uses a private field, which a dry run can't copy",
  ],
  [
    "'#_parent'",
    "The actor would send to its parent, which a dry run can't reach",
  ],
  [
    "Cannot enqueue a creation",
    "The handler would create an actor, which a dry run can't do",
  ],
] as const;

function previewOn(
  copy: DryCopy,
  live: AnyMachineSnapshot,
  event: SentEvent,
  microsteps: Microstep[],
): Preview {
  const before = copy.of(live), request = { ...event };
  if (!("reply" in request)) {
    Object.defineProperty(request, "reply", { value: previewReply });
  }
  const postpones = postponesOf(before as never, request) ?? [];
  const isPostponed = postpones.length > 0;
  const logic = dryLogic(before, copy.of, (it) => microsteps.push(it));
  const step = () => transition(logic, withLimit(before), request);
  const [after, all] = isPostponed
    ? redirected(before, postpones, step)
    : step();
  const taken = isPostponed ? postpones : microsteps[0]?.selected;
  const actions = all as readonly Action[], failure = failureIn(actions);
  return {
    value: after.value,
    fired: (taken ?? []).flatMap((each) => transitionId(each as never) ?? []),
    actions: failure !== undefined
      ? []
      : actions.filter((action) =>
        Object(action).exec !== postponeTransition.actions
      ).map(nameOf),
    sends: actions.flatMap((action) => sendOf(action) ?? []),
    changes: changesBetween(live.context, copy.restored(after.context)),
    ...failure !== undefined && { failure },
    ...isPostponed && { isPostponed },
  };
}

type Stepped = readonly [AnyMachineSnapshot, readonly unknown[]];

/** A postponed event leads the machine to the targets of its `postpone` transitions, and no other region sees it. */
function redirected(
  before: AnyMachineSnapshot,
  postpones: readonly Transition[],
  step: () => Stepped,
): Stepped {
  const redirects = postpones.filter(({ target }) => target?.length);
  let result: Stepped = [before, []];
  if (redirects.length > 0) {
    taking(redirects, before as never, () => result = step());
  }
  return result;
}

/** The resolved parameters of the built-in actions that send an event. */
interface Sending {
  readonly event?: { readonly type: string };
  /** The id of a child that starts in the same step, or else the recipient. */
  readonly to?: string | { readonly id: string };
  readonly overlay?: string;
  readonly delay?: number;
}

/** What a built-in action would send. Other actions would have to run to reveal that. */
function sendOf({ type, params }: Action): string | undefined {
  const { event, to, overlay, delay }: Sending = params ?? {};
  const recipient = new Map([
    ["xstate.sendTo", recipientOf(to)],
    ["xstate.raise", "itself"],
    ["xstate.emit", "its listeners"],
    ["publishTo", overlay && `overlay ${overlay}`],
  ]).get(type);
  // The timers of `after` are raised events too, but the chart shows those.
  if (!recipient || !event || String(event.type).startsWith("xstate.after.")) {
    return undefined;
  }
  return `${event.type} to ${recipient}${delay ? ` after ${delay} ms` : ""}`;
}

/**
 * Leaves out generated ids such as `x:7`. A dry run has an actor system of its own, so `self`, `system.get()` and new
 * children give ids that no real actor has.
 */
function recipientOf(to: Sending["to"]): string {
  const id = typeof to === "string" ? to : to?.id;
  return typeof id === "string" && !/^x:\d+$/.test(id) ? id : "an actor";
}

/** Invoked work has side effects too, so it is listed by its own name. */
function nameOf({ type, params }: Action): string {
  if (type !== "xstate.spawnChild") return type;
  const { src, id = "a child actor" } = params ?? {};
  const isNamed = typeof src === "string" && !src.startsWith("xstate.");
  return isNamed ? src : String(id);
}
