/**
 * Calls of `create` that a program's transaction or a handler has stored, and no replica has processed yet.
 *
 * Each is a row in the inbox table, for a recipient of its own: replicas of 1d90da6a would drop it from the actor's inbox. A
 * replica reads both inboxes together, and negates the numbers of creations, also in the `consumed` of a commit.
 *
 * @module
 */

/** Starts the recipient, and so also the type by which polls find it. */
export const CREATIONS = "rookery.create:";

/** As a key in the `unseen` of a commit: the append is rejected if a creation waits for its actor. */
export const UNSEEN_CREATION = "creation";

/** The id of the actor that a recipient from a poll stands for. */
export function actorOfRecipient(recipient: string): string {
  return recipient.startsWith(CREATIONS)
    ? recipient.slice(CREATIONS.length)
    : recipient;
}

export function isCreation(number: number): boolean {
  return number < 0;
}

/** Whether an inbox event is a creation that was made while a former actor existed. */
export function isVoidCreation(number: number, lastVoidCreation = 0): boolean {
  return isCreation(number) && -number <= lastVoidCreation;
}
