/**
 * Starts a server with the inspector, in one line.
 *
 * @module
 */
import type { AnyRef } from "../otp/mod.ts";
import { serveLocally } from "../ports/http/local_server.ts";
import { outputOf } from "../ports/output.ts";
import { realRandom } from "../ports/random.ts";
import { type InspectOptions, inspectSystem } from "./inspect_system.ts";

/** Options for {@linkcode inspect}. */
export interface InspectServerOptions extends Omit<InspectOptions, "token"> {
  /** A login token of at least 16 characters. Default: a random one. */
  readonly token?: string;
  /** The port on which the inspector listens. Default: any free port. */
  readonly port?: number;
}

/** A running inspector. */
export interface InspectServer extends AsyncDisposable {
  /** The URL that opens the inspector in a browser on this computer. It includes the login token. */
  readonly url: string;
  /** Stops the server. Safe to call twice. */
  close(): Promise<void>;
}

/** In bytes. */
const tokenBytes = 16;

/**
 * Starts a web server that shows the actor system of `actor` in a browser, and prints a link to the page. The link works
 * only on this computer. The server doesn't keep the program running.
 *
 * By default, viewers may send events and restart supervised actors. To forbid both, pass `{ allow: {} }`.
 *
 * @example
 * ```ts
 * import { createActor, createMachine } from "xstate";
 * import { inspect } from "rookery/inspector";
 *
 * const lamp = createActor(createMachine({
 *   initial: "off",
 *   states: { off: { on: { press: "on" } }, on: { on: { press: "off" } } },
 * })).start();
 *
 * const inspector = await inspect(lamp);
 * await inspector.close();
 * lamp.stop();
 * ```
 *
 * @throws If the port is in use.
 */
export async function inspect(
  actor: AnyRef,
  { port: wanted = 0, ...options }: InspectServerOptions = {},
): Promise<InspectServer> {
  const token = options.token ?? realRandom.bytes(tokenBytes).toHex();
  const allow = options.allow ?? { restart: true, send: true };
  const inspector = inspectSystem(actor, { ...options, token, allow });
  const { server, port } = await serveLocally(inspector.listener, wanted);
  const url = `http://127.0.0.1:${port}/#token=${encodeURIComponent(token)}`;
  // The program may print its results on standard output.
  const output = outputOf("stderr");
  output.line(`Inspector: ${url}`);
  await output[Symbol.asyncDispose]();
  let closed: Promise<void> | undefined;
  const close = () =>
    closed ??= new Promise((resolve) => {
      inspector.close();
      server.close(() => resolve());
      server.closeAllConnections();
    });
  return { url, close, [Symbol.asyncDispose]: close };
}
