/**
 * Asks the EPMD of a host for the port of a node, or for the names of all. Each function calls `onAnswer` once, later,
 * unless it is disposed before. The caller must set a time limit.
 *
 * @module
 */
import {
  decodeNamesAnswer,
  decodePortAnswer,
  encodeEpmdRequest,
  EPMD_NAMES_BYTES_MAX,
} from "../../wire/distribution/mod.ts";
import { exchange } from "../tcp/exchange.ts";
import type { TcpConnectOptions, World } from "../world.ts";

type Refused = { readonly refused: string };

/** `name` is the part before the `@`. `opened` tells that EPMD's host has accepted the connection. */
export function askEpmd(
  { tcp }: Pick<World, "tcp">,
  { name, ...epmd }: TcpConnectOptions & { readonly name: string },
  onAnswer: (answer: { readonly port: number } | Refused) => void,
  opened: () => void,
): Disposable {
  // The decoder limits each part of the answer.
  const isEnough = (bytes: Uint8Array): boolean => {
    const answer = decodePortAnswer(bytes);
    return answer.ok || answer.error.code !== "truncated";
  };
  return exchange(tcp, epmd, {
    request: encodeEpmdRequest({ type: "port_please", name }),
    isEnough,
    opened,
    done(bytes, failure) {
      const answer = decodePortAnswer(bytes);
      if (!answer.ok) {
        const why = isEnough(bytes) ? "nonsense" : failure?.code ?? "closed";
        return onAnswer({ refused: `epmd_${why}` });
      }
      const { value } = answer;
      onAnswer(value.type === "port" ? value : { refused: "not_registered" });
    },
  });
}

/** The names are the parts before the `@`. */
export function listEpmdNames(
  { tcp }: Pick<World, "tcp">,
  epmd: TcpConnectOptions,
  onAnswer: (answer: { readonly names: readonly string[] } | Refused) => void,
): Disposable {
  return exchange(tcp, epmd, {
    request: encodeEpmdRequest({ type: "names" }),
    isEnough: ({ length }) => length > EPMD_NAMES_BYTES_MAX,
    done(bytes, failure) {
      if (failure) return onAnswer({ refused: `epmd_${failure.code}` });
      const answer = decodeNamesAnswer(bytes);
      if (!answer.ok) return onAnswer({ refused: "epmd_nonsense" });
      onAnswer({ names: answer.value.entries.map(({ name }) => name) });
    },
  });
}
