/**
 * Keeps a file open, so that its metadata can be read even after its deletion.
 *
 * @module
 */
import { closeSync, fstatSync, openSync } from "node:fs";

export interface HeldFile {
  statSync(): {
    readonly nlink: number | null;
    readonly mtime: Date | null;
    /** Deno reports only whole seconds. */
    readonly ctime: Date | null;
  };
  close(): void;
}

export function holdFile(path: string): HeldFile {
  // There, `fstatSync` takes seven times as long.
  if ("Deno" in globalThis) return Deno.openSync(path);
  const descriptor = openSync(path, "r");
  return {
    statSync: () => fstatSync(descriptor),
    close: () => closeSync(descriptor),
  };
}
