/**
 * Verifies signatures that the TLS of Deno 2.9.6 accepts, but its node:crypto doesn't: RSA keys above 4,096 bits or
 * only for PSS, and P-521 with SHA-256. Web Crypto has the same limit of size, and a handshake's check can't await it.
 * All inputs are public, so nothing has to take constant time.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { concat } from "../../../wire/bytes.ts";
import { type CertificateParts, contentsOf } from "./der.ts";

type Signed = Pick<CertificateParts, "body" | "signature">;

/** What precedes each hash in a signature of PKCS #1 (RFC 8017, section 9.2). */
const digestInfos: Readonly<Record<string, string>> = {
  sha256: "3031300d060960864801650304020105000420",
  sha384: "3041300d060960864801650304020205000430",
  sha512: "3051300d060960864801650304020305000440",
};

/** RFC 8017, sections 8.1.2 and 8.2.2. `key` is a sequence of the modulus and the exponent. */
export function verifyRsa(
  key: Uint8Array,
  { body, signature }: Signed,
): boolean {
  const [modulus, exponent] = contentsOf(key).map(integerOf);
  if (!modulus || !exponent || integerOf(signature) >= modulus) return false;
  const bits = modulus.toString(2).length;
  if (signature.length !== Math.ceil(bits / 8)) return false;
  const message = power(integerOf(signature), exponent, modulus);
  return Object.entries(digestInfos).some(([hash, info]) => {
    const digest = digestOf(hash, body);
    const padded = `00${info}${digest.toHex()}`.padStart(
      2 * signature.length - 4,
      "f",
    );
    return message === BigInt(`0x0001${padded}`) ||
      isPss(message, bits - 1, hash, digest);
  });
}

/** RFC 8017, section 9.1.2, with a salt of any length. The message is a masked salt, a seed, and the byte 0xbc. */
function isPss(
  message: bigint,
  bits: number,
  hash: string,
  digest: Uint8Array,
): boolean {
  if (message >> BigInt(bits) !== 0n || message % 256n !== 0xbcn) return false;
  const bytes = Uint8Array.fromHex(
    message.toString(16).padStart(2 * Math.ceil(bits / 8), "0"),
  );
  const masked = bytes.subarray(0, -digest.length - 1);
  const seed = bytes.subarray(masked.length, -1);
  const mask = concat(...Array.from(
    { length: Math.ceil(masked.length / digest.length) },
    (_, count) => digestOf(hash, seed, Uint8Array.of(0, 0, 0, count)),
  ));
  const block = masked.map((byte, at) => byte ^ mask[at]!);
  block[0]! &= 0xff >> (8 * bytes.length - bits);
  const start = block.findIndex((byte) => byte !== 0);
  const salt = block.subarray(start + 1);
  return block[start] === 1 &&
    seed.toHex() === digestOf(hash, new Uint8Array(8), digest, salt).toHex();
}

/** The point (x/z, y/z), or infinity if z is 0. The coordinates may be negative. */
type Point = readonly [x: bigint, y: bigint, z: bigint];

// The parameters of P-521, as `openssl ecparam -name secp521r1 -param_enc explicit -text` prints them.
const prime: bigint = 2n ** 521n - 1n;
const order =
  0x01fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffa51868783bf2f966b7fcc0148f709a5d03bb5c9b8899c47aebb6fb71e91386409n;
const generator: Point = [
  0x00c6858e06b70404e9cd9e3ecb662395b4429c648139053fb521f828af606b4d3dbaa14b5e77efe75928fe1dc127a2ffa8de3348b3c1856a429bf97e7e31c2e5bd66n,
  0x011839296a789a3bc0045c8a5fb42c7d1bd998f54449579b446817afbd17273e662c97ee72995ef42640c550b9013fad0761353c7086a272c24088be94769fd16650n,
  1n,
];

/** ECDSA with SHA-256. `key` is a point on the curve: the byte 4, x and y. */
export function verifyP521(
  key: Uint8Array,
  { body, signature }: Signed,
): boolean {
  const [r, s] = contentsOf(signature).map(integerOf);
  if (key[0] !== 4 || !r || !s || r >= order || s >= order) return false;
  const canonical = derOf("30", derOfInteger(r) + derOfInteger(s));
  if (signature.toHex() !== canonical) return false;
  const point: Point = [
    integerOf(key.subarray(1, 67)),
    integerOf(key.subarray(67)),
    1n,
  ];
  const inverse = power(s, order - 2n, order);
  const ofGenerator = integerOf(digestOf("sha256", body)) * inverse % order;
  const ofPoint = r * inverse % order;
  let sum: Point = [0n, 1n, 0n];
  for (let bit = 1n << 520n; bit > 0n; bit >>= 1n) {
    sum = add(sum, sum);
    if (ofGenerator & bit) sum = add(sum, generator);
    if (ofPoint & bit) sum = add(sum, point);
  }
  // Infinity gives 0, which r is not.
  const x = sum[0] * power(sum[2], prime - 2n, prime) % prime;
  return (x + prime) % prime % order === r;
}

/** In hex, for up to 255 bytes. */
function derOf(tag: string, content: string): string {
  const length = content.length / 2;
  const head = length < 0x80 ? [length] : [0x81, length];
  return tag + Uint8Array.from(head).toHex() + content;
}

/** The first bit is the sign. */
function derOfInteger(value: bigint): string {
  const length = Math.ceil((value.toString(2).length + 1) / 8);
  return derOf("02", value.toString(16).padStart(2 * length, "0"));
}

function add(one: Point, other: Point): Point {
  if (one[2] === 0n) return other;
  const z = one[2] * other[2] % prime;
  const x1 = one[0] * other[2] % prime, x2 = other[0] * one[2] % prime;
  const y1 = one[1] * other[2] % prime, y2 = other[1] * one[2] % prime;
  const isSame = (x2 - x1) % prime === 0n && (y2 - y1) % prime === 0n;
  // The slope of the tangent, or of the line through both points.
  const rise = (isSame ? 3n * (x1 * x1 - z * z) : y2 - y1) % prime;
  const run = (isSame ? 2n * y1 * z : x2 - x1) % prime;
  const square = run * run % prime, cube = square * run % prime;
  const x = (rise * rise * z - square * (x1 + x2)) % prime;
  const y = (rise * (square * x1 - x) - cube * y1) % prime;
  return [x * run % prime, y, cube * z % prime];
}

function power(base: bigint, exponent: bigint, modulus: bigint): bigint {
  let result = 1n;
  for (const bit of exponent.toString(2)) {
    result = result * result % modulus;
    if (bit === "1") result = result * base % modulus;
  }
  return result;
}

function integerOf(bytes: Uint8Array): bigint {
  return BigInt(`0x0${bytes.toHex()}`);
}

function digestOf(hash: string, ...parts: readonly Uint8Array[]): Uint8Array {
  return createHash(hash).update(concat(...parts)).digest();
}
