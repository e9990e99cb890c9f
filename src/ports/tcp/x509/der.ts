/**
 * Reads the parts of a certificate that node:crypto doesn't show (RFC 5280, section 4.1).
 *
 * @module
 */

/** The tag of a certificate's version, which version 1 leaves out. */
const versionTag = 0xa0;

/** The identifier of RSA-PSS, the tag of its salt's length, and the default of that (RFC 4055, section 3.1). */
const pss = "06092a864886f70d01010a", saltTag = 0xa2, saltLengthDefault = 20;

export interface CertificateParts {
  readonly isVersion1: boolean;
  /** The bytes that the issuer has signed. */
  readonly body: Uint8Array;
  readonly signature: Uint8Array;
  /** The identifier of the signature's algorithm, in hex. */
  readonly algorithm: string;
  /** In bytes; undefined unless the signature has RSA-PSS. */
  readonly saltLength: number | undefined;
  /** The public key, without its algorithm. */
  readonly key: Uint8Array;
}

/**
 * Takes only a certificate that node:crypto has parsed.
 *
 * @throws {TypeError} If it has tags or lengths that this reader can't follow, which Deno tolerates.
 */
export function partsOf(certificate: Uint8Array): CertificateParts {
  const [body, algorithm, signature] = elementsOf(certificate);
  const fields = elementsOf(body!);
  const isVersion1 = fields[0]![0] !== versionTag;
  const [, key] = elementsOf(fields[isVersion1 ? 5 : 6]!);
  // A bit string begins with the number of its unused bits.
  return {
    isVersion1,
    body: body!,
    signature: contentOf(signature!).subarray(1),
    algorithm: contentsOf(algorithm!)[0]!.toHex(),
    saltLength: saltLengthOf(algorithm!),
    key: contentOf(key!).subarray(1),
  };
}

function saltLengthOf(algorithm: Uint8Array): number | undefined {
  const [id, parameters] = elementsOf(algorithm);
  if (!id || !parameters || id.toHex() !== pss) return undefined;
  const salt = elementsOf(parameters).find(([tag]) => tag === saltTag);
  return salt ? numberOf(contentOf(contentOf(salt))) : saltLengthDefault;
}

/** The contents of the values in a sequence. */
export function contentsOf(sequence: Uint8Array): readonly Uint8Array[] {
  return elementsOf(sequence).map(contentOf);
}

/** None if the sequence is malformed. */
function elementsOf(sequence: Uint8Array): readonly Uint8Array[] {
  if (!isReadable(sequence)) return [];
  const elements: Uint8Array[] = [];
  for (let rest = contentOf(sequence); rest.length > 0;) {
    if (!isReadable(rest)) return [];
    const { end } = spanOf(rest);
    elements.push(rest.subarray(0, end));
    rest = rest.subarray(end);
  }
  return elements;
}

/** Whether the first value has a tag of one byte, and a definite length that fits. */
function isReadable(der: Uint8Array): boolean {
  return (der[0]! & 0x1f) !== 0x1f && der[1] !== 0x80 &&
    spanOf(der).end <= der.length;
}

function contentOf(value: Uint8Array): Uint8Array {
  const { start, end } = spanOf(value);
  return value.subarray(start, end);
}

/** Where the content of the first value is. */
function spanOf(der: Uint8Array): { start: number; end: number } {
  const first = der[1] ?? 0;
  if (first < 0x80) return { start: 2, end: 2 + first };
  const start = 2 + first - 0x80;
  return { start, end: start + numberOf(der.subarray(2, start)) };
}

function numberOf(bytes: Uint8Array): number {
  return bytes.reduce((sum, byte) => sum * 256 + byte, 0);
}
