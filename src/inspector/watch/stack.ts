/**
 * Reads the lines of a stack trace.
 *
 * @module
 */

export interface StackLine {
  readonly text: string;
  /** Name of the function, if it has one. */
  readonly name?: string;
  /** Address of the file. */
  readonly file?: string;
  readonly line?: number;
  /** Whether it is in the runtime or a library. */
  readonly isLibrary: boolean;
}

/** Code that users didn't write. */
const libraries =
  /^(?:node|ext|native):|^https:\/\/jsr\.io\/|[/\\]node_modules[/\\]|\/npm\//;

/** `library` is as in `CrashReport`. Without it, only the folders from which Rookery calls actions are recognised. */
export function isLibraryFile(file: string, library?: string): boolean {
  if (libraries.test(file)) return true;
  if (library === undefined) {
    return /\/src\/(?:xstate|otp|processes)\//.test(file);
  }
  return file.startsWith(library) &&
    /^(?:src\/(?!demo\/)|actors\/)/.test(file.slice(library.length));
}

/** Reads a line such as `burnOut (file:///demo/oven.ts:47:13)`. */
export function stackLine(text: string, library?: string): StackLine {
  const [, name, inside] = /^(.*?) ?\(([^()]+)\)$/.exec(text) ?? [];
  const [, file, line] =
    /^(.+?):(\d+)(?::\d+)?$/.exec(inside ?? text.replace(/^async /, "")) ?? [];
  return {
    text,
    ...(name && { name }),
    ...(file && { file, line: Number(line) }),
    isLibrary: !file || isLibraryFile(file, library),
  };
}

/** The end of a file's path with the line, such as `demo/oven.ts:47`. */
export function placeText({ file = "", line }: StackLine): string {
  return `${file.split("/").slice(-2).join("/")}:${line}`;
}
