/**
 * The scalar types of fields in user-defined digests.
 *
 * @module
 */
import { utf8Text } from "../text.ts";
import type { ThriftReader } from "./reader.ts";
import { ThriftType } from "./types.ts";
import type { ThriftWriter } from "./writer.ts";

/** The name of a Thrift type that holds a single value rather than a list, such as `i32` or `string`. */
export type ScalarName =
  | "bool"
  | "byte"
  | "double"
  | "i16"
  | "i32"
  | "i64"
  | "string"
  | "binary";

/** The JavaScript value of a Thrift field that isn't a list. */
export type ScalarValue = boolean | number | bigint | string | Uint8Array;

/** A scalar type: its values and their encoding. */
export interface Scalar<Value extends ScalarValue = ScalarValue> {
  /** Its type byte on the wire. */
  readonly type: number;
  /** Describes a valid value, for error messages. */
  readonly expected: string;
  fits(value: unknown): boolean;
  read(reader: ThriftReader): Value;
  /** Writes a value for which `fits` is true. */
  write(writer: ThriftWriter, value: Value): void;
}

export const scalars: Readonly<Record<ScalarName, Scalar>> = {
  bool: {
    type: ThriftType.BOOL,
    expected: "true or false",
    fits: (value) => typeof value === "boolean",
    read: (reader) => reader.u8() !== 0,
    write: (writer, value) => writer.u8(value ? 1 : 0),
  } satisfies Scalar<boolean>,
  byte: integer(ThriftType.BYTE, 8, {
    read: (reader) => reader.u8() << 24 >> 24,
    write: (writer, value) => writer.u8(value),
  }),
  i16: integer(ThriftType.I16, 16, {
    read: (reader) => reader.i16(),
    write: (writer, value) => writer.u16(value),
  }),
  i32: integer(ThriftType.I32, 32, {
    read: (reader) => reader.i32(),
    write: (writer, value) => writer.u32(value),
  }),
  i64: {
    type: ThriftType.I64,
    expected: "a safe integer, or a bigint of 64 bits",
    fits: (value) =>
      Number.isSafeInteger(value) ||
      typeof value === "bigint" && BigInt.asIntN(64, value) === value,
    read: (reader) => {
      const value = reader.i64();
      return Number.isSafeInteger(Number(value)) ? Number(value) : value;
    },
    write: (writer, value) => writer.u64(BigInt(value)),
  } satisfies Scalar<number | bigint>,
  double: {
    type: ThriftType.DOUBLE,
    expected: "a number",
    fits: (value) => typeof value === "number",
    read: (reader) => reader.f64(),
    write: (writer, value) => writer.f64(value),
  } satisfies Scalar<number>,
  string: {
    type: ThriftType.STRING,
    expected: "a text without lone surrogates",
    fits: (value) => typeof value === "string" && value.isWellFormed(),
    read: readString,
    write: (writer, value) => void writer.string(value as string),
  },
  binary: {
    type: ThriftType.STRING,
    expected: "a Uint8Array",
    fits: (value) => value instanceof Uint8Array,
    read: (reader) => reader.copy(reader.size()),
    write: (writer, value) => writer.binary(value),
  } satisfies Scalar<Uint8Array>,
};

/** By type byte, which strings and binaries share. */
export const scalarNames: ReadonlyMap<number, ScalarName> = new Map(
  Object.entries(scalars).filter(([name]) => name !== "binary")
    .map(([name, { type }]) => [type, name as ScalarName]),
);

/** Returns bytes unless the string is UTF-8. */
function readString(reader: ThriftReader): string | Uint8Array {
  const size = reader.size(), at = reader.offset;
  reader.advance(size);
  const { bytes, offset } = reader;
  return utf8Text(bytes, at, offset) ?? bytes.slice(at, offset);
}

function integer(
  type: number,
  bits: number,
  coding: Pick<Scalar<number>, "read" | "write">,
): Scalar<number> {
  const least = -(2 ** (bits - 1));
  return {
    type,
    expected: `an integer from ${least} to ${-least - 1}`,
    fits: (value) =>
      Number.isInteger(value) && least <= Number(value) &&
      Number(value) < -least,
    ...coding,
  };
}
