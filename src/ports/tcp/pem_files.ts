/**
 * Explains why the file of a certificate or a private key can't be used.
 *
 * @module
 */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { attempt, certificatesOf } from "./tls.ts";

export type PemKind = "certificate" | "private key";

/** Undefined if `text`, the content of the file, is usable. Never quotes the text, which may be a key. */
export function pemFileFault(
  path: string,
  text: string,
  kind: PemKind,
): string | undefined {
  const isReadable = kind === "certificate"
    ? certificatesOf(text).some((one) =>
      attempt(() => new X509Certificate(one))
    )
    : attempt(() => createPrivateKey(text));
  if (isReadable) return undefined;
  return `${path} has no readable ${kind}. Expected unencrypted PEM, a text in UTF-8 that begins with a line such as -----BEGIN ${kind.toUpperCase()}-----`;
}
