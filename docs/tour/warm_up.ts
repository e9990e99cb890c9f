/**
 * The first view shows the cluster as it is after this time, in ms: connected and at work.
 *
 * @module
 */
export const warmUpMs = 2_500;
