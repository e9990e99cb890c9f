/**
 * Finds out where the npm package that runs this command was installed from.
 *
 * @module
 */
import { existsSync, readFileSync } from "node:fs";
import { join, resolve, sep } from "node:path";

/**
 * What another package.json needs to depend on the package in `folder`: a git URL, a tarball or a version. Undefined
 * if no project records it, as after a global installation, or if the tarball is gone.
 */
export function sourceOf(folder: string): string | undefined {
  const [project, inside] = folder.split(`${sep}node_modules${sep}`);
  if (project === undefined || inside === undefined) return undefined;
  const manifest = read<Manifest>(join(project, "package.json"));
  const source = manifest?.dependencies?.rookery ??
    manifest?.devDependencies?.rookery;
  if (source === undefined || /^(catalog|link|workspace):/.test(source)) {
    return undefined;
  }
  if (/^(file:|[./])/.test(source)) {
    const path = resolve(project, source.replace(/^file:/, ""));
    const isTarball = /\.(tgz|tar\.gz)$/.test(path) && existsSync(path);
    return isTarball ? `file:${path}` : undefined;
  }
  // The branch may have moved since.
  const lock = read<Lock>(join(project, "node_modules", ".package-lock.json"));
  const resolved = lock?.packages?.["node_modules/rookery"]?.resolved ?? "";
  const [commit] = /#[0-9a-f]{40,}$/.exec(resolved) ?? [];
  return commit === undefined ? source : source.replace(/#.*|$/, commit);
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
