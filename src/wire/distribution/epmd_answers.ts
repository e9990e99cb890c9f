/**
 * Answers of EPMD.
 *
 *     port         'w' 0 node           (see epmd_node.ts), then it closes
 *     not_found    'w' result:8         not 0, then it closes
 *     alive        'v' result:8 creation:32, or 'y' result:8 creation:16 from an EPMD before OTP 23
 *     names        port:32 lines        "name N at port P\n", then it closes
 *
 * Pass all bytes received so far to a decoder. It returns `truncated` while the answer is incomplete.
 *
 * @module
 */
import { ByteReader } from "../reader.ts";
import { accept, refuse, type Result } from "../result.ts";
import { utf8Text } from "../text.ts";
import { ByteWriter } from "../writer.ts";
import { EPMD_PORT } from "./epmd.ts";
import {
  EPMD_NAME_BYTES_MAX,
  type EpmdErrorCode,
  type EpmdNode,
  isShortName,
  readEpmdNode,
  writeEpmdNode,
} from "./epmd_node.ts";

/** Limit for a list of names: enough for thousands of nodes on one host. */
export const EPMD_NAMES_BYTES_MAX = 256 * 1024;

/** The first byte of each answer except `names`. */
const AnswerTag = { ALIVE: 0x76, PORT: 0x77, OLD_ALIVE: 0x79 } as const;

const LINE = /^name (\S+) at port (\d{1,5})$/;
// A line with the longest name and port.
const LINE_BYTES_MAX = "name  at port 65535\n".length + EPMD_NAME_BYTES_MAX;
const NEWLINE = 0x0a;
const NAMES_HEAD_BYTES = 4;

interface PortAnswer extends EpmdNode {
  readonly type: "port";
}

/** No node has that name. */
interface NotFound {
  readonly type: "not_found";
}

interface AliveAnswer {
  readonly type: "alive";
  /** 0 if the node was registered. Otherwise, the name is probably taken. */
  readonly result: number;
  /** Tells incarnations of the node apart; unsigned, 32 bits. */
  readonly creation: number;
}

interface EpmdEntry {
  /** The node's name before the `@`. */
  readonly name: string;
  readonly port: number;
}

/** All registered nodes. */
interface NamesAnswer {
  readonly type: "names";
  /** In EPMD's order. */
  readonly entries: readonly EpmdEntry[];
}

export type EpmdAnswer = PortAnswer | NotFound | AliveAnswer | NamesAnswer;

type Decoded<Value> = Result<Value, EpmdErrorCode>;

/**
 * Encodes an answer. Answers have no length prefix.
 *
 * @param port The port of this EPMD, with which a list of names begins.
 * @throws {TypeError} If a name is invalid.
 */
export function encodeEpmdAnswer(
  answer: EpmdAnswer,
  port: number = EPMD_PORT,
): Uint8Array {
  const writer = new ByteWriter();
  switch (answer.type) {
    case "port":
      writer.u8(AnswerTag.PORT);
      writer.u8(0);
      writeEpmdNode(writer, answer);
      break;
    case "not_found":
      writer.u8(AnswerTag.PORT);
      writer.u8(1);
      break;
    case "alive":
      writer.u8(AnswerTag.ALIVE);
      writer.u8(answer.result);
      writer.u32(answer.creation);
      break;
    case "names":
      writer.u32(port);
      for (const entry of answer.entries) writer.text(lineOf(entry));
      break;
  }
  return writer.finish();
}

/** Decodes the answer to `port_please`. */
export function decodePortAnswer(
  bytes: Uint8Array,
): Decoded<PortAnswer | NotFound> {
  const reader = new ByteReader<EpmdErrorCode>(bytes);
  if (reader.u8() !== AnswerTag.PORT) reader.fail("unknown_message", 0);
  const isFound = reader.u8() === 0;
  return answerOf(
    reader,
    isFound ? { type: "port", ...readEpmdNode(reader) } : { type: "not_found" },
  );
}

/** Decodes the answer to `alive`, in its current or old form. */
export function decodeAliveAnswer(bytes: Uint8Array): Decoded<AliveAnswer> {
  const reader = new ByteReader<EpmdErrorCode>(bytes);
  const tag = reader.u8();
  const isOld = tag === AnswerTag.OLD_ALIVE;
  if (!isOld && tag !== AnswerTag.ALIVE) reader.fail("unknown_message", 0);
  const result = reader.u8();
  const creation = isOld ? reader.u16() : reader.u32();
  return answerOf(reader, { type: "alive", result, creation });
}

/** Decodes the answer to `names` as far as it has arrived. It is complete only when the connection closes. */
export function decodeNamesAnswer(bytes: Uint8Array): Decoded<NamesAnswer> {
  if (bytes.length > EPMD_NAMES_BYTES_MAX) {
    return refuse("too_large", EPMD_NAMES_BYTES_MAX);
  }
  if (bytes.length < NAMES_HEAD_BYTES) return refuse("truncated", bytes.length);
  const entries: EpmdEntry[] = [];
  let at = NAMES_HEAD_BYTES;
  while (at < bytes.length) {
    const end = bytes.indexOf(NEWLINE, at);
    if (end < 0) {
      const isLong = bytes.length - at > LINE_BYTES_MAX;
      return refuse(isLong ? "bad_line" : "truncated", at);
    }
    // One node with an invalid name must not hide the others.
    const entry = entryOf(utf8Text(bytes, at, end) ?? "");
    if (entry !== undefined) entries.push(entry);
    at = end + 1;
  }
  return accept({ type: "names", entries });
}

function lineOf({ name, port }: EpmdEntry): string {
  if (isShortName(name)) return `name ${name} at port ${port}\n`;
  throw new TypeError(
    `Cannot list ${JSON.stringify(name)}: it is not a valid name before the @`,
  );
}

function entryOf(line: string): EpmdEntry | undefined {
  const [, name, digits] = LINE.exec(line) ?? [];
  if (name === undefined || !isShortName(name)) return undefined;
  const port = Number(digits);
  return port >= 1 && port <= 0xffff ? { name, port } : undefined;
}

/** Returns the value if it was read completely. */
function answerOf<Value>(
  reader: ByteReader<EpmdErrorCode>,
  value: Value,
): Decoded<Value> {
  reader.end();
  return reader.result(value);
}
