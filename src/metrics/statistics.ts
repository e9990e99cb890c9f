/**
 * gossiperl's statistics of an overlay (`GET /statistics/:overlay/:window`), kept in memory and not in a database.
 *
 * Each kind of digest has a series for each direction, such as `digest-in` and `digestAck-out`, with `sum_packets` and
 * `total_size`. `message-failed-decrypt-in` and `message-failed-decode-in` have only `sum_packets`. As in gossiperl, a series
 * without traffic in the window is `"nil"`, and the response contains all series as one string of JSON. We added
 * `message-dropped-out`.
 *
 * @module
 */
import type { ThriftErrorCode } from "../wire/thrift/types.ts";
import { StatisticsRing } from "./statistics_ring.ts";

/** gossiperl's windows, in ms. */
export const statisticsWindows: Readonly<Record<string, number>> = {
  total: Infinity,
  "1d": 86_400_000,
  "12h": 43_200_000,
  "6h": 21_600_000,
  "3h": 10_800_000,
  "1h": 3_600_000,
  "30m": 1_800_000,
  "10m": 600_000,
  "1m": 60_000,
};

/** gossiperl's response. */
export interface Statistics {
  readonly overlay: string;
  readonly window: string;
  /** Always true, because it needs no setup. */
  readonly enabled: true;
  /** JSON text with an entry for each series: `{sum_packets, total_size}` or `"nil"`. */
  readonly statistics: string;
  /** Seconds since the Unix epoch. */
  readonly ts: number;
}

/** Most series of an overlay. Further ones are not counted. */
export const statisticsSeriesMax = 64;

/** Reasons for refusing a datagram that count as a failed decryption. */
const undeciphered: ReadonlySet<string> = new Set([
  ...["bad_base64", "not_enveloped", "wrong_key"],
  ...["not_authenticated", "forged", "unknown_key", "unknown_version"],
]);

/** Reasons for refusing a datagram that count as a failed decoding. */
const undecoded: ReadonlySet<string> = new Set<ThriftErrorCode>([
  ...["truncated", "negative_size", "bad_type", "too_deep"] as const,
  ...["too_many", "wrong_type", "missing_field", "duplicate_field"] as const,
  ...["bad_text", "bad_number", "bad_address"] as const,
]);

/** Traffic of one overlay. */
export class OverlayStatistics {
  readonly #series = new Map<string, StatisticsRing>();
  /** The series of the latest datagram. Finding one by its name takes longer than counting. */
  #latest:
    | { kind: string; direction: string; ring: StatisticsRing | undefined }
    | undefined;

  datagram(
    nowMs: number,
    direction: "in" | "out",
    kind: string,
    bytes: number,
  ): void {
    if (this.#latest?.kind !== kind || this.#latest.direction !== direction) {
      const ring = this.#of(`${kind}-${direction}`);
      this.#latest = { kind, direction, ring };
    }
    this.#latest.ring?.add(nowMs, 1, bytes);
  }

  /** Counts refused datagrams if gossiperl has a series for the reason. */
  refused(nowMs: number, reason: string, count: number): void {
    const failed = undeciphered.has(reason)
      ? "decrypt"
      : undecoded.has(reason)
      ? "decode"
      : undefined;
    if (failed === undefined) return;
    this.#of(`message-failed-${failed}-in`)?.add(nowMs, count, 0);
  }

  /** Counts deliveries that were dropped. gossiperl has no such series. */
  dropped(nowMs: number, count: number): void {
    this.#of("message-dropped-out")?.add(nowMs, count, 0);
  }

  /** All series within a window, in gossiperl's format. */
  within(nowMs: number, windowMs: number): string {
    const series = [...this.#series].map(([name, ring]) => {
      const { packets, bytes } = ring.within(nowMs, windowMs);
      const sized = name.startsWith("message-") ? {} : { total_size: bytes };
      return [name, packets === 0 ? "nil" : { sum_packets: packets, ...sized }];
    });
    return JSON.stringify(Object.fromEntries(series));
  }

  #of(name: string): StatisticsRing | undefined {
    const known = this.#series.get(name);
    if (known || this.#series.size >= statisticsSeriesMax) return known;
    const ring = new StatisticsRing();
    this.#series.set(name, ring);
    return ring;
  }
}
