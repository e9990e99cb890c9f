/**
 * What durable actors use of `node:async_hooks`, for browsers, which have no async contexts to carry.
 *
 * @module
 */
export class AsyncResource {
  runInAsyncScope<Given extends unknown[], Result>(
    call: (...given: Given) => Result,
    self: unknown,
    ...given: Given
  ): Result {
    return call.apply(self, given);
  }
}

export class AsyncLocalStorage {
  run<Result>(_store: unknown, call: () => Result): Result {
    return call();
  }

  getStore(): undefined {}
}
