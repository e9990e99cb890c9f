/**
 * `rookery certificates <folder>`: writes the files with which an Erlang or Elixir node joins an encrypted cluster.
 *
 * @module
 */
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from "node:fs";
import { join, resolve } from "node:path";
import {
  cookieIdentity,
  isCookieCertificate,
} from "../../ports/tcp/cookie_tls.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import { readCookie } from "../options/cookie.ts";
import { UsageError } from "../options/secret.ts";

export interface CertificatesOptions {
  readonly cookie: string;
}

/**
 * Replaces the certificates of an earlier cookie, and keeps their `ssl_dist.conf`, whose paths the user may have changed.
 *
 * @throws {UsageError} If the folder is neither empty nor such a one, or can't be written.
 */
export async function writeCertificates(
  given: string,
  options: CertificatesOptions,
): Promise<void> {
  const { ca, cert, key } =
    cookieIdentity(await readCookie(options.cookie)).pem;
  const folder = resolve(given);
  const files = new Map([["ca.pem", ca], ["cert.pem", cert], ["key.pem", key]]);
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const present = readdirSync(folder);
    const isOwn = present.includes("cert.pem") &&
      isCookieCertificate(readFileSync(join(folder, "cert.pem"), "utf8"));
    if (present.length > 0 && !isOwn) throw new Error("it is not empty");
    if (!present.includes("ssl_dist.conf")) {
      files.set("ssl_dist.conf", erlangOptions(folder));
    }
    for (const [name, text] of files) {
      // A running node may read the file at any time, and must not see half of it.
      const path = join(folder, name), draft = `${path}.${crypto.randomUUID()}`;
      writeFileSync(draft, text, { mode: 0o600, flag: "wx" });
      renameSync(draft, path);
    }
  } catch (cause) {
    const message = `Cannot write to ${given}: ${reasonOf(cause)}`;
    throw new UsageError(message, { cause });
  }
  console.log([
    `Wrote ${
      [...files.keys()].join(", ")
    } to ${given}. Keep them as secret as the cookie.`,
    "Start Erlang with the same cookie and these options, which Elixir takes in --erl:",
    "",
    `  -proto_dist inet_tls -ssl_dist_optfile ${join(folder, "ssl_dist.conf")}`,
  ].join("\n"));
}

/** The file for `erl -ssl_dist_optfile`. */
function erlangOptions(folder: string): string {
  // Erlang reads a string as JSON writes it.
  const path = (name: string): string => JSON.stringify(join(folder, name));
  const common = [
    `{certfile, ${path("cert.pem")}}`,
    `{keyfile, ${path("key.pem")}}`,
    `{cacertfile, ${path("ca.pem")}}`,
    "{versions, ['tlsv1.3']}",
    "{verify, verify_peer}",
  ];
  // The certificate names no host. This file can't define a function, but the two arguments of this one always differ.
  const anyHost =
    "{customize_hostname_check, [{match_fun, fun erlang:'=/='/2}]}";
  const side = (name: string, own: string): string =>
    ` {${name}, [\n  ${[...common, own].join(",\n  ")}\n ]}`;
  return `[\n${side("server", "{fail_if_no_peer_cert, true}")},\n${
    side("client", anyHost)
  }\n].\n`;
}
