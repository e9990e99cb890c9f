/**
 * Converts the values of `Temporal` to data and back. They count as registered classes, unless the program registers its own
 * codecs. Don't change a name or its data: stored actors have them.
 *
 * @module
 */

interface TemporalClass {
  readonly name: string;
  readonly codec: {
    encode(value: object): unknown;
    decode(data: unknown): object;
  };
}

const durationUnits = [
  ...["years", "months", "weeks", "days", "hours", "minutes", "seconds"],
  ...["milliseconds", "microseconds", "nanoseconds"],
];

const encoders: Readonly<Record<string, (value: never) => unknown>> = {
  Instant: String,
  PlainDate: String,
  PlainDateTime: String,
  PlainMonthDay: String,
  PlainTime: String,
  PlainYearMonth: String,
  // Its own text has an offset, which `from` refuses once the rules of the time zone have changed.
  ZonedDateTime: (time: Temporal.ZonedDateTime) =>
    `${time.toInstant()}[${time.timeZoneId}][u-ca=${time.calendarId}]`,
  // Its own text would turn 1,500 milliseconds into one second and 500.
  Duration: (duration: Record<string, number>) =>
    Object.fromEntries(
      durationUnits.filter((unit) => unit === "seconds" || duration[unit])
        .map((unit) => [unit, duration[unit]]),
    ),
};

/** By `Symbol.toStringTag`, which the values of a polyfill and of another realm have too. */
export const temporalClasses: ReadonlyMap<unknown, TemporalClass> = new Map(
  Object.entries(encoders).map(([type, encode]) => {
    const decode = (data: unknown): object => {
      if (typeof Temporal === "object") {
        return Reflect.get(Temporal, type).from(data);
      }
      throw new TypeError(
        "this runtime has no Temporal. Install a polyfill that provides this global",
      );
    };
    const name = `rookery.Temporal.${type}`;
    return [`Temporal.${type}`, {
      name,
      codec: { encode: encode as (value: object) => unknown, decode },
    }];
  }),
);

/** Such a value can't change, and its text is that of ISO 8601. */
export function isTemporal(value: object): boolean {
  return temporalClasses.has(Reflect.get(value, Symbol.toStringTag));
}
