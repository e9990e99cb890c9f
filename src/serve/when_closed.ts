/**
 * Waits for the end of a node in a way that can be undone. A promise keeps each function that its `then` has got.
 *
 * @module
 */

const waiting = new WeakMap<Promise<unknown>, Set<() => void>>();

/** Calls `task` once `closed` has settled. Returns a function that cancels this. */
export function whenClosed(
  closed: Promise<unknown>,
  task: () => void,
): () => void {
  const tasks = waiting.get(closed) ?? tasksOf(closed);
  tasks.add(task);
  return () => void tasks.delete(task);
}

/** Apart from `whenClosed`, so that the function for the promise shares no scope with a task. */
function tasksOf(closed: Promise<unknown>): Set<() => void> {
  const tasks = new Set<() => void>();
  waiting.set(closed, tasks);
  const run = (): void => {
    waiting.delete(closed);
    for (const task of tasks) task();
  };
  closed.then(run, run);
  return tasks;
}
