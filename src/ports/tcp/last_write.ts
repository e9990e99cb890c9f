/**
 * Gives the system the data of a socket while the process exits, when the event loop no longer runs.
 *
 * A plain socket does that within `write`. A TLS socket holds each further write until the event loop has confirmed the
 * one before, so each runtime needs another way. They use private members. If one of those changes, the owner is told
 * that data may be lost, and `tests/runtimes/exit_test.ts` fails.
 *
 * @module
 */
import { Socket } from "node:net";
import { concat } from "../../wire/bytes.ts";
import { afterMicrotasks } from "../async_context.ts";
import { runAllAtError } from "../at_exit.ts";
import { letsPass } from "../rejections.ts";

/** Node's and Bun's handle of a socket. */
interface Handle {
  /** Bytes of unconfirmed writes on Node, and unsent bytes on Bun. */
  readonly writeQueueSize?: number;
  /** On Node, the connection under TLS. */
  readonly _parent?: Handle;
}

interface DenoTlsHandle {
  readonly _nativeTcpHandle: { takeStream(): number };
  attachJsStream(): void;
  writeBuffer(request: object, bytes: Uint8Array): void;
  readBuffer(bytes: Uint8Array): void;
  drainEncOut(): Uint8Array;
}

interface DenoCore {
  write(resource: number, bytes: Uint8Array): Promise<number>;
  getPromiseDetails(promise: Promise<number>): [state: number, value: unknown];
}

/** Writes bytes behind all earlier ones. Returns whether the system has them all. */
export type LastWrite = (bytes: Uint8Array) => boolean;

/** Keep-alives leave once a second. A longer silence shows that the event loop is being blocked. */
const SILENT_MS_MAX = 1_200;

const NOTHING = new Uint8Array(0);

const { process } = globalThis;
const { deno, bun } = process.versions;

/**
 * Calls `write` when the turn has ended, at a moment when a write with TLS doesn't block the last one.
 *
 * Node confirms writes just before it runs immediates, and nothing can pass an unconfirmed one, except if that is empty.
 * A write that is made during a confirmation is itself confirmed before other code runs. But after `silentMs` without a
 * write, a keep-alive may be overdue, and must not wait behind a further slow callback.
 */
export function whenTlsMayWrite(
  socket: Socket,
  silentMs: number,
  write: () => void,
): void {
  if (deno || bun || silentMs > SILENT_MS_MAX) afterMicrotasks(write);
  else socket.write(NOTHING, (error) => error || write());
}

/** Whether Deno's process may survive an uncaught error, because a listener of the program may handle it. */
export function mayHandle(error: Event): boolean {
  const has = (name: string): boolean => process.listenerCount(name) > 0;
  const isRejection = "reason" in error;
  // Besides the listener of `atExit`, durable actors add one that only watches.
  const isWatched = isRejection
    ? letsPass(error.reason)
    : has("uncaughtExceptionMonitor");
  const listeners = Socket.getEventListeners(globalThis, error.type);
  const mayFollow = listeners.at(-1) !== runAllAtError &&
    listeners.length > (isWatched ? 2 : 1);
  return error.defaultPrevented || mayFollow || has("uncaughtException") ||
    isRejection && has("unhandledRejection");
}

/** A TLS socket must have at most one unconfirmed write. It is of no other use afterwards. */
export function lastWriteOf(socket: Socket): LastWrite {
  const write = !("encrypted" in socket)
    ? plainWrite(socket)
    : deno
    ? denoWrite(socket)
    : directWrite(socket);
  let isWhole = true;
  return (bytes) => {
    try {
      return isWhole &&= write(bytes);
    } catch {
      // The owner reports the loss. An error would also keep the other connections from writing.
      return isWhole = false;
    }
  };
}

function plainWrite(socket: Socket): LastWrite {
  return (bytes) => {
    if (bytes.length > 0) socket.write(bytes);
    return socket.writableLength === 0;
  };
}

/** Bypasses the stream's buffer. */
function directWrite(socket: Socket): LastWrite {
  return (bytes) => {
    const handle: Handle = Reflect.get(socket, "_handle");
    if (bytes.length > 0) {
      // Node would abort.
      if (!bun && handle.writeQueueSize !== 0) return false;
      socket._write(bytes, "buffer" as never, () => {});
    }
    return (handle._parent ?? handle).writeQueueSize === 0;
  };
}

/** Deno encrypts 48 KiB in a turn, and queues even that behind an unconfirmed write. So this takes the connection from it. */
function denoWrite(socket: Socket): LastWrite {
  let connection: number | undefined;
  return (bytes) => {
    const handle: DenoTlsHandle = Reflect.get(socket, "_handle");
    const runtime = Object(Reflect.get(globalThis, "Deno"));
    const core: DenoCore = runtime[runtime.internal].core;
    connection ??= handle._nativeTcpHandle.takeStream();
    handle.attachJsStream();
    const records = [...encrypted(handle)];
    handle.writeBuffer({}, bytes);
    const all = concat(...records, ...encrypted(handle));
    // The promise is already settled if the system has room.
    const written = core.write(connection, all);
    written.catch(() => {});
    return core.getPromiseDetails(written)[1] === all.length;
  };
}

/** Encrypts the rest of the latest write. */
function* encrypted(handle: DenoTlsHandle): Generator<Uint8Array> {
  for (;;) {
    handle.readBuffer(NOTHING);
    const records = new Uint8Array(handle.drainEncOut());
    if (records.length === 0) return;
    yield records;
  }
}
