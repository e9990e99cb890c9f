/**
 * URLs of PostgreSQL as people type them. No error quotes one, since it has a password.
 *
 * @module
 */
import { isPermitted } from "../../../ports/permissions.ts";
import {
  familyOf,
  isLoopback,
  isUnspecified,
} from "../../../wire/addresses.ts";

export interface PostgresUrl {
  /** For the driver. */
  readonly text: string;
  /** `host:port`; undefined for a Unix socket, or if the URL names no host. */
  readonly address: string | undefined;
  /** The parameter `schema`, which Prisma knows and PostgreSQL doesn't. */
  readonly ignoredSchema: string | undefined;
  /** The parameter `query_timeout`. */
  readonly queryMs: number | undefined;
  /** The parameter `connect_timeout`, which is in seconds. 0 means no limit. */
  readonly connectMs: number | undefined;
  /** Whether a part of the password may be taken for the host or the database, which errors name. */
  readonly isAmbiguous: boolean;
}

export const urlAdvice =
  "Write it as postgres://user:password@host:5432/database, and pass the password through encodeURIComponent";

/** Removes the white space and the quotes that files of variables leave around a value. */
export function unquoted(text: string): string {
  return text.trim().replace(/^(["'`]+|[“‘])(.*?)(?:\1|[”’])$/s, "$2").trim();
}

/** @throws {TypeError} If it is no URL, or if its database can't be known. */
export function parseUrl(given: string): PostgresUrl {
  const text = unquoted(given)
    // The driver verifies the server in these modes too, but warns that its next version won't.
    .replace(
      /([?&]sslmode=)(?:prefer|require|verify-ca)\b/,
      given.includes("uselibpqcompat=true") ? "$&" : "$1verify-full",
    )
    // For libpq, this is no file, but the default of the driver.
    .replace(
      /([?&])sslrootcert=system(?=&|$)/,
      "$1sslmode=verify-full",
    )
    // The driver would take an empty value for the choice of plain text.
    .replace(/([?&])ssl=?(?=&|$)/, "$1");
  if (hasSeveralHosts(text)) {
    throw new TypeError(
      "The URL of PostgreSQL has several hosts, but the driver takes only one. Use one name that always leads to the primary, such as your provider's endpoint for writers, a proxy or a virtual address",
    );
  }
  // The driver also takes the path of a socket, and a user without a host.
  const url = URL.parse(text.startsWith("/") ? "socket:/" : text) ??
    URL.parse(text.replace("@/", "@%2F/"));
  if (!url || !/^(\w+:)?\//.test(text) || url.hash.includes("@")) {
    throw new TypeError(`The URL of PostgreSQL is invalid. ${urlAdvice}`);
  }
  const { searchParams: parameters, hostname, pathname } = url;
  const host = parameters.get("host") || hostname;
  const port = parameters.get("port") || url.port || 5432;
  const seconds = parameters.get("connect_timeout") || undefined;
  if (seconds !== undefined && !/^\d+(\.\d+)?$/.test(seconds)) {
    throw new TypeError(
      "The URL of PostgreSQL is invalid: connect_timeout must be a number of seconds",
    );
  }
  const database = text.startsWith("/")
    ? text.split(" ")[1]
    : url.protocol === "socket:"
    ? parameters.get("db")
    : pathname.slice(1);
  // Deno can't tell a hidden variable from an unset one, and the driver would fall back to the database with the user's name.
  if (!database && !isPermitted({ name: "env", variable: "PGDATABASE" })) {
    throw new TypeError(
      "The URL of PostgreSQL names no database, and this process may not read PGDATABASE. Add the database, as in postgres://user:password@host/database, or run with --allow-env=PGDATABASE",
    );
  }
  return {
    text,
    connectMs: seconds === undefined
      ? undefined
      : Number(seconds) * 1_000 || Infinity,
    address: /^($|\/|%2f)/i.test(host) ? undefined : `${host}:${port}`,
    ignoredSchema: parameters.get("schema") ?? undefined,
    queryMs: Number(parameters.get("query_timeout")) || undefined,
    isAmbiguous: /@|password=/i.test(
      [hostname, pathname, ...parameters.keys()].join(),
    ),
  };
}

/** Whether a connection to the driver's `host` stays on this computer. */
export function isLocalHost(host: string): boolean {
  return familyOf(host)
    ? isLoopback(host) || isUnspecified(host)
    : /^(\/|localhost\.?$)/i.test(host);
}

/** libpq takes lists, before the database or in parameters. A comma before the last @ belongs to the password. */
function hasSeveralHosts(text: string): boolean {
  const [, hosts = "", rest = ""] =
    /^\w+:\/\/(?:[^?]*@)?([^/?]*)(.*)$/s.exec(text) ?? [];
  const parameters = new URLSearchParams(rest.split("?")[1]);
  return !rest.replace(/=[^&]*/g, "").includes("@") &&
    [hosts, ...["host", "hostaddr"].map((name) => parameters.getAll(name))]
      .some((list) => /,|%2c/i.test(String(list)));
}
