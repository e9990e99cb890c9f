/**
 * Finds tests to skip because the system lacks something. Under `ROOKERY_REQUIRE=all`, the runner fails such a test.
 *
 * @module
 */
import process from "node:process";

export const isWindows: boolean = process.platform === "win32";

/** What has been reported as missing. */
const named = new Set<string>();

/** Whether to skip the tests that need `what`. Prints a line for the report of the runner. */
export function lacks(what: string, isThere: boolean): boolean {
  if (isThere) return false;
  if (!named.has(what)) console.warn(`Skipping the tests that need ${what}`);
  named.add(what);
  return true;
}

export function needsLinux(): boolean {
  return lacks("Linux", process.platform === "linux");
}

/** On Windows, `kill` ends a process at once. */
export function needsSignals(): boolean {
  return lacks("POSIX signals", !isWindows);
}

/** The loopback interface of macOS has only 127.0.0.1. */
export function needsAddress(hostname: string): boolean {
  try {
    using _listener = Deno.listen({ hostname, port: 0 });
    return false;
  } catch (error) {
    if (!(error instanceof Deno.errors.AddrNotAvailable)) throw error;
    return lacks(`the address ${hostname}`, false);
  }
}
