/**
 * Formats the types of events. XState's own have long ones.
 *
 * @module
 */
export { delayName, eventText, isOwnEvent } from "../../chart/trigger.ts";
