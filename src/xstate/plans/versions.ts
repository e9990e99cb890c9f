/**
 * Finds out whether planned steps were compared with the installed XState. Any release may change what `step.ts` repeats, and
 * patch releases have done so.
 *
 * @module
 */

/**
 * Before you add a release, read its changes to XState's `stateUtils.ts` and `State.ts`. Then run
 * `tests/npm/plans_test.ts` with `ROOKERY_SEEDS=all`, which compares the steps of each of these.
 */
export const comparedVersions: readonly string[] = `
  5.22.1 5.23.0 5.24.0 5.25.0 5.25.1 5.26.0 5.27.0 5.28.0 5.29.0 5.30.0 5.31.0 5.31.1
  5.32.0 5.32.1 5.32.2 5.32.3 5.32.4 5.32.5 5.32.6
  5.33.0 5.33.1 5.33.2 5.33.3 5.33.4 5.33.5
`.trim().split(/\s+/);

/**
 * XState exports no version. Its package.json is imported, and not read, so that this needs no permission and a bundler
 * takes the one of the XState that it bundles.
 */
export async function isInstalledCompared(): Promise<boolean> {
  try {
    // @ts-ignore: the program's import map may lack this file.
    const manifest = await import(
      /* webpackMode: "eager" */ "xstate/package.json",
      { with: { type: "json" } }
    );
    return comparedVersions.includes(manifest.default.version);
  } catch {
    // An import map may name only "xstate". That is no fault: its version is unknown, so XState takes all steps itself.
    return false;
  }
}
