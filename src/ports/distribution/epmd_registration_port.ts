/**
 * The port that registers a node with this host's EPMD. The registration lasts as long as the connection.
 *
 * @module
 */
import { fromPort, type Logic } from "../../otp/mod.ts";
import {
  decodeAliveAnswer,
  encodeEpmdRequest,
  type EpmdNode,
} from "../../wire/distribution/mod.ts";
import { concat } from "../../wire/bytes.ts";
import type { TcpSocket, World } from "../world.ts";
import type { EpmdRegistrationEvent } from "./events.ts";

interface EpmdRegistrationSpec {
  readonly world: Pick<World, "tcp">;
  readonly epmdPort: number;
  /** Where EPMD must listen for this node to be found. */
  readonly epmdAddress: string;
}

/** Returns the actor logic. Its input is the node to register. */
export function epmdRegistrationPort(
  spec: EpmdRegistrationSpec,
): Logic<never, EpmdNode> {
  return fromPort<never, EpmdNode, EpmdRegistrationEvent>(
    ({ input, up }) => {
      const { world, epmdPort, epmdAddress } = spec;
      let bytes: Uint8Array = new Uint8Array(0);
      let isRegistered = false;
      let wasOpen = false;
      const refuse = (reason: string) => up({ type: "epmd.refused", reason });
      let socket: TcpSocket;
      const register = (host: string): void => {
        socket = world.tcp.connect(
          { host, port: epmdPort },
          {
            opened: () => void (wasOpen = true),
            received(more) {
              // EPMD sends nothing after its answer.
              if (isRegistered) return;
              bytes = concat(bytes, more);
              const answer = decodeAliveAnswer(bytes);
              if (!answer.ok) {
                if (answer.error.code !== "truncated") refuse("epmd_nonsense");
                return;
              }
              isRegistered = answer.value.result === 0;
              if (isRegistered) up({ type: "epmd.registered" });
              else refuse("name_taken");
            },
            drained: () => {},
            closed(failure) {
              const code = isRegistered ? undefined : failure?.code;
              const isMissing = code === "unreachable" ||
                code === "address_unavailable";
              // The host may have no IPv4 at all, which Bun reports as a refusal.
              const triesIpv6 = isMissing ||
                code === "refused" && epmdAddress.includes(":");
              if (triesIpv6 && host !== "::1") return register("::1");
              // Nor need it have IPv6.
              const isAbsent = code === "refused" || host === "::1" && !wasOpen;
              if (isAbsent) up({ type: "epmd.absent" });
              else refuse(`epmd_${failure?.code ?? "closed"}`);
            },
          },
        );
        socket.write(
          encodeEpmdRequest({ type: "alive", ...input, epmdAddress }),
        );
      };
      // EPMD always listens on loopback, whatever other addresses it binds.
      register("127.0.0.1");
      return { [Symbol.dispose]: () => socket.close() };
    },
  );
}
