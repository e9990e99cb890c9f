/**
 * Remembers the seeds of the soak's current round, and the jobs that have passed with them, so that the round can resume.
 *
 * A job counts as passed while its own files, Deno and all code outside `tests` are the same. A change to a document or to a
 * helper in `tests` repeats no job, because that job has checked the same product. The gate therefore never resumes.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { appendFileSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import type { Job } from "../tiers.ts";

/** What a round asks about earlier attempts. */
export interface Passes {
  has(job: Job): boolean;
  add(job: Job): void;
}

export class Progress {
  readonly #root: URL;
  /** Its first line is the text from which the seeds are derived. Each further line is the hash of a job that has passed. */
  readonly #file: URL;
  readonly #product: string;

  /** @param filter Selects tests by their name, and so decides what a job checks. */
  constructor(root: URL, filter: string) {
    this.#root = root;
    this.#file = new URL("dist/soak.txt", root);
    const paths = execFileSync(
      "git",
      ["ls-files", "-z", "--cached", "--others", "--exclude-standard"],
      { cwd: root, encoding: "utf8" },
    ).split("\0").filter((path) => !/^$|^tests\/|\.md$/.test(path));
    this.#product = this.#hash([Deno.version, filter], paths.sort());
  }

  /** The seeds of the last round that was begun, if any. */
  lastSeeds(): string | undefined {
    return existsSync(this.#file) ? this.#lines()[0] : undefined;
  }

  /** Continues the last round if it had these seeds, and otherwise forgets it. */
  roundWith(seeds: string): Passes {
    if (this.lastSeeds() !== seeds) {
      mkdirSync(new URL(".", this.#file), { recursive: true });
      Deno.writeTextFileSync(this.#file, `${seeds}\n`);
    }
    const passed = new Set(this.#lines());
    // Before the job runs, since its files may be edited meanwhile.
    const keys = new Map<Job, string>();
    const keyOf = (job: Job): string =>
      keys.getOrInsertComputed(
        job,
        () => this.#hash([this.#product, job], job.paths),
      );
    return {
      has: (job) => passed.has(keyOf(job)),
      add: (job) => appendFileSync(this.#file, `${keyOf(job)}\n`),
    };
  }

  #lines(): readonly string[] {
    return readFileSync(this.#file, "utf8").split("\n");
  }

  #hash(settings: unknown, paths: readonly string[]): string {
    const hash = createHash("sha256").update(JSON.stringify(settings));
    for (const path of paths) {
      const url = new URL(path, this.#root);
      if (existsSync(url)) hash.update(`\0${path}\0`).update(readFileSync(url));
    }
    return hash.digest("hex");
  }
}
