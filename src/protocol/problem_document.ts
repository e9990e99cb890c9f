/**
 * HTTP errors as problem documents (RFC 9457).
 *
 * @module
 */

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
