/**
 * Options of the commands that send requests to a running node: its address and the credentials.
 *
 * @module
 */
import type { Command } from "commander";
import type { HttpClient } from "../../ports/http/client.ts";
import type { LocalAccess } from "../../ports/world.ts";
import { RestClient } from "./rest.ts";
import { readSecret, readText, UsageError } from "../options/secret.ts";

export interface ClientOptions {
  readonly url?: string;
  readonly user?: string;
  readonly token?: string;
  readonly insecure?: boolean;
  readonly json?: boolean;
}

/** Finds the nodes that the current user runs on this host. */
export type FindNodes = () => Promise<readonly LocalAccess[]>;

const urlDefault = "http://127.0.0.1:8080";

/** A node that listens on all addresses prints one of these wildcards, but stores its token for the loopback address. */
const loopbacks = new Map([["0.0.0.0", "127.0.0.1"], ["[::]", "[::1]"]]);

/** How long a node on this host may take to respond, in ms. */
const probeMsMax = 2_000;

export function withClientOptions(command: Command): Command {
  return command
    .option(
      "--url <url>",
      `the node's HTTP address (default: your node on this host, or ${urlDefault})`,
    )
    .option(
      "--user <name:password>",
      "log in; @FILE reads it from a file, - from standard input (not needed for your node on this host)",
    )
    .option(
      "--token <token>",
      "log in with the read token, or with an overlay's token; @FILE or -",
    )
    .option(
      "--insecure",
      "accept any TLS certificate, such as a self-signed one",
    )
    .option("--json", "print JSON");
}

/**
 * Returns a client for the node that the options name.
 *
 * @throws {UsageError} If an option is invalid or a file can't be read.
 */
export async function clientOf(
  options: ClientOptions,
  send: HttpClient,
  findNodes: FindNodes,
): Promise<RestClient> {
  const given = await authorizationOf(options);
  const url = options.url === undefined
    ? await firstNode(await findNodes(), send)
    : urlOf(options.url);
  const origin = url.origin.replace("//localhost", "//127.0.0.1");
  const storedToken = async () => {
    const nodes = await findNodes();
    return nodes.find((node) => new URL(node.url).origin === origin)?.token;
  };
  const isStored = given === undefined && await storedToken() !== undefined;
  return new RestClient({
    url,
    // The request doesn't leave this host, and a program that took over a dead node's port can't use the token.
    insecure: isStored || (options.insecure ?? false),
    async authorization() {
      if (!isStored) return given;
      // The token changes when the node restarts.
      const token = await storedToken();
      return token && `Bearer ${token}`;
    },
  }, send);
}

/** The first node that responds: killed nodes leave their files behind. */
async function firstNode(
  nodes: readonly LocalAccess[],
  send: HttpClient,
): Promise<URL> {
  for (const { url } of nodes) {
    const signal = AbortSignal.timeout(probeMsMax);
    try {
      const probe = new Request(`${url}/livez`, { signal });
      const response = await send(probe, { insecure: true });
      await response.body?.cancel();
      if (response.ok) return new URL(url);
    } catch {
      // No program listens on the port.
    }
  }
  return new URL(urlDefault);
}

/**
 * Takes the inspector's URL too. Its fragment is dropped, since the token in it only logs in a browser.
 *
 * @throws {UsageError} If `text` is no address of an HTTP server, or has credentials or a query.
 */
function urlOf(text: string): URL {
  const url = URL.parse(withScheme(text.trim().replace(/\/#.*/, "/")));
  const isHttp = url?.protocol === "http:" || url?.protocol === "https:";
  // Process lists show arguments, and errors show the URL: --user can read credentials from a file.
  const isBare = url?.username === "" && url.password === "" &&
    url.search === "" && url.hash === "";
  if (url && isHttp && isBare) {
    url.hostname = loopbacks.get(url.hostname) ?? url.hostname;
    return url;
  }
  throw new UsageError(
    "--url must be http://<host>:<port> or https://<host>:<port>, without credentials",
  );
}

/** Completes `8080` and `host:8080`. Credentials for another host need TLS, unless the user writes `http://`. */
function withScheme(text: string): string {
  if (/^https?:|:\/\//i.test(text)) return text;
  const place = text.replace(/^:?(?=\d+$)/, "127.0.0.1:");
  const host = URL.parse(`http://${place}`)?.hostname ?? "";
  const isLocal = /^(localhost|127(\.\d+){3}|\[::1\])$/.test(host);
  return `${isLocal ? "http" : "https"}://${place}`;
}

async function authorizationOf(
  { user, token }: ClientOptions,
): Promise<string | undefined> {
  if (user !== undefined && token !== undefined) {
    throw new UsageError("--user and --token can't be used together");
  }
  if (user !== undefined) {
    const credentials = await readSecret(user);
    if (credentials.indexOf(":") < 1) {
      throw new UsageError("--user must be <name>:<password>, @FILE or -");
    }
    return `Basic ${new TextEncoder().encode(credentials).toBase64()}`;
  }
  if (token === undefined) return undefined;
  const bearer = (await readText(token, "the secret")).trim();
  // A header can't contain other characters.
  if (!/^[\x21-\x7e]+$/.test(bearer)) {
    throw new UsageError("--token must be a token, @FILE or -");
  }
  return `Bearer ${bearer}`;
}
