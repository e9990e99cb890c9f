/**
 * Creates codecs for structs from tables of their fields.
 *
 * Decoders accept fields in any order and skip unknown ones. Missing fields, duplicates and fields of another type are
 * faults.
 *
 * @module
 */
import type { ThriftReader } from "./reader.ts";
import { FIELD_HEADER_BYTES, STOP, type ThriftErrorCode } from "./types.ts";
import type { ThriftWriter } from "./writer.ts";

/** The encoding of one kind of value. */
export interface Kind<Value> {
  readonly type: number;
  /** The value of a field before it is read. */
  readonly blank: Value;
  /** Reads a value. An invalid one is a fault of the reader. */
  read(reader: ThriftReader): Value;
  /**
   * Writes a value.
   *
   * @throws {TypeError | RangeError} If `read` would not accept it.
   */
  write(writer: ThriftWriter, value: Value): void;
}

type Field<Value> = readonly [id: number, kind: Kind<Value>];

/** The fields of a struct. All are required. */
type Fields<Value> = {
  readonly [Key in keyof Value]: Field<Value[Key]>;
};

export interface StructCodec<Value> {
  /** Reads fields including STOP. The value is valid only if the reader has no refusal. */
  read(reader: ThriftReader): Value;
  /** Writes the fields in the order of the table, and STOP. */
  write(writer: ThriftWriter, value: Value): void;
}

interface Slot<Value> {
  readonly key: keyof Value;
  readonly id: number;
  readonly kind: Kind<Value[keyof Value]>;
  readonly bit: number;
}

/** Creates the codec of a struct. `constants` are properties that aren't transmitted. */
export function struct<Value, Constant extends keyof Value = never>(
  constants: Pick<Value, Constant>,
  fields: Fields<Omit<Value, Constant>>,
): StructCodec<Value> {
  const slots = slotsOf<Value>(fields as unknown as Fields<Value>);
  const byId: (Slot<Value> | undefined)[] = [];
  for (const slot of slots) byId[slot.id] = slot;
  const all = 2 ** slots.length - 1;
  const blank: Record<string, unknown> = { ...constants };
  for (const { key, kind } of slots) blank[key as string] = kind.blank;
  return {
    read(reader) {
      const start = reader.offset;
      // Copies of one object with all keys share a hidden class.
      const value = { ...blank } as Value;
      const seen = readFields(reader, byId, value);
      if (seen !== all) reader.addFault("missing_field", start);
      return value;
    },
    write(writer, value) {
      for (const { key, id, kind } of slots) {
        writer.field(kind.type, id);
        kind.write(writer, value[key]);
      }
      writer.u8(STOP);
    },
  };
}

/** Reads the fields into `value`. Returns a bit for each one that was present. */
function readFields<Value>(
  reader: ThriftReader,
  byId: readonly (Slot<Value> | undefined)[],
  value: Value,
): number {
  let seen = 0;
  // After an error, the reader returns 0, which is STOP: the loop ends.
  for (let type = reader.u8(); type !== STOP; type = reader.u8()) {
    const slot = byId[reader.u16()];
    if (slot === undefined) {
      reader.skip(type);
      continue;
    }
    const { bit, kind } = slot;
    if ((seen & bit) !== 0) addFieldFault(reader, "duplicate_field");
    seen |= bit;
    if (type === kind.type) {
      value[slot.key] = kind.read(reader);
      continue;
    }
    addFieldFault(reader, "wrong_type");
    reader.skip(type);
  }
  return seen;
}

/** Records a fault in the field whose header was just read. */
function addFieldFault(reader: ThriftReader, code: ThriftErrorCode): void {
  reader.addFault(code, reader.offset - FIELD_HEADER_BYTES);
}

function slotsOf<Value>(fields: Fields<Value>): readonly Slot<Value>[] {
  return Object.entries<Field<Value[keyof Value]>>(fields).map(
    ([key, [id, kind]], i) => ({
      key: key as keyof Value,
      id,
      kind,
      bit: 1 << i,
    }),
  );
}
