import { root } from "../architecture/source.ts";

/** Runs a program without the seeds that this run was given. */
export async function deno(args: string[], env: Record<string, string> = {}) {
  const inherited = Object.entries(Deno.env.toObject())
    .filter(([name]) => !name.startsWith("ROOKERY_SEED"));
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args,
    cwd: root,
    clearEnv: true,
    env: { ...Object.fromEntries(inherited), ...env },
  }).output();
  const text = new TextDecoder();
  return { code, out: text.decode(stdout), err: text.decode(stderr) };
}
