/**
 * Tells the inspector which node has sent an event. XState only knows the local actor that passes it on.
 *
 * @module
 */

/** The event from another node that an actor receives at this moment, and that node. */
export const delivery: { event: unknown; node: string | undefined } = {
  event: undefined,
  node: undefined,
};
