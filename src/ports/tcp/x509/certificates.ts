/**
 * Reads certificates, and finds out which one has signed which.
 *
 * @module
 */
import { constants, verify, X509Certificate } from "node:crypto";
import { attempt, certificatesOf } from "../tls.ts";
import { partsOf } from "./der.ts";
import { verifyP521, verifyRsa } from "./large_keys.ts";

/** Each hash, by the identifier of ECDSA with it. */
const hashes: Readonly<Record<string, string>> = {
  "2a8648ce3d040302": "sha256",
  "2a8648ce3d040303": "sha384",
  "2a8648ce3d040304": "sha512",
  "2a8648ce3d040301": "sha224",
  "60864801650304030a": "sha3-256",
  "60864801650304030b": "sha3-384",
  "60864801650304030c": "sha3-512",
};

/** Of the keys that sign certificates, only those of RSA are a sequence, which begins with this tag. */
const sequenceTag = 0x30;

/** Takes a text in PEM, or certificates in DER. Leaves out those that can't be read. */
export function readCertificates(
  given: string | readonly Uint8Array[],
): readonly X509Certificate[] {
  const all = typeof given === "string" ? certificatesOf(given) : given;
  return all.flatMap((one) => attempt(() => new X509Certificate(one)) ?? [])
    .filter((one) => attempt(() => partsOf(one.raw)));
}

/** Certificates with the same result have signed the same others. */
export function signerIdOf(one: X509Certificate): string {
  return `${partsOf(one.raw).key.toHex()} ${attempt(() => one.subject)}`;
}

export function hasSigned(by: X509Certificate, one: X509Certificate): boolean {
  if (attempt(() => by.subject) !== attempt(() => one.issuer)) return false;
  // On Deno, `one.verify` knows only the commonest algorithms, and fails or throws for others.
  return attempt(() => one.verify(by.publicKey)) || hasRareSignature(by, one);
}

function hasRareSignature(by: X509Certificate, one: X509Certificate): boolean {
  const signed = partsOf(one.raw), { key: bytes } = partsOf(by.raw);
  const key = attempt(() => by.publicKey);
  if (!key) return bytes[0] === sequenceTag && verifyRsa(bytes, signed);
  const { body, signature, saltLength } = signed;
  const padding = constants.RSA_PKCS1_PSS_PADDING;
  const how = saltLength === undefined ? key : { key, padding, saltLength };
  // Curves are too slow to try each hash.
  const isVerified = Object.entries(hashes).some(([id, hash]) =>
    (key.asymmetricKeyType !== "ec" || id === signed.algorithm) &&
    attempt(() => verify(hash, body, how, signature))
  );
  const isP521 = key.asymmetricKeyDetails?.namedCurve === "secp521r1";
  return isVerified || isP521 && verifyP521(bytes, signed);
}
