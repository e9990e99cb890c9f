/**
 * Reads atoms in all four formats.
 *
 * @module
 */
import type { ByteReader } from "../reader.ts";
import { asciiText, utf8Text } from "../text.ts";
import { ATOM_CHARS_MAX, isAtomName } from "./atom.ts";
import type { EtfErrorCode } from "./limits.ts";
import { Tag } from "./tags.ts";

type Reader = ByteReader<EtfErrorCode>;

// UTF-8 takes up to four bytes per character.
const ATOM_BYTES_MAX = 4 * ATOM_CHARS_MAX;

/** Reads the name of an atom in a place where no other term is allowed, such as the node of a pid. */
export function readAtom(reader: Reader): string {
  const at = reader.offset;
  const name = readAtomBody(reader, reader.u8());
  if (name === undefined) reader.fail("bad_atom", at);
  return name ?? "";
}

/** Reads the name of an atom after its tag; returns undefined for other tags. */
export function readAtomBody(reader: Reader, tag: number): string | undefined {
  switch (tag) {
    case Tag.SMALL_ATOM_UTF8:
      return readUtf8(reader, reader.u8());
    case Tag.ATOM_UTF8:
      return readUtf8(reader, reader.u16());
    // OTP 25 and older use these if the name is Latin-1.
    case Tag.ATOM:
      return readLatin1(reader, reader.u16());
    case Tag.SMALL_ATOM:
      return readLatin1(reader, reader.u8());
    default:
      return undefined;
  }
}

function readLatin1(reader: Reader, bytes: number): string {
  const name = readName(reader, bytes, ATOM_CHARS_MAX);
  return String.fromCharCode(...name);
}

function readUtf8(reader: Reader, bytes: number): string {
  const at = reader.offset;
  const name = readName(reader, bytes, ATOM_BYTES_MAX);
  const text = asciiText(name) ?? utf8Text(name);
  if (text !== undefined && isAtomName(text)) return text;
  reader.fail("bad_atom", at);
  return "";
}

function readName(reader: Reader, bytes: number, bytesMax: number): Uint8Array {
  const at = reader.offset;
  const name = reader.view(Math.min(bytes, bytesMax));
  if (bytes > bytesMax) reader.fail("bad_atom", at);
  return name;
}
