/**
 * The loads of `overlays_bench.ts`.
 *
 * @module
 */

export interface Load {
  readonly title: string;
  readonly subscribers: number;
  readonly count: number;
  /** Of an event's records as JSON, in bytes. Its number and time add about 50. */
  readonly size: number;
  /** Events a second, and in one turn. */
  readonly rate: number;
  readonly together: number;
  /** Of the packets that the first subscriber sends and receives. */
  readonly lossPercent?: number;
  /** The links that carry only `narrowMegabits`. */
  readonly narrow?: "all" | "all but the broker's";
}

/** The speed of a narrow link, in Mbit/s. At higher speeds, two cores would be the limit for 18 processes. */
export const narrowMegabits = 0.4;

const steady = {
  subscribers: 3,
  count: 300,
  size: 100,
  rate: 200,
  together: 1,
};
const stream = {
  subscribers: 8,
  count: 100,
  size: 1_000,
  rate: 20,
  together: 1,
};

export const warmUp: Load = {
  ...steady,
  title: "warm-up",
  count: 2_000,
  rate: 500,
  together: 2,
};

/** With ever fewer subscribers. */
export const loads: Readonly<Record<string, Load>> = {
  small: { ...steady, title: "8 subscribers", subscribers: 8 },
  narrow: { ...stream, title: "narrow links", narrow: "all" },
  fast_broker: {
    ...stream,
    title: "narrow links, fast broker",
    narrow: "all but the broker's",
  },
  "100B": { ...steady, title: "events of 100 bytes" },
  "10kB": {
    ...steady,
    title: "events of 10 kB",
    count: 100,
    rate: 100,
    size: 10_000,
  },
  sparse: {
    ...steady,
    title: "occasional events of 10 kB",
    count: 20,
    rate: 20,
    size: 10_000,
  },
  "1MB": {
    ...steady,
    title: "events of 1 MB",
    count: 5,
    rate: 4,
    size: 1_000_000,
  },
  burst: {
    ...steady,
    title: "a burst of 10,000",
    subscribers: 1,
    count: 10_000,
    together: 10_000,
  },
  loss: {
    ...steady,
    title: "5 % loss",
    subscribers: 1,
    count: 3_000,
    rate: 50,
    lossPercent: 5,
  },
};
