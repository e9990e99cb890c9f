/**
 * The value types in gossiperl's structs, with their limits.
 *
 * Decoders accept exactly the values that encoders write.
 *
 * @module
 */
import { Secret } from "../secret.ts";
import { isPrintable } from "../text.ts";
import type { Kind, StructCodec } from "../thrift/struct.ts";
import { ThriftType } from "../thrift/types.ts";
import { isAddress } from "../address_syntax.ts";
import {
  ADDRESS_BYTES_MAX,
  EVENT_TYPES_MAX,
  ID_BYTES_MAX,
  NAME_BYTES_MAX,
  ROWS_MAX,
  SECRET_BYTES_MAX,
  TEXT_BYTES_MAX,
} from "./limits.ts";

/** Name of a member or event type. */
export const name: Kind<string> = printable(1, NAME_BYTES_MAX);

/** Id of a digest or envelope. */
export const id: Kind<string> = printable(1, ID_BYTES_MAX);

/** Text of an event or error. */
export const text: Kind<string> = printable(0, TEXT_BYTES_MAX);

export const address: Kind<string> = {
  type: ThriftType.STRING,
  blank: "",
  read(reader) {
    const at = reader.offset;
    const text = reader.printable(1, ADDRESS_BYTES_MAX);
    if (!isAddress(text)) reader.addFault("bad_address", at);
    return text;
  },
  write(writer, value) {
    if (!isAddress(value)) throw unfit("an IP address", value);
    writer.string(value);
  },
};

export const port: Kind<number> = {
  type: ThriftType.I32,
  blank: 0,
  read(reader) {
    const at = reader.offset;
    const port = reader.i32();
    if (!isPort(port)) reader.addFault("bad_number", at);
    return port;
  },
  write(writer, value) {
    if (!isPort(value)) throw unfit("a port", value);
    writer.u32(value);
  },
};

/** Unix time in seconds: a safe integer, not negative. Whether it is plausible is checked elsewhere. */
export const heartbeat: Kind<number> = {
  type: ThriftType.I64,
  blank: 0,
  read(reader) {
    const at = reader.offset;
    const seconds = reader.safeI64();
    if (seconds < 0) reader.addFault("bad_number", at);
    return seconds;
  },
  write(writer, value) {
    if (!Number.isSafeInteger(value) || value < 0) {
      throw unfit("a heartbeat", value);
    }
    writer.safeI64(value);
  },
};

export const errorCode: Kind<number> = {
  type: ThriftType.I32,
  blank: 0,
  read: (reader) => reader.i32(),
  write(writer, value) {
    if ((value | 0) !== value) throw unfit("an error code", value);
    writer.u32(value);
  },
};

/** A secret. Any text is valid, because it is never shown. */
export const secret: Kind<Secret> = {
  type: ThriftType.STRING,
  blank: new Secret(""),
  read: (reader) => new Secret(reader.utf8(SECRET_BYTES_MAX)),
  write(writer, value) {
    const bytes = writer.string(value.reveal());
    if (bytes > SECRET_BYTES_MAX) {
      throw new RangeError(
        `Cannot encode a secret of more than ${SECRET_BYTES_MAX} bytes`,
      );
    }
  },
};

/**
 * The event types of a subscription. An invalid name makes the whole list invalid, because the client wrote it itself.
 */
export const eventTypes: Kind<readonly string[]> = {
  type: ThriftType.LIST,
  blank: [],
  read(reader) {
    const at = reader.offset;
    const count = reader.list(ThriftType.STRING);
    if (count > EVENT_TYPES_MAX) reader.fail("too_many", at);
    const types: string[] = [];
    while (types.length < count && reader.error === undefined) {
      types.push(name.read(reader));
    }
    return types;
  },
  write(writer, value) {
    if (value.length > EVENT_TYPES_MAX) {
      throw new RangeError(
        `Cannot encode more than ${EVENT_TYPES_MAX} event types`,
      );
    }
    writer.list(name.type, value.length);
    for (const type of value) name.write(writer, type);
  },
};

/** Rows. Invalid ones are counted and skipped, because nodes also pass on rows from others. */
export function rows<Row>(
  codec: StructCodec<Row>,
): Kind<readonly Row[]> {
  return {
    type: ThriftType.LIST,
    blank: [],
    read(reader) {
      const at = reader.offset;
      const count = reader.list(ThriftType.STRUCT);
      if (count > ROWS_MAX) reader.fail("too_many", at);
      const before = reader.fault;
      const rows: Row[] = [];
      for (let i = 0; i < count && reader.error === undefined; i++) {
        reader.fault = undefined;
        const row = codec.read(reader);
        if (reader.fault === undefined) rows.push(row);
        else reader.rowsRefused++;
      }
      reader.fault = before;
      return rows;
    },
    write(writer, value) {
      if (value.length > ROWS_MAX) {
        throw new RangeError(`Cannot encode more than ${ROWS_MAX} rows`);
      }
      writer.list(ThriftType.STRUCT, value.length);
      for (const row of value) codec.write(writer, row);
    },
  };
}

function printable(bytesMin: number, bytesMax: number): Kind<string> {
  return {
    type: ThriftType.STRING,
    blank: "",
    read: (reader) => reader.printable(bytesMin, bytesMax),
    write(writer, value) {
      if (!isPrintable(value)) throw unfit("a printable text", value);
      const bytes = writer.string(value);
      if (bytes >= bytesMin && bytes <= bytesMax) return;
      throw unfit(`${bytesMin} to ${bytesMax} bytes of text`, value);
    },
  };
}

export function isPort(port: number): boolean {
  return Number.isInteger(port) && port >= 1 && port <= 65_535;
}

function unfit(expected: string, value: unknown): TypeError {
  const shown = JSON.stringify(value).slice(0, 80);
  return new TypeError(`Cannot encode ${shown}: expected ${expected}`);
}
