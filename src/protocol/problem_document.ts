/**
 * HTTP errors as problem documents (RFC 9457).
 *
 * @module
 */
import { withoutUrlSecrets } from "./general/password.ts";

export const problemType = "application/problem+json";

/** The status texts of all errors that nodes send. */
export const titles: Readonly<Record<number, string>> = {
  400: "Bad Request",
  401: "Unauthorized",
  403: "Forbidden",
  404: "Not Found",
  405: "Method Not Allowed",
  409: "Conflict",
  412: "Precondition Failed",
  413: "Content Too Large",
  415: "Unsupported Media Type",
  421: "Misdirected Request",
  422: "Unprocessable Content",
  429: "Too Many Requests",
  500: "Internal Server Error",
  503: "Service Unavailable",
  504: "Gateway Timeout",
};

/** The header of a refusal as `busy`. An actor takes every ask again about a second after the excess has ended. */
export const retryAfterBusy = { "retry-after": "1" } as const;

interface ProblemDocument {
  /** The status identifies the problem. */
  readonly type: "about:blank";
  /** The status text. */
  readonly title: string;
  readonly status: number;
  /** What is wrong, for people. */
  readonly detail: string;
}

export function problemDocument(
  status: number,
  detail: string,
): ProblemDocument {
  const title = titles[status] ?? "Error";
  return { type: "about:blank", title, status, detail };
}

interface ProblemDetails {
  readonly headers?: Readonly<Record<string, string>>;
  /** The wrong settings. */
  readonly errors?: readonly object[];
}

/** An error that becomes a response. */
export class Problem extends Error {
  readonly status: number;
  readonly #details: ProblemDetails;

  constructor(status: number, detail: string, details: ProblemDetails = {}) {
    // The detail may quote an error of the program.
    super(withoutUrlSecrets(detail));
    this.status = status;
    this.#details = details;
  }

  toResponse(): Response {
    const { status, message } = this, { headers, errors } = this.#details;
    const document = { ...problemDocument(status, message), errors };
    return new Response(JSON.stringify(document), {
      status,
      headers: {
        ...headers,
        "content-type": problemType,
        "cache-control": "no-store",
      },
    });
  }
}

/** For a request whose method is none of these. */
export function wrongMethod(methods: readonly string[]): Problem {
  const allow = methods.join(", ");
  const detail = `Method not allowed. Use ${allow}`;
  return new Problem(405, detail, { headers: { allow } });
}
