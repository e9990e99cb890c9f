/**
 * Reads a text from an HTTP server, with the TCP of any world. It uses HTTP/1.0, so the answer ends with the connection.
 *
 * @module
 */
import type { TlsOptions, World } from "../world.ts";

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
  const chunks: Uint8Array[] = [];
  let length = 0;
  const socket = tcp.connect({
    host: url.hostname.replace(/^\[|\]$/g, ""),
    port: Number(url.port) || (isSecure ? 443 : 80),
    ...(isSecure && { tls }),
  }, {
    opened: () => {},
    received(bytes) {
      chunks.push(bytes);
      length += bytes.length;
      if (length <= answerBytesMax) return;
      socket.destroy();
      onAnswer({
        refused: "too_large",
        message: `the answer exceeds ${answerBytesMax} bytes`,
      });
    },
    drained: () => {},
    closed(failure) {
      onAnswer(
        failure
          ? { refused: failure.code, message: failure.message }
          : answerIn(chunks),
      );
    },
  });
  const lines = Object.entries({ host: url.host, ...headers })
    .map(([name, value]) => `${name}: ${value}\r\n`).join("");
  const request = `GET ${url.pathname}${url.search} HTTP/1.0\r\n${lines}\r\n`;
  socket.write(new TextEncoder().encode(request));
  return { [Symbol.dispose]: () => socket.destroy() };
}

function answerIn(chunks: readonly Uint8Array[]): Got {
  const decoder = new TextDecoder();
  const text = chunks.map((chunk) => decoder.decode(chunk, { stream: true }))
    .join("") + decoder.decode();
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
