/**
 * Tells whether a file of a folder may have been deleted, without asking about that file. After each `stat` of a file,
 * Linux 6.13 and later give its next write a new timestamp, which makes the `fsync` of a commit slower.
 *
 * @module
 */
import process from "node:process";
import { type HeldFile, holdFile } from "./held_file.ts";
import { isPermitted } from "./permissions.ts";

/** Two changes within this time may have the same timestamp, in ms. */
export const TIMESTAMP_MS = 2_100;

export class FolderWatch {
  readonly #folder: HeldFile;
  readonly #clock: { now(): number };
  #ctime: number | undefined;
  #seenAtMs = 0;
  #isSettled = false;

  /** Takes an absolute path. Returns undefined on other systems than Linux, or if the process may not read the folder. */
  static around(file: string): FolderWatch | undefined {
    const path = file.slice(0, file.lastIndexOf("/") + 1);
    if (process.platform !== "linux") return undefined;
    if (!isPermitted({ name: "read", path })) return undefined;
    try {
      return new FolderWatch(holdFile(path), performance);
    } catch (error) {
      if ((error as { code?: string }).code === "EACCES") return undefined;
      throw error;
    }
  }

  constructor(folder: HeldFile, clock: { now(): number }) {
    this.#folder = folder;
    this.#clock = clock;
  }

  /** Whether no file was added or deleted since the previous call. In doubt, it returns false. */
  isUnchanged(): boolean {
    const beforeMs = this.#clock.now();
    const ctime = this.#folder.statSync().ctime?.getTime();
    if (ctime === undefined || ctime !== this.#ctime) {
      this.#ctime = ctime;
      this.#seenAtMs = this.#clock.now();
    } else if (this.#isSettled) return true;
    this.#isSettled = beforeMs - this.#seenAtMs >= TIMESTAMP_MS;
    return false;
  }

  close(): void {
    this.#folder.close();
  }
}
