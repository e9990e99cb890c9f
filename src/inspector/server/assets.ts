/**
 * The static files of the page. They are the same for everybody and contain no data of the program.
 *
 * The bundles contain them compressed. Clients that don't accept gzip get them decompressed.
 *
 * @module
 */
import { bytesOfBase64, getOrInsert } from "../../wire/built_ins.ts";
import {
  pageCommon,
  pageHtml,
  pageIcon,
  pageScript,
  pageStyle,
  pageViews,
} from "../bundles/page.ts";

/** The page may load its own files and call its own server, nothing else. */
const contentSecurityPolicy = [
  "default-src 'none'",
  "script-src 'self'",
  "worker-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "font-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'self'",
  "frame-ancestors 'none'",
].join("; ");

const headersOfAll: Readonly<Record<string, string>> = {
  "content-security-policy": contentSecurityPolicy,
  "cross-origin-opener-policy": "same-origin",
  "cross-origin-resource-policy": "same-origin",
  "referrer-policy": "no-referrer",
  "x-content-type-options": "nosniff",
  // Revalidated on each use, and downloaded again only after an update.
  "cache-control": "no-cache",
  "vary": "accept-encoding",
};

interface Asset {
  readonly type: string;
  /** Compressed with gzip, in base64, or a function that loads that. */
  readonly content: string | (() => Promise<string>);
}

const html = "text/html; charset=utf-8";
const script = "text/javascript; charset=utf-8";

const assets = new Map<string, Asset>([
  ["", { type: html, content: pageHtml }],
  ["page.js", { type: script, content: pageScript }],
  ["chunk.js", { type: script, content: pageCommon }],
  ["views.js", { type: script, content: pageViews }],
  ["page.css", { type: "text/css; charset=utf-8", content: pageStyle }],
  ["icon.svg", { type: "image/svg+xml", content: pageIcon }],
  // Loaded after the first paint.
  ["geist.woff2", {
    type: "font/woff2",
    content: async () => (await import("../bundles/fonts.ts")).fontSans,
  }],
  ["geist-mono.woff2", {
    type: "font/woff2",
    content: async () => (await import("../bundles/fonts.ts")).fontMono,
  }],
  ["runbooks.html", {
    type: html,
    content: async () => (await import("../bundles/runbooks.ts")).runbooksHtml,
  }],
  ["elk-worker.js", {
    type: script,
    // Ten times as large as all other files, and needed only for charts.
    content: async () => (await import("../bundles/elk.ts")).elkWorker,
  }],
]);

interface Decoded {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly etag: string;
  /** Decompressed, for clients that don't accept gzip. */
  plain?: Promise<Uint8Array<ArrayBuffer>>;
}

const decoded = new Map<string, Promise<Decoded>>();

/** Serves a file by its name, the page itself if `name` is empty. Returns undefined if there is no such file. */
export async function assetOf(
  name: string,
  { headers }: Request,
): Promise<Response | undefined> {
  const asset = assets.get(name);
  if (!asset) return undefined;
  const file = await getOrInsert(decoded, name, () => decode(asset));
  const { bytes, etag } = file;
  const all = { ...headersOfAll, etag, "content-type": asset.type };
  if (headers.get("if-none-match")?.includes(etag)) {
    return new Response(null, { status: 304, headers: all });
  }
  if (
    /\bgzip\b(?!\s*;\s*q=0(?:\.0*)?(?:,|$))/.test(
      headers.get("accept-encoding") ?? "",
    )
  ) {
    return sharedResponse(bytes, { ...all, "content-encoding": "gzip" });
  }
  return sharedResponse(await (file.plain ??= decompress(bytes)), all);
}

/** Small, so that a connection that never reads costs little memory. */
const pieceBytes = 16_384;

/**
 * Sends `bytes` in small pieces without copying them. Anyone may request these files on many connections and never read them.
 */
export function sharedResponse(
  bytes: Uint8Array<ArrayBuffer>,
  headers: Readonly<Record<string, string>>,
): Response {
  let at = 0;
  const body = new ReadableStream<Uint8Array<ArrayBuffer>>(
    {
      pull(controller) {
        controller.enqueue(bytes.subarray(at, at + pieceBytes));
        at += pieceBytes;
        if (at >= bytes.length) controller.close();
      },
    },
    { highWaterMark: 0 },
  );
  return new Response(body, {
    headers: { ...headers, "content-length": String(bytes.length) },
  });
}

function decompress(
  bytes: Uint8Array<ArrayBuffer>,
): Promise<Uint8Array<ArrayBuffer>> {
  const plain = new Blob([bytes]).stream()
    .pipeThrough(new DecompressionStream("gzip"));
  return new Response(plain).bytes();
}

async function decode({ content }: Asset): Promise<Decoded> {
  const text = typeof content === "string" ? content : await content();
  const bytes = bytesOfBase64(text);
  const digest = await crypto.subtle.digest("SHA-256", bytes);
  // Weak, because it is the same for compressed and decompressed responses.
  return { bytes, etag: `W/"${new Uint8Array(digest, 0, 12).toHex()}"` };
}
