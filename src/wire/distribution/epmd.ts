/**
 * Requests to EPMD, the port mapper of Erlang nodes (Distribution Protocol, "EPMD Protocol").
 *
 * A node connects to port 4369 of a host to look up the port of another node, with one request per connection. A node
 * that registers itself keeps the connection open. Closing it ends the registration.
 *
 *     port_please  'z' name
 *     alive        'x' port:16 type:8 protocol:8 highest:16 lowest:16 length:16 name length:16 extra
 *     names        'n'
 *
 * @module
 */
import { ByteReader } from "../reader.ts";
import type { Result } from "../result.ts";
import { ByteWriter } from "../writer.ts";
import {
  type EpmdErrorCode,
  type EpmdNode,
  readEpmdName,
  readEpmdNode,
  writeEpmdName,
  writeEpmdNode,
} from "./epmd_node.ts";
import { framed } from "./frames.ts";

/** EPMD's default port. */
export const EPMD_PORT = 4369;

/** Limit for a request: an `alive` with the longest name and some extra data. */
export const EPMD_REQUEST_BYTES_MAX = 1024;

/** The first byte of each request. */
const RequestTag = { NAMES: 0x6e, ALIVE: 0x78, PORT_PLEASE: 0x7a } as const;

/** Asks for the port of a node. */
interface PortPlease {
  readonly type: "port_please";
  /** The node's name before the `@`. */
  readonly name: string;
}

/** Registers a node for as long as the connection lasts. */
interface Alive extends EpmdNode {
  readonly type: "alive";
}

/** Lists all nodes. */
interface Names {
  readonly type: "names";
}

export type EpmdRequest = PortPlease | Alive | Names;

/**
 * Encodes a request, including its 16-bit length.
 *
 * @throws {TypeError} If a name is invalid.
 */
export function encodeEpmdRequest(request: EpmdRequest): Uint8Array {
  const writer = new ByteWriter();
  switch (request.type) {
    case "port_please":
      writer.u8(RequestTag.PORT_PLEASE);
      writeEpmdName(writer, request.name);
      break;
    case "alive":
      writer.u8(RequestTag.ALIVE);
      writeEpmdNode(writer, request);
      break;
    case "names":
      writer.u8(RequestTag.NAMES);
      break;
  }
  return framed(writer.view(), 2);
}

/** Decodes a request without its length. */
export function decodeEpmdRequest(
  body: Uint8Array,
): Result<EpmdRequest, EpmdErrorCode> {
  const reader = new ByteReader<EpmdErrorCode>(body);
  const request = readRequest(reader);
  reader.end();
  return reader.result(request);
}

function readRequest(reader: ByteReader<EpmdErrorCode>): EpmdRequest {
  switch (reader.u8()) {
    case RequestTag.PORT_PLEASE:
      return { type: "port_please", name: readEpmdName(reader) };
    case RequestTag.ALIVE:
      return { type: "alive", ...readEpmdNode(reader) };
    case RequestTag.NAMES:
      break;
    default:
      // For example 'k', with which any program on the host can stop Erlang's EPMD.
      reader.fail("unknown_message", 0);
  }
  return { type: "names" };
}
