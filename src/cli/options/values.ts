/**
 * Parsers for the values of options, and the options that several commands have.
 *
 * @module
 */
import { InvalidArgumentError, Option } from "commander";

/** Collects the values of a repeatable option. */
export function collect(
  value: string,
  before: readonly string[] = [],
): string[] {
  return [...before, value];
}

/** Collects the values of a repeatable option that also takes several at once: `a,b`. */
export function collectList(
  text: string,
  before: readonly string[] = [],
): string[] {
  // The commas in a selector of Kubernetes belong to it.
  const values = (text.match(/\s*kubernetes:.*|[^,]+/g) ?? [])
    .map((value) => value.trim()).filter((value) => value !== "");
  if (values.length === 0) throw new InvalidArgumentError("It is empty.");
  return [...before, ...values];
}

export function number(text: string): number {
  if (!/^\d+$/.test(text)) {
    throw new InvalidArgumentError("It must be a whole number.");
  }
  return Number(text);
}

/** Parses a whole number from 1 to `max`. */
export function upTo(max: number): (text: string) => number {
  return (text) => {
    const value = number(text);
    if (value >= 1 && value <= max) return value;
    throw new InvalidArgumentError(`It must be from 1 to ${max}.`);
  };
}

/** The options that the doctor takes in the same way as a node. Each command needs instances of its own. */
export const networkOptions = {
  multicastAddr: (): Option =>
    new Option(
      "--multicast-addr <address>",
      "multicast group; repeatable (default: 230.1.1.251 and 233.252.1.32)",
    ).argParser(collectList),
  port: (): Option =>
    new Option("--port <port>", "UDP port of the groups (default: 45892)")
      .argParser(number),
  multicastIf: (): Option =>
    new Option(
      "--multicast-if <address>",
      "interface for multicast: its name, address or subnet, or all (default: the system's choice)",
    ),
  multicastTtl: (): Option =>
    new Option(
      "--multicast-ttl <hops>",
      "how many hops announcements travel (default: 1)",
    ).argParser(number),
  distTls: (): Option =>
    new Option(
      "--no-dist-tls",
      "connect in plain text, as Erlang and Elixir do",
    ),
  epmdPort: (): Option =>
    new Option(
      "--epmd-port <port>",
      "port of EPMD on every host (default: 4369)",
    ).argParser(number),
} as const;

/** `--dist-port` for `distPort`, under which commander has its value. */
export function flagOf(key: string): string {
  return `--${key.replace(/[A-Z]/g, "-$&").toLowerCase()}`;
}
