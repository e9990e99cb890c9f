/**
 * A client for a node's REST API.
 *
 * @module
 */
import type { HttpClient } from "../../ports/http/client.ts";
import { problemType } from "../../protocol/problem_document.ts";
import { printable, reasonOf } from "../../protocol/general/reason.ts";
import { readBytes } from "../../wire/bytes.ts";

/** Exit codes if a request fails. */
export const clientCodes = { refused: 1, unreachable: 3 } as const;

/** A request failed. */
export class ClientError extends Error {
  /** The exit code for the command. */
  readonly code: number;
  /** The HTTP status, if the node refused the request. */
  readonly status: number | undefined;

  constructor(
    message: string,
    code: number,
    { cause, status }: { readonly cause?: unknown; readonly status?: number } =
      {},
  ) {
    super(message, { cause });
    this.code = code;
    this.status = status;
  }
}

/** Largest response, in bytes: 10,000 actors take about 2 MB. */
const answerBytesMax = 16_777_216;

export interface RestOptions {
  /** The node's base URL, such as `https://10.0.0.1:8080`. */
  readonly url: URL;
  /** Returns the `Authorization` header; called for each request. */
  readonly authorization: () => Promise<string | undefined>;
  /** Accepts any TLS certificate. */
  readonly insecure: boolean;
}

interface PostOptions {
  readonly headers?: Readonly<Record<string, string>>;
  /** How long the node was asked to wait, in ms. */
  readonly waitMs?: number | undefined;
}

export class RestClient {
  readonly #place: RestOptions;
  readonly #send: HttpClient;

  constructor(place: RestOptions, send: HttpClient) {
    this.#place = place;
    this.#send = send;
  }

  /** The node's scheme, host and port. */
  get origin(): string {
    return this.#place.url.origin;
  }

  /**
   * Returns the JSON value at a path.
   *
   * @throws {ClientError} If the node refuses the request or is unreachable.
   */
  async get(path: string): Promise<unknown> {
    return await this.#value(await this.open("GET", path));
  }

  /**
   * Returns the text at a path.
   *
   * @throws {ClientError} If the node refuses the request or is unreachable.
   */
  async text(path: string): Promise<string> {
    return await this.#text(await this.open("GET", path));
  }

  /**
   * Sends a value as JSON and returns the response.
   *
   * @throws {ClientError} If the node refuses the request or is unreachable.
   */
  async post(
    path: string,
    value: unknown,
    options?: PostOptions,
  ): Promise<unknown> {
    return await this.#value(
      await this.open("POST", path, { value, ...options }),
    );
  }

  /**
   * Returns the response as a stream, which `signal` can end.
   *
   * @throws {ClientError} If the node refuses the request or is unreachable.
   */
  async open(
    method: string,
    path: string,
    { value, signal, headers, waitMs }: PostOptions & {
      readonly value?: unknown;
      readonly signal?: AbortSignal;
    } = {},
  ): Promise<Response> {
    const { url, insecure } = this.#place;
    const authorization = await this.#place.authorization();
    const request = new Request(`${url.href.replace(/\/$/, "")}${path}`, {
      method,
      headers: {
        ...headers,
        ...(authorization !== undefined && { authorization }),
        ...(value !== undefined && { "content-type": "application/json" }),
      },
      ...(value !== undefined && { body: JSON.stringify(value) }),
      ...(signal && { signal }),
    });
    let response: Response;
    try {
      response = await this.#send(request, {
        insecure,
        ...(waitMs && { waitMs }),
      });
    } catch (cause) {
      throw this.#unreachable(cause);
    }
    if (response.ok) return response;
    const refusal = await this.#refusal(response, authorization !== undefined);
    if (refusal.status !== 404 || !path.startsWith("/inspector/")) {
      throw refusal;
    }
    const advice =
      "The node's inspector is switched off. Choose another node with --url";
    throw new ClientError(advice, refusal.code, { status: 404 });
  }

  async #value(response: Response): Promise<unknown> {
    const text = await this.#text(response);
    try {
      return JSON.parse(text);
    } catch (cause) {
      throw this.#unexpected(cause);
    }
  }

  async #text(response: Response): Promise<string> {
    try {
      const bytes = await readBytes(response.body, answerBytesMax);
      if (bytes) return new TextDecoder().decode(bytes);
      throw new Error("the response is too long");
    } catch (cause) {
      throw this.#unreachable(cause);
    }
  }

  async #refusal(
    response: Response,
    isLoggedIn: boolean,
  ): Promise<ClientError> {
    const { status } = response;
    const text = await this.#text(response);
    const type = response.headers.get("content-type") ?? "";
    if (!type.startsWith(problemType)) {
      return this.#unexpected(new Error(`the status is ${status}`));
    }
    const detail = detailOf(text) ?? `The node responded with status ${status}`;
    // 412: the settings name no user with this permission.
    const isLogin = status === 401 || status === 412;
    const advice = isLogin && !isLoggedIn ? loginAdvice : "";
    const message = `${detail}${advice}`;
    return new ClientError(message, clientCodes.refused, { status });
  }

  /** Explains a failed connection. A node from `startNode` may be running, since it serves no HTTP by default. */
  #unreachable(cause: unknown): ClientError {
    const reason = reasonOf(cause);
    const advice = /certificate/i.test(reason)
      ? "Use --insecure to accept a self-signed certificate"
      : "Check that it is running with the http setting, and check --url. " +
        "Without --url, this command finds a node on another port only if both run on Node, or with deno run -A";
    return this.#failed(`${reason}. ${advice}`, cause);
  }

  #unexpected(cause: unknown): ClientError {
    return this.#failed(
      "the response isn't from a Rookery node. Check --url",
      cause,
    );
  }

  #failed(why: string, cause: unknown): ClientError {
    const message = `Cannot reach the node at ${this.origin}: ${why}`;
    return new ClientError(message, clientCodes.unreachable, { cause });
  }
}

const loginAdvice =
  " (pass --user or --token; main.ts prints them when it starts, and your own program can set http.read_token. " +
  "A node on this host needs neither if both it and this command run on Node, or with deno run -A)";

/** The `detail` of a problem document (RFC 9457). */
function detailOf(text: string): string | undefined {
  try {
    const { detail } = JSON.parse(text) as { detail?: unknown };
    return typeof detail === "string"
      ? detail.split("\n").map(printable).join("\n")
      : undefined;
  } catch {
    return undefined; // another server sent an invalid problem document
  }
}
