/**
 * A copy of the latest release, for benchmarks that compare it with the code of today.
 *
 * @module
 */
import { cp } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { checkOutRelease } from "../compat/checkout.ts";

export const root = fileURLToPath(new URL("../../", import.meta.url));

export interface ReleasedCopy extends AsyncDisposable {
  /** Its path from the root of the project, in which the bundler looks for files. */
  readonly folder: string;
}

/** Unpacks the release, and adds these folders of today, so that both versions run the same program. */
export async function releasedCopy(
  ...programs: readonly string[]
): Promise<ReleasedCopy> {
  const folder = `dist/released-${crypto.randomUUID()}`;
  checkOutRelease(root + folder);
  for (const path of programs) {
    await cp(root + path, `${root}${folder}/${path}`, { recursive: true });
  }
  return {
    folder,
    [Symbol.asyncDispose]: () =>
      Deno.remove(root + folder, { recursive: true }),
  };
}
