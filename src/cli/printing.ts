/**
 * The output of commands. Exit code 0 means that all of it was written, unless its reader has gone.
 *
 * `console` can't promise that: Node writes to pipes asynchronously, and ignores a full disk.
 *
 * @module
 */
import { fstatSync } from "node:fs";
import process from "node:process";
import { format } from "node:util";
import { writeAll } from "./terminal.ts";

/** The reader has gone. Windows reports EOF, and a socket ECONNRESET. */
const closedCodes = ["EPIPE", "EOF", "ECONNRESET"];

/** Standard output or standard error. It writes nothing after its first error. */
class Printer {
  readonly #name: "stdout" | "stderr";
  readonly #ended = new AbortController();
  readonly ended: AbortSignal = this.#ended.signal;
  #file: number | undefined;
  /** Resolves once all lines are written, or can't be. */
  written: Promise<void> = Promise.resolve();

  constructor(name: "stdout" | "stderr") {
    this.#name = name;
  }

  get failure(): Error | undefined {
    const error = this.ended.reason;
    return closedCodes.includes(error?.code) ? undefined : error;
  }

  /** Node's stream reports success if only a part of the text fits on the disk. */
  writeDirectlyIfFile(descriptor: number): void {
    try {
      if (fstatSync(descriptor).isFile()) this.#file = descriptor;
    } catch {
      // It is a console on Windows.
    }
  }

  line(text: string): Promise<void> {
    if (this.ended.aborted) return this.written;
    return this.written = new Promise((resolve) => {
      const done = (error?: unknown): void => {
        if (error) this.#end(error);
        resolve();
      };
      try {
        this.#write(`${text}\n`, done);
      } catch (error) {
        done(error);
      }
    });
  }

  #write(text: string, done: (error?: unknown) => void): void {
    if (this.#file !== undefined) {
      writeAll(text, this.#file);
      return done();
    }
    const stream = process[this.#name];
    if (!stream.listeners("error").includes(this.#end)) {
      stream.on("error", this.#end);
    }
    stream.write(text, done);
  }

  readonly #end = (error: unknown): void => this.#ended.abort(error);
}

const out = new Printer("stdout");
const err = new Printer("stderr");
let isAbandoned = false;

/** Aborted once a line can't be written to standard output. */
export const outputClosed: AbortSignal = out.ended;

/** Resolves once the line is written, or can't be. */
export function printLine(line: string): Promise<void> {
  return out.line(line);
}

/** For a command that was told to stop, which it must do even if its reader is stuck. */
export function abandonOutput(): void {
  isAbandoned = true;
}

/** Takes over `console`, runs the command, and resolves to the exit code once the output is written. */
export async function withCheckedOutput(
  command: () => Promise<number>,
): Promise<number> {
  out.writeDirectlyIfFile(1);
  err.writeDirectlyIfFile(2);
  console.log = (...values) => void out.line(format(...values));
  console.error = (...values) => void err.line(format(...values));
  const code = await command();
  if (isAbandoned) return code;
  await out.written;
  if (out.failure) {
    console.error(`error: Cannot write the output: ${out.failure.message}`);
  }
  await err.written;
  return code === 0 && (out.failure || err.failure) ? 1 : code;
}
