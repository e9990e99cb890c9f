/**
 * Looks up the port of a node in its host's EPMD.
 *
 * @module
 */
import {
  decodePortAnswer,
  encodeEpmdRequest,
} from "../../wire/distribution/mod.ts";
import { concat } from "../../wire/bytes.ts";
import type { World } from "../world.ts";

interface EpmdQuestion {
  /** A name or an address. */
  readonly host: string;
  /** The node's name before the `@`. */
  readonly name: string;
  readonly epmdPort: number;
}

type EpmdAnswered =
  | { readonly port: number }
  | { readonly refused: string };

/** Limit for an answer: the longest name and some extra data. */
const answerBytesMax = 1_024;

/**
 * Sends the request. Calls `onAnswer` once, later, unless it is disposed before. Has no time limit; the caller must set
 * one. `onReached` tells it that EPMD's host has accepted the connection.
 */
export function askEpmd(
  { tcp }: Pick<World, "tcp">,
  { host, name, epmdPort }: EpmdQuestion,
  onAnswer: (answer: EpmdAnswered) => void,
  onReached: () => void = () => {},
): Disposable {
  let bytes: Uint8Array = new Uint8Array(0);
  const end = (answer: EpmdAnswered) => {
    socket.close();
    onAnswer(answer);
  };
  const socket = tcp.connect({ host, port: epmdPort }, {
    opened: onReached,
    received(more) {
      bytes = concat(bytes, more);
      const answer = decodePortAnswer(bytes);
      if (!answer.ok) {
        const isBad = answer.error.code !== "truncated" ||
          bytes.length > answerBytesMax;
        return isBad ? end({ refused: "epmd_nonsense" }) : undefined;
      }
      const { value } = answer;
      end(value.type === "port" ? value : { refused: "not_registered" });
    },
    drained: () => {},
    closed: (failure) =>
      onAnswer({ refused: `epmd_${failure?.code ?? "closed"}` }),
  });
  socket.write(encodeEpmdRequest({ type: "port_please", name }));
  return { [Symbol.dispose]: () => socket.destroy() };
}
