/**
 * Gives a server on another node what it wants for the events of its pages: no state at all, or the state as a subscriber
 * would read it. That read follows the events here, since only a stored step has its version; it saves the server a round trip.
 *
 * @module
 */
import { Shows } from "../../protocol/messaging/outcome.ts";
import { NO_SENDER } from "../format/codes.ts";
import { type Batch, type Outcome, TryAgain } from "../format/message.ts";

type Receive = (batch: Batch) => Promise<readonly Outcome[]>;

const read = [{ n: 0, control: "snapshot", isObserver: true }] as const;

/** `receive` processes a batch. */
export async function outcomesForPages(
  batch: Batch,
  receive: Receive,
): Promise<readonly Outcome[]> {
  const outcomes = await receive(batch);
  const showsAt = (at: number): Shows | undefined => {
    const message = batch.messages[at]!;
    return message.control ? undefined : message.shows;
  };
  // A replica to which the batch was passed on may have added the details.
  const lacksDetails = (outcome: Outcome, at: number): boolean =>
    showsAt(at) === Shows.DETAILS && outcome.type !== "failure" &&
    !("details" in outcome);
  const observed = outcomes.some(lacksDetails) &&
    await observedAfter(batch, receive);
  return outcomes.map((outcome, at) => {
    if (observed && lacksDetails(outcome, at)) return observed;
    return showsAt(at) === Shows.NOTHING && outcome.type === "snapshot"
      ? { type: "done" }
      : outcome;
  });
}

/** Undefined if the actor can't be read now. The events count all the same, so the server is left to read it. */
async function observedAfter(
  { to }: Batch,
  receive: Receive,
): Promise<Outcome | undefined> {
  try {
    const [outcome] = await receive({ to, from: NO_SENDER, messages: read });
    return outcome!.type === "snapshot" ? outcome : undefined;
  } catch (error) {
    if (error instanceof TryAgain) return undefined;
    throw error;
  }
}
