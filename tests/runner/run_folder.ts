/**
 * Makes the folder in which the jobs of a run share what they build: see tests/support/run_folder.ts.
 *
 * @module
 */
export async function withRunFolder(run: () => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "rookery-run-" });
  Deno.env.set("ROOKERY_RUN_FOLDER", folder);
  await run().finally(() => Deno.remove(folder, { recursive: true }));
}
