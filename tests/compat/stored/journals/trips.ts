/**
 * The program whose actors are in the files of this folder: functions and handlers whose journals end in each kind of entry.
 * It runs on 0.14.0 and later releases.
 *
 * Don't change its steps: that would test a deployment instead of a migration of Rookery.
 *
 * @module
 */
import { fromHandlers, type Node, startNode } from "rookery";
import { fromSteps, type RunStep } from "rookery/durable";
import { worldAt } from "../bank.ts";

export interface Agency {
  /** The work of a step. */
  perform(key: string, step: string): unknown;
  /** A lookup outside the steps. */
  isOpen(key: string): boolean;
}

/** Starts a node that hosts `trip`, whose input is its key, and `seat`. */
export async function startTrips(
  store: string,
  dateMs: number,
  { perform, isOpen }: Agency,
): Promise<Node> {
  const trip = fromSteps(
    async ({ input, step }: { input: string; step: RunStep }) => {
      const call = (name: string) => step(name, () => perform(input, name));
      if (!isOpen(input)) return "too late";
      const pay = call("pay");
      const both = [
        input === "branches" ? pay.then(() => call("mail")) : pay,
        call("book"),
      ];
      try {
        if (input === "branches") await Promise.allSettled(both);
        await Promise.all(both);
      } catch (error) {
        await Promise.allSettled(both);
        if (input !== "branches") await call("refund");
        throw error;
      }
      return "booked";
    },
  );
  const seat = fromHandlers({
    context: {},
    work: {
      async buy({ step, refuse }, { key }: { key: string }) {
        if (!isOpen(key)) return refuse("closed");
        const isPaid = await step("charge", () => perform(key, "charge"));
        return isPaid ? "sold" : refuse("declined");
      },
    },
  });
  const settings = { topologies: {}, warnings: false, durable: { store } };
  const node = await startNode(settings, worldAt(dateMs));
  node.host("trip", trip, { work: { trip: { attempts: 1 } } });
  node.host("seat", seat);
  return node;
}
