/**
 * Runs a command within scripts of bash.
 *
 * @module
 */

type Shell = (
  script: string,
) => Promise<{ code: number; out: string; err: string }>;

/** In a script, `"$@"` is the command. A pipeline fails if any of its parts does. */
export function shellIn(cwd: string, command: readonly string[]): Shell {
  return async (script) => {
    const args = ["-o", "pipefail", "-c", script, "bash", ...command];
    const { code, stdout, stderr } = await new Deno.Command("bash", {
      args,
      cwd,
    }).output();
    const decoder = new TextDecoder();
    return { code, out: decoder.decode(stdout), err: decoder.decode(stderr) };
  };
}
