/**
 * Converts a stored actor to what the page shows of running ones.
 *
 * @module
 */
import type { ChartNode } from "../../chart/chart.ts";
import type { DurableDetail } from "../../watch/durable.ts";
import type { Step } from "../../watch/frame.ts";
import type { stored } from "../model.ts";
import { HistoryReader } from "../timeline/actor_history.ts";
import { absentRow } from "../world.ts";
import { stateValueOf } from "./state_value.ts";

export function storedActorOf(
  actor: DurableDetail,
  chart: ChartNode | undefined,
): NonNullable<typeof stored.value> {
  const { id, status, context, timers } = actor;
  const postponed = actor.waiting?.postponedEvents;
  const valueOf = (text: string) =>
    chart && !actor.isFunction ? stateValueOf(chart, text) : text;
  // A function is in the state `running` until it is done, also after the failure that has parked it.
  const isParked = actor.isFunction && status === "parked";
  const row = absentRow(id, actor.isFunction ? undefined : actor.chart, {
    status: status === "done" ? "done" : "active",
    value: isParked ? status : valueOf(actor.value),
  });
  const isParkedAfter = (
    { number, type }: Pick<Step, "number" | "type">,
  ): boolean | undefined =>
    number === actor.steps[0]!.number
      ? isParked
      : actor.isFunction && type === "rookery.parked";
  const steps = actor.steps.toReversed().map(({ value, ...step }) => ({
    ...step,
    to: id,
    value: isParkedAfter(step) ? "parked" : valueOf(value),
    // The store doesn't have its transitions.
    fired: [],
  }));
  const frame = {
    atMs: actor.steps[0]?.atMs ?? actor.changedAtMs,
    all: [row],
    steps,
  };
  return {
    row,
    detail: context === undefined
      ? undefined
      : { id, context, timers, postponed, mailbox: 0 },
    history: new HistoryReader(id, [frame]).history,
    logs: actor.logs ?? [],
  };
}
