/**
 * What the machines of visitors can import: the copy of XState that the nodes use, without what starts actors.
 *
 * @module
 */
export {
  and,
  assign,
  createMachine,
  emit,
  enqueueActions,
  fromPromise,
  fromTransition,
  log,
  not,
  or,
  raise,
  sendTo,
  setup,
  stateIn,
} from "xstate";
