/**
 * Captures UDP datagrams on all interfaces of a host with tcpdump.
 *
 * @module
 */
import type { Host, RunningProcess } from "./netns.ts";

/** A datagram with values from its IP header. */
export interface CapturedDatagram {
  /** Unix time in ms. */
  readonly atMs: number;
  /** Source address, the bytes of the header in hex. */
  readonly from: string;
  readonly fromPort: number;
  /** Destination address, the bytes of the header in hex. */
  readonly to: string;
  readonly toPort: number;
  /** TTL, or the hop limit of IPv6. */
  readonly ttl: number;
  /** Whether it is an IP fragment. */
  readonly isFragment: boolean;
  readonly payload: Uint8Array;
}

/** Converts an address to the form in `CapturedDatagram`. IPv6 needs all eight groups or one `::`. */
export function addressHex(address: string): string {
  if (!address.includes(":")) {
    return Uint8Array.from(address.split("."), Number).toHex();
  }
  const [head = "", tail = ""] = address.split("::");
  const groups = (text: string) =>
    text === "" ? [] : text.split(":").map((word) => word.padStart(4, "0"));
  const [left, right] = [groups(head), groups(tail)];
  const zeros = Array(8 - left.length - right.length).fill("0000");
  return [...left, ...zeros, ...right].join("");
}

/** A running tcpdump. Dispose it after use. */
export class Capture implements AsyncDisposable {
  readonly #process: RunningProcess;
  readonly #done: CapturedDatagram[] = [];
  #nextLine = 0;
  #head: number | undefined;
  #hex = "";

  private constructor(process: RunningProcess) {
    this.#process = process;
  }

  /** Captures datagrams that match `filter`. */
  static async start(host: Host, filter = "udp"): Promise<Capture> {
    const options = "-i any -n -l -tt -x --immediate-mode -Z root";
    const process = host.spawn([
      "sh",
      "-c",
      `exec tcpdump ${options} '${filter}' 2>&1`,
    ]);
    await process.waitFor(/listening on/);
    return new Capture(process);
  }

  /** The datagrams so far, except the last, which may be incomplete. */
  get datagrams(): readonly CapturedDatagram[] {
    const { lines } = this.#process;
    for (; this.#nextLine < lines.length; this.#nextLine++) {
      const line = lines[this.#nextLine]!;
      const hex = /^\s+0x[\da-f]+:\s+([\da-f ]+)$/.exec(line)?.[1];
      if (hex !== undefined) {
        this.#hex += hex.replaceAll(" ", "");
        continue;
      }
      this.#finish();
      const seconds = /^(\d+\.\d+) /.exec(line)?.[1];
      this.#head = seconds === undefined ? undefined : Number(seconds) * 1_000;
    }
    return this.#done;
  }

  /** Waits until `isEnough` accepts the datagrams so far, and returns them. */
  async until(
    isEnough: (datagrams: readonly CapturedDatagram[]) => boolean,
    timeoutMs = 60_000,
  ): Promise<readonly CapturedDatagram[]> {
    const giveUpAtMs = performance.now() + timeoutMs;
    while (true) {
      const { datagrams } = this;
      if (isEnough(datagrams)) return datagrams;
      const leftMs = giveUpAtMs - performance.now();
      // A packet is complete when the next one starts.
      await this.#process.waitFor(/^\d+\.\d+ /, leftMs);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#process[Symbol.asyncDispose]();
  }

  #finish(): void {
    const atMs = this.#head;
    if (atMs === undefined) return;
    const packet = Uint8Array.fromHex(this.#hex);
    this.#hex = "";
    const datagram = packet[0]! >> 4 === 6 ? ipv6(packet) : ipv4(packet);
    if (datagram) this.#done.push({ atMs, ...datagram });
  }
}

type Parsed = Omit<CapturedDatagram, "atMs"> | undefined;

/** RFC 791. */
function ipv4(packet: Uint8Array): Parsed {
  if (packet[9] !== 17) return undefined;
  const view = new DataView(packet.buffer);
  const headerBytes = (packet[0]! & 15) * 4;
  // All flags except "don't fragment".
  const isFragment = (view.getUint16(6) & 0xbfff) !== 0;
  return {
    from: packet.slice(12, 16).toHex(),
    to: packet.slice(16, 20).toHex(),
    ttl: packet[8]!,
    isFragment,
    ...udp(packet.subarray(headerBytes)),
  };
}

/** RFC 8200. UDP must follow the header directly. */
function ipv6(packet: Uint8Array): Parsed {
  if (packet[6] !== 17) return undefined;
  return {
    from: packet.slice(8, 24).toHex(),
    to: packet.slice(24, 40).toHex(),
    ttl: packet[7]!,
    isFragment: false,
    ...udp(packet.subarray(40)),
  };
}

function udp(segment: Uint8Array) {
  const view = new DataView(segment.buffer, segment.byteOffset);
  return {
    fromPort: view.getUint16(0),
    toPort: view.getUint16(2),
    payload: segment.slice(8, view.getUint16(4)),
  };
}
