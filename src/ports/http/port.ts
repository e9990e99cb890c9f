/**
 * The port behind the HTTP listener's machine. It runs a server until it is stopped.
 *
 * @module
 */

import { fromPort, type Logic } from "../../otp/mod.ts";
import { notAccepting, watchAccepting } from "../tcp/accepting.ts";
import type {
  HttpHandlers,
  HttpListenerEvent,
  HttpListenOptions,
} from "./world.ts";
import type { World } from "../world.ts";

interface HttpPortSpec {
  readonly world: Pick<World, "http" | "clock">;
  /** Listen options except the port, which the machine chooses. */
  readonly options: Omit<HttpListenOptions, "port">;
  readonly respond: HttpHandlers["respond"];
}

/** Actor logic of an HTTP server. Its input is the port to bind. */
export function httpListenerPort(
  { world, options, respond }: HttpPortSpec,
): Logic<never, { readonly port: number }> {
  return fromPort<never, { readonly port: number }, HttpListenerEvent>(
    ({ input: { port }, up }) => {
      if (!world.http) {
        queueMicrotask(() =>
          up({
            type: "http.refused",
            reason: "unknown",
            message: "HTTP is not available here",
          })
        );
        return { [Symbol.dispose]: () => {} };
      }
      let accepting: Disposable | undefined;
      const listener = world.http.listen(
        { ...options, port },
        {
          listening({ address, port }, fingerprint) {
            accepting = watchAccepting(
              world,
              listener,
              () => up({ type: "http.refused", ...notAccepting }),
            );
            up({ type: "http.bound", address, port, fingerprint });
          },
          respond,
          failed: ({ code, message }) =>
            up({ type: "http.refused", reason: code, message }),
        },
      );
      return {
        [Symbol.dispose]() {
          accepting?.[Symbol.dispose]();
          listener.close();
        },
      };
    },
  );
}
