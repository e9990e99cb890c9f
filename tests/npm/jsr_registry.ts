/**
 * A JSR registry on loopback, for tests. `deno publish` uploads to it, and `deno add`, `run` and `check` read from it, if
 * `JSR_URL` names it.
 *
 * It serves exactly what was uploaded, so the specifiers are those that `deno publish` rewrote. Like the real registry, it
 * refuses links, packages above 20 MiB, bad or clashing paths, a missing licence or export, and text or bytes
 * imports. It doesn't generate documentation, an npm tarball, or the precomputed module graph, which only saves Deno
 * round trips. `deno publish` itself checks slow types and banned syntax.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { posix } from "node:path";
import { gunzipSync } from "node:zlib";

export interface Release {
  readonly files: ReadonlyMap<string, Uint8Array<ArrayBuffer>>;
  readonly exports: Readonly<Record<string, string>>;
}

export interface Registry extends AsyncDisposable {
  /** The value for `JSR_URL`. */
  readonly url: string;
  /** By `@scope/name`, then by version. */
  readonly packages: ReadonlyMap<string, ReadonlyMap<string, Release>>;
}

const sizeMax = 20 * 2 ** 20;
const decoder = new TextDecoder();

export function startRegistry(): Registry {
  const packages = new Map<string, Map<string, Release>>();

  function add(name: string, version: string, tarball: Uint8Array): void {
    const release = releaseOf(name, untar(gunzipSync(tarball)));
    packages.set(name, (packages.get(name) ?? new Map()).set(version, release));
  }

  async function api(request: Request, path: string): Promise<Response> {
    const [, scope, short, version] =
      /^\/api\/scopes\/([^/]+)\/packages\/([^/]+)(?:\/versions\/([^/]+))?$/
        .exec(path) ?? [];
    if (!scope) return notFound();
    if (!version) return Response.json({ scope, name: short });
    const name = `@${scope}/${short}`;
    if (request.method !== "POST") {
      return packages.get(name)?.has(version) ? Response.json({}) : notFound();
    }
    const tarball = await request.bytes(), id = crypto.randomUUID();
    try {
      add(name, version, tarball);
    } catch (cause) {
      const error = { code: "refused", message: (cause as Error).message };
      return Response.json({ id, status: "failure", error });
    }
    return Response.json({ id, status: "success", error: null });
  }

  function contentOf(path: string): Uint8Array<ArrayBuffer> | undefined {
    const [, scope, short, rest = ""] = /^\/@([^/]+)\/([^/]+)\/(.*)$/
      .exec(path) ?? [];
    const versions = packages.get(`@${scope}/${short}`);
    if (!versions) return undefined;
    if (rest === "meta.json") {
      // Old enough for any minimum age of dependencies.
      const about = { createdAt: "2020-01-01T00:00:00Z" };
      const all = [...versions.keys()];
      return json({
        scope,
        name: short,
        latest: all.at(-1),
        versions: Object.fromEntries(all.map((each) => [each, about])),
      });
    }
    const [, version = "", file] = /^([^/]+?)(?:_meta\.json|(\/.*))$/
      .exec(rest) ?? [];
    const release = versions.get(version);
    if (!release || file) return release?.files.get(file!);
    const manifest = [...release.files].map(([path, bytes]) => [path, {
      size: bytes.length,
      checksum: `sha256-${createHash("sha256").update(bytes).digest("hex")}`,
    }]);
    return json({
      manifest: Object.fromEntries(manifest),
      exports: release.exports,
    });
  }

  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    (request) => {
      const path = decodeURIComponent(new URL(request.url).pathname);
      if (path.startsWith("/api/")) return api(request, path);
      const content = contentOf(path);
      if (!content) return notFound();
      return new Response(content, {
        headers: { "content-type": mediaTypeOf(path) },
      });
    },
  );
  return {
    url: `http://127.0.0.1:${server.addr.port}/`,
    packages,
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
}

function releaseOf(name: string, files: Release["files"]): Release {
  const size = [...files.values()].reduce((sum, it) => sum + it.length, 0);
  if (size > sizeMax) throw new Error(`The package has ${size} bytes`);
  const seen = new Set<string>();
  for (const path of files.keys()) {
    if (!isValidPath(path)) throw new Error(`Invalid path: ${path}`);
    if (seen.has(path.toLowerCase())) {
      throw new Error(`Another path differs only in case: ${path}`);
    }
    seen.add(path.toLowerCase());
  }
  const config = JSON.parse(
    decoder.decode(files.get("/deno.json") ?? files.get("/jsr.json")),
  );
  if (config.name !== name) throw new Error(`The name is ${config.name}`);
  const exports: Release["exports"] = typeof config.exports === "string"
    ? { ".": config.exports }
    : config.exports;
  for (const path of ["./LICENSE", ...Object.values(exports)]) {
    if (!files.has(path.slice(1))) throw new Error(`Not found: ${path}`);
  }
  refuseRawImports(files);
  return { files, exports };
}

function isValidPath(path: string): boolean {
  const parts = path.split("/").slice(1);
  return path.length <= 155 && parts.at(-1)!.length <= 95 &&
    !/^\/(_dist|\.git)\//i.test(path) &&
    parts.every((part) =>
      /^[\w$()+.@[\]{}~-]*[\w$()+@[\]{}~-]$/.test(part) &&
      !/^(aux|con|nul|prn|com[1-9]|lpt[1-9])(\.[^.]*)?$/i.test(part)
    );
}

/** Stricter than JSR, which checks only the modules that an export reaches. */
function refuseRawImports(files: Release["files"]): void {
  for (const [path, bytes] of files) {
    if (!/\.[jt]sx?$/.test(path)) continue;
    if (/\bwith:? \{\s*type: "(text|bytes)"/.test(decoder.decode(bytes))) {
      throw new Error(`${path} imports a file as text or bytes`);
    }
  }
}

function untar(tar: Uint8Array): Release["files"] {
  const files = new Map<string, Uint8Array<ArrayBuffer>>();
  const text = (bytes: Uint8Array) => decoder.decode(bytes).split("\0")[0]!;
  let longName: string | undefined;
  for (let at = 0; tar[at];) {
    const name = longName ?? text(tar.subarray(at, at + 100));
    const size = parseInt(text(tar.subarray(at + 124, at + 136)), 8);
    const kind = text(tar.subarray(at + 156, at + 157));
    const content = new Uint8Array(tar.subarray(at + 512, at + 512 + size));
    at += 512 + Math.ceil(size / 512) * 512;
    longName = kind === "L" ? text(content) : undefined;
    if (kind === "" || kind === "0") files.set(posix.join("/", name), content);
    else if (kind !== "L" && kind !== "5") {
      throw new Error(`Not a file: ${name}`);
    }
  }
  return files;
}

function mediaTypeOf(path: string): string {
  if (path.endsWith(".json")) return "application/json";
  if (path.endsWith(".ts")) return "text/typescript";
  return path.endsWith(".js") ? "text/javascript" : "application/octet-stream";
}

function json(value: object): Uint8Array<ArrayBuffer> {
  return new TextEncoder().encode(JSON.stringify(value));
}

function notFound(): Response {
  return Response.json({ code: "notFound", message: "" }, { status: 404 });
}
