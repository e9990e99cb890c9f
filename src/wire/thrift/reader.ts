/**
 * Reads Thrift's binary protocol from untrusted bytes, each byte at most once.
 *
 * An _error_ means that the rest of the bytes can't be decoded, and reading stops. A _fault_ is a value that was
 * decoded but is invalid, such as a port of 70000. Reading continues after it, so that one invalid row doesn't affect
 * the next ones. The reader keeps the first of each.
 *
 * @module
 */
import { ByteReader } from "../reader.ts";
import type { WireError } from "../result.ts";
import { printableText, utf8Text } from "../text.ts";
import {
  DEPTH_MAX,
  fixedBytes,
  leastBytes,
  STOP,
  type ThriftErrorCode,
  ThriftType,
} from "./types.ts";

const HIGH = 2 ** 32;

export class ThriftReader extends ByteReader<ThriftErrorCode> {
  /** The first invalid value. */
  fault: WireError<ThriftErrorCode> | undefined;
  /** Number of rows that were skipped because of a fault. */
  rowsRefused = 0;

  /** The error, or else the fault. */
  get refusal(): WireError<ThriftErrorCode> | undefined {
    return this.error ?? this.fault;
  }

  /** Records a fault, unless there is an earlier one. */
  addFault(code: ThriftErrorCode, offset: number): void {
    this.fault ??= { code, offset };
  }

  /** Reads a 64-bit integer. It is a fault if it isn't a safe integer. */
  safeI64(): number {
    const at = this.offset;
    const high = this.i32();
    const value = high * HIGH + this.u32();
    if (!Number.isSafeInteger(value)) this.addFault("bad_number", at);
    return value;
  }

  /** Reads a length or count. */
  size(): number {
    const at = this.offset;
    const size = this.i32();
    if (size >= 0) return size;
    this.fail("negative_size", at);
    return 0;
  }

  /** Reads a printable text of `bytesMin` to `bytesMax` bytes. Anything else is a fault. */
  printable(bytesMin: number, bytesMax: number): string {
    return this.#text(printableText, bytesMin, bytesMax);
  }

  /** Reads a UTF-8 text of at most `bytesMax` bytes. Anything else is a fault. */
  utf8(bytesMax: number): string {
    return this.#text(utf8Text, 0, bytesMax);
  }

  /**
   * Reads a list's header and returns the number of elements. If they aren't of type `type`, skips them and records a
   * fault.
   */
  list(type: number): number {
    const at = this.offset;
    const { type: actual, count } = this.anyList();
    // Some libraries write no element type for empty lists.
    if (count === 0 || actual === type) return count;
    this.addFault("wrong_type", at);
    this.skipElements(actual, count);
    return 0;
  }

  /** Reads the header of a list with any element type. */
  anyList(): { readonly type: number; readonly count: number } {
    const type = this.u8();
    return { type, count: this.#count(type) };
  }

  /** Skips one value of any type. */
  skip(type: number, depth: number = 0): void {
    const bytes = fixedBytes[type]!;
    if (bytes > 0) return this.advance(bytes);
    if (depth >= DEPTH_MAX) return this.fail("too_deep");
    switch (type) {
      case ThriftType.STRING:
        return this.advance(this.size());
      case ThriftType.STRUCT:
        return this.#skipStruct(depth + 1);
      case ThriftType.MAP:
        return this.#skipMap(depth + 1);
      case ThriftType.SET:
      case ThriftType.LIST: {
        const { type: elementType, count } = this.anyList();
        return this.skipElements(elementType, count, depth + 1);
      }
      default:
        this.fail("bad_type");
    }
  }

  /** Skips `count` values of one type. */
  skipElements(type: number, count: number, depth: number = 0): void {
    const bytes = fixedBytes[type]!;
    if (bytes > 0) return this.advance(count * bytes);
    for (let i = 0; i < count && this.error === undefined; i++) {
      this.skip(type, depth);
    }
  }

  #text(
    decode: typeof printableText,
    bytesMin: number,
    bytesMax: number,
  ): string {
    const size = this.size();
    const at = this.offset;
    this.advance(size);
    if (this.error !== undefined) return "";
    const text = size >= bytesMin && size <= bytesMax
      ? decode(this.bytes, at, at + size)
      : undefined;
    if (text === undefined) this.addFault("bad_text", at);
    return text ?? "";
  }

  /** Reads the number of elements of a type. It is an error if the remaining bytes can't hold as many. */
  #count(type: number): number {
    const at = this.offset;
    const count = this.size();
    if (count === 0) return 0;
    const least = leastBytes[type]!;
    if (least === 0) this.fail("bad_type", at - 1);
    if (count * least > this.remaining) this.fail("truncated", at);
    return this.error === undefined ? count : 0;
  }

  #skipStruct(depth: number): void {
    // After an error, the reader returns 0, which is STOP: the loop ends.
    for (let type = this.u8(); type !== STOP; type = this.u8()) {
      this.i16();
      this.skip(type, depth);
    }
  }

  #skipMap(depth: number): void {
    const at = this.offset;
    const keyType = this.u8();
    const valueType = this.u8();
    const count = this.size();
    if (count === 0) return;
    const least = Math.min(leastBytes[keyType]!, leastBytes[valueType]!);
    if (least === 0) return this.fail("bad_type", at);
    const leastPair = leastBytes[keyType]! + leastBytes[valueType]!;
    if (count * leastPair > this.remaining) return this.fail("truncated", at);
    for (let i = 0; i < count && this.error === undefined; i++) {
      this.skip(keyType, depth);
      this.skip(valueType, depth);
    }
  }
}
