/**
 * Issues certificates of any kind with openssl. Those from another time need faketime.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";

/** Both are PEM. */
export interface Identity {
  readonly cert: string;
  readonly key: string;
}

export interface CertificateRequest {
  /** Default: localhost. */
  readonly name?: string;
  /** Default: the certificate itself. */
  readonly by?: Identity;
  /** Default: those of a server on loopback. Without any, the certificate has version 1. */
  readonly extensions?: readonly string[];
  /** The argument of `-newkey`, or an identity whose key is used again. */
  readonly key?: string | Identity;
  /** Options of openssl for the signature. */
  readonly signing?: string;
  readonly days?: number;
  readonly ageDays?: number;
}

export const ofServer: readonly string[] = [
  "subjectAltName=IP:127.0.0.1,DNS:127.0.0.1,DNS:localhost",
];

export function curve(name: string): string {
  return `ec -pkeyopt ec_paramgen_curve:${name} -pkeyopt ec_param_enc:named_curve`;
}

export function authority(request: CertificateRequest = {}): Identity {
  const extensions = ["basicConstraints=critical,CA:TRUE"];
  return issue({ name: "shop-ca", extensions, ...request });
}

/** The first identity, with the certificates of the others after its own. */
export function chain(...all: readonly [Identity, ...Identity[]]): Identity {
  return { key: all[0].key, cert: all.map(({ cert }) => cert).join("") };
}

export function issue(request: CertificateRequest = {}): Identity {
  const { name = "localhost", by, extensions = ofServer } = request;
  const { key = curve("P-256"), signing, days = 90, ageDays } = request;
  const cwd = mkdtempSync(`${tmpdir()}/rookery-tls-`);
  const write = (file: string, text: string): string => {
    writeFileSync(`${cwd}/${file}`, text);
    return file;
  };
  const read = (file: string): string => readFileSync(`${cwd}/${file}`, "utf8");
  try {
    const [program, ...args] = [
      ageDays && `faketime -f ${ageDays < 0 ? "+" : ""}${-ageDays}d`,
      `openssl req -x509 -new -utf8 -subj /CN=${name} -days ${days} -out cert`,
      `-config ${write("config", "[req]\ndistinguished_name=dn\n[dn]\n")}`,
      typeof key === "string"
        ? `-newkey ${key} -nodes -keyout key`
        : `-key ${write("key", key.key)}`,
      by && `-CA ${write("ca", by.cert)} -CAkey ${write("ca-key", by.key)}`,
      ...extensions.map((extension) => `-addext ${extension}`),
      extensions.length === 0 && !defaultsToVersion1() && "-x509v1",
      signing,
    ].filter(Boolean).join(" ").split(" ");
    execFileSync(program!, args, { cwd, stdio: "pipe" });
    return { cert: read("cert"), key: read("key") };
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

function defaultsToVersion1(): boolean {
  return /^OpenSSL 3\.[01]\./.test(`${execFileSync("openssl", ["version"])}`);
}
