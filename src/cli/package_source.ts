/**
 * Finds out where the npm package that runs this command was installed from.
 *
 * @module
 */
import { existsSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";

/** Paths, also as URLs and on Windows, and the protocols of workspaces. */
const local =
  /^((catalog|link|portal|workspace|(git\+)?file):|[./\\]|~[/\\]|[a-z]:[/\\]|[^:]*\.(tgz|tar|tar\.gz)$)/i;

/**
 * What another package.json needs to depend on the package in `folder`: a URL or a version. Undefined if no project
 * records it, as after a global installation, or if it is a place on this computer, which others don't have.
 */
export function sourceOf(folder: string): string | undefined {
  const [project, inside] = folder.split(`${sep}node_modules${sep}`);
  if (project === undefined || inside === undefined) return undefined;
  const manifest = read<Manifest>(join(project, "package.json"));
  const source = manifest?.dependencies?.rookery ??
    manifest?.devDependencies?.rookery;
  if (source === undefined || local.test(source)) return undefined;
  // The branch may have moved since.
  const lock = read<Lock>(join(project, "node_modules", ".package-lock.json"));
  const resolved = lock?.packages?.["node_modules/rookery"]?.resolved ?? "";
  const [commit] = /#[0-9a-f]{40,}$/.exec(resolved) ?? [];
  return commit === undefined ? source : source.replace(/#.*|$/, commit);
}

/** Whether a result of `sourceOf` is a git repository. A short form such as `owner/name` ends with its commit. */
export function isGit(source: string = ""): boolean {
  return /^git|#/.test(source);
}

/** The `.npmrc` that a project needs, if any. By default, npm 12 installs neither from git nor from a tarball's URL. */
export function npmrcFor(source: string = ""): Record<string, string> {
  if (isGit(source)) return { ".npmrc": "allow-git=root\n" };
  return /^https?:/.test(source) ? { ".npmrc": "allow-remote=root\n" } : {};
}

type Dependencies = Readonly<Record<string, string>>;

interface Manifest {
  readonly dependencies?: Dependencies;
  readonly devDependencies?: Dependencies;
}

interface Lock {
  readonly packages?: Readonly<Record<string, { readonly resolved?: string }>>;
}

function read<Content>(file: string): Content | undefined {
  if (!existsSync(file)) return undefined;
  return JSON.parse(new TextDecoder().decode(readFileSync(file)));
}
