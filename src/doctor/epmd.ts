/**
 * Asks EPMD on a host for its registered nodes.
 *
 * @module
 */
import type { World } from "../ports/world.ts";
import type { EpmdCheck } from "../protocol/doctor/distribution.ts";
import {
  decodeNamesAnswer,
  encodeEpmdRequest,
  EPMD_NAMES_BYTES_MAX,
} from "../wire/distribution/mod.ts";
import { exchange } from "../ports/tcp/exchange.ts";

/** A reachable host responds in a few milliseconds. */
const replyMsMax = 3_000;

export function checkEpmd(
  { tcp, clock }: Pick<World, "tcp" | "clock">,
  host: string,
  port: number,
  isThisHost: boolean,
): Promise<EpmdCheck> {
  return new Promise((resolve) => {
    const end = (result: EpmdCheck["result"]) => {
      clock.clearTimeout(timer);
      asking[Symbol.dispose]();
      resolve({ host, port, isThisHost, result });
    };
    const asking = exchange(
      tcp,
      { host, port },
      {
        request: encodeEpmdRequest({ type: "names" }),
        isEnough: ({ length }) => length > EPMD_NAMES_BYTES_MAX,
        done(bytes, failure) {
          if (failure) return end({ reason: `epmd_${failure.code}` });
          end(resultOf(bytes, port));
        },
      },
    );
    const timer = clock.setTimeout(
      () => end({ reason: "epmd_timed_out" }),
      replyMsMax,
    );
  });
}

/** EPMD's reply starts with its own port. If not, another program listens there. */
function resultOf(bytes: Uint8Array, port: number): EpmdCheck["result"] {
  const answer = decodeNamesAnswer(bytes);
  if (
    !answer.ok ||
    new DataView(bytes.buffer, bytes.byteOffset).getUint32(0) !== port
  ) {
    return { reason: "epmd_nonsense" };
  }
  return { names: answer.value.entries.map(({ name }) => name) };
}
