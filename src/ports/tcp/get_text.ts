/**
 * Reads a text from an HTTP server, with the TCP of any world. It uses HTTP/1.0, so the answer ends with the connection.
 *
 * @module
 */
import type { TlsOptions, World } from "../world.ts";
import { exchange } from "./exchange.ts";

interface GetOptions {
  /** An `http:` or `https:` URL. */
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly tls: TlsOptions;
}

type Got =
  | {
    readonly status: number;
    /** By their names in lower case. */
    readonly headers: ReadonlyMap<string, string>;
    readonly body: string;
  }
  /** A code of the connection, such as `timed_out`, or `not_http`. */
  | { readonly refused: string; readonly message: string };

/** Enough for thousands of pods. */
const answerBytesMax = 32 * 1_048_576;

/** Calls `onAnswer` once, later, unless it is disposed before. Has no time limit. */
export function getText(
  { tcp }: Pick<World, "tcp">,
  { url, headers, tls }: GetOptions,
  onAnswer: (answer: Got) => void,
): Disposable {
  const isSecure = url.protocol === "https:";
  const to = {
    host: url.hostname.replace(/^\[|\]$/g, ""),
    port: Number(url.port) || (isSecure ? 443 : 80),
    ...(isSecure && { tls }),
  };
  const lines = Object.entries({ host: url.host, ...headers })
    .map(([name, value]) => `${name}: ${value}\r\n`).join("");
  const request = `GET ${url.pathname}${url.search} HTTP/1.0\r\n${lines}\r\n`;
  return exchange(tcp, to, {
    request: new TextEncoder().encode(request),
    isEnough: ({ length }) => length > answerBytesMax,
    done(bytes, failure) {
      if (!failure) return onAnswer(answerIn(bytes));
      onAnswer({ refused: failure.code, message: failure.message });
    },
  });
}

function answerIn(bytes: Uint8Array): Got {
  if (bytes.length > answerBytesMax) {
    const message = `the answer exceeds ${answerBytesMax} bytes`;
    return { refused: "too_large", message };
  }
  const text = new TextDecoder().decode(bytes);
  const [, status] = /^HTTP\/1\.[01] (\d{3})\b/.exec(text) ?? [];
  const end = text.indexOf("\r\n\r\n");
  if (status === undefined || end < 0) {
    return { refused: "not_http", message: "the answer is not HTTP" };
  }
  const headers = new Map(
    text.slice(0, end).matchAll(/\n([\w-]+):(.*)/g)
      .map(([, name, value]) => [name!.toLowerCase(), value!.trim()]),
  );
  return { status: Number(status), headers, body: text.slice(end + 4) };
}
