/**
 * The source of a pipe. Unlike `for await`, it can be ended while it waits for a value.
 *
 * @module
 */

export interface Source {
  next(): Step | Promise<Step>;
  cancel(reason: unknown): Promise<unknown>;
  release?(): void;
}

interface Step {
  readonly done?: boolean | undefined;
  readonly value?: unknown;
}

/** Undefined if the value isn't iterable. The iterator of a stream can't end before its next value, so streams end directly. */
export function openSource(source: unknown): Source | undefined {
  const given = Object(source);
  if (typeof given.getReader === "function") {
    const reader: ReadableStreamDefaultReader = given.getReader();
    return {
      next: () => reader.read(),
      cancel: (reason) => reader.cancel(reason),
      release: () => reader.releaseLock(),
    };
  }
  const iterator: AsyncIterator<unknown> | Iterator<unknown> | undefined =
    (given[Symbol.asyncIterator] ?? given[Symbol.iterator])?.call(source);
  return iterator && {
    next: () => iterator.next(),
    async cancel(): Promise<unknown> {
      // A stream of Node.
      if (given.pipe && given.destroy) given.destroy();
      return await iterator.return?.();
    },
  };
}
