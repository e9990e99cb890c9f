/**
 * Writes values as TypeScript that rebuilds them, for the test of a crash. Nothing is shortened, and an object that occurs
 * twice stays one object. Like `jsonOf`, it calls no getter, and reveals no secrets and no bytes.
 *
 * A value that it can't or mustn't write becomes a call of `fillIn`, which the test defines.
 *
 * @module
 */
import { summaries } from "../../xstate/summaries.ts";
import { withoutUrlSecrets } from "../../protocol/general/password.ts";
import { wordsOf } from "./json_placeholder.ts";
import {
  bigintText,
  descriptionOf,
  encodedSecret,
  jsonOf,
} from "./json_value.ts";
import { isOwed } from "./replies.ts";

/** As much as a viewer gets of a context. */
const charsMax = 65_536;

/** The compiler's own stack ends at a few hundred levels. */
const depthMax = 100;

const errorClasses: readonly ErrorConstructor[] = [
  ...[Error, EvalError, RangeError, ReferenceError],
  ...[SyntaxError, TypeError, URIError],
];

/** Other fields of an error may have the credentials of a request. */
const errorFields = ["name", "cause", "code", "status", "statusCode"];

export interface SourceText {
  /** Statements that declare one constant for each value, after those for the objects that occur twice. */
  readonly code: string;
  /** What the calls of `fillIn` stand for, such as `context.db (Pool)`. */
  readonly gaps: readonly string[];
}

class TooLarge extends Error {}

/** Returns undefined if the values are too large, or are nested too deeply. */
export function sourceOf(
  values: Readonly<Record<string, unknown>>,
): SourceText | undefined {
  try {
    // The first pass only finds the objects that occur twice.
    const first = new Writer(new Set());
    first.declare(values);
    return new Writer(first.repeated).declare(values);
  } catch (error) {
    if (error instanceof TooLarge) return undefined;
    throw error;
  }
}

/** Where a value is. */
interface Place {
  readonly path: string;
  readonly depth: number;
  /** Texts in errors lose the secrets of their URLs. */
  readonly isInError?: boolean;
}

class Writer {
  readonly repeated = new Set<object>();
  readonly #shared: ReadonlySet<object>;
  /** The names of the written objects. An object has none while it is being written. */
  readonly #names = new Map<object, string | undefined>();
  readonly #lines: string[] = [];
  readonly #gaps: string[] = [];
  #charsLeft = charsMax;

  constructor(shared: ReadonlySet<object>) {
    this.#shared = shared;
  }

  declare(values: Readonly<Record<string, unknown>>): SourceText {
    for (const [path, value] of Object.entries(values)) {
      const text = this.#value(value, { path, depth: 0 });
      this.#lines.push(`const ${path} = ${text};`);
    }
    return { code: this.#lines.join("\n"), gaps: this.#gaps };
  }

  #value(value: unknown, place: Place): string {
    this.#spend(8);
    if (place.depth > depthMax) throw new TooLarge();
    switch (typeof value) {
      case "string":
        return this.#string(value, place);
      case "number":
        return Object.is(value, -0) ? "-0" : String(value);
      case "boolean":
      case "undefined":
        return String(value);
      case "bigint":
        return /\dn$/.test(bigintText(value))
          ? `${value}n`
          : this.#gap(place, bigintText(value));
      case "object":
        return value === null ? "null" : this.#readable(value, place);
      default:
        return typeof value === "function" && isOwed(value) !== undefined
          ? "() => {}"
          : this.#gap(place, wordsOf(jsonOf(value)) ?? typeof value);
    }
  }

  #string(text: string, place: Place): string {
    this.#spend(text.length);
    if (encodedSecret.test(text)) return this.#gap(place, "protected");
    const shown = place.isInError ? withoutUrlSecrets(text) : text;
    return shown === text
      ? JSON.stringify(text)
      : this.#gap(place, "a text with a secret", JSON.stringify(shown));
  }

  #readable(value: object, place: Place): string {
    try {
      return this.#once(value, place);
    } catch (error) {
      if (error instanceof TooLarge) throw error;
      // A proxy can throw on any access.
      this.#names.delete(value);
      return this.#gap(place, "unreadable");
    }
  }

  #once(value: object, place: Place): string {
    if (this.#names.has(value)) {
      const name = this.#names.get(value);
      if (name === undefined) return this.#gap(place, "a circular reference");
      this.repeated.add(value);
      return name;
    }
    this.#names.set(value, undefined);
    const plain = this.#object(value, place);
    const text = Object.isFrozen(value) ? `Object.freeze(${plain})` : plain;
    const name = `shared${this.#lines.length + 1}`;
    this.#names.set(value, name);
    if (!this.#shared.has(value)) return text;
    this.#lines.push(`const ${name} = ${text};`);
    return name;
  }

  #object(value: object, place: Place): string {
    const prototype = Object.getPrototypeOf(value);
    if (prototype === Date.prototype) {
      const iso = (value as Date).toJSON();
      return `new Date(${iso ? JSON.stringify(iso) : NaN})`;
    }
    if (prototype === RegExp.prototype) {
      const { source, flags } = value as RegExp;
      return `new RegExp(${this.#string(source, place)}, "${flags}")`;
    }
    if (prototype === URL.prototype) return this.#url(value as URL, place);
    const hidden = summaries.has(value) ? "internal" : descriptionOf(value);
    if (ArrayBuffer.isView(value) || value instanceof ArrayBuffer) {
      return this.#gap(place, `${hidden}, hidden because bytes may be a key`);
    }
    if (hidden !== undefined) return this.#gap(place, hidden);
    if (value instanceof Error) return this.#error(value, place);
    if (prototype === Map.prototype) {
      return `new Map<unknown, unknown>(${this.#items(value as [], place)})`;
    }
    if (prototype === Set.prototype) {
      return `new Set<unknown>(${this.#items(value as [], place)})`;
    }
    if (prototype === Array.prototype) return this.#items(value as [], place);
    if (prototype !== Object.prototype && prototype !== null) {
      return this.#gap(place, `an instance of ${classNameOf(value)}`);
    }
    const bare = prototype === null ? ["__proto__: null"] : [];
    const fields = this.#fields(value, Object.keys(value), place);
    return listText("{", [...bare, ...fields], "}");
  }

  /** The page shows no part of a URL, so its test must not reveal a password or a token. */
  #url({ href }: URL, place: Place): string {
    this.#spend(href.length);
    const shown = withoutUrlSecrets(href);
    const text = `new URL(${JSON.stringify(shown)})`;
    return shown === href
      ? text
      : this.#gap(place, "a URL that may have a secret", text);
  }

  /** The entries of a map are lists of two. */
  #items(items: Iterable<unknown>, place: Place): string {
    const texts: string[] = [];
    const isList = Array.isArray(items);
    for (const item of isList ? items.keys() : items) {
      const inner = within(place, `[${texts.length}]`);
      texts.push(
        isList
          ? this.#property(items, item as number, inner)
          : this.#value(item, inner),
      );
    }
    return listText("[", texts, "]");
  }

  #fields(record: object, keys: readonly string[], place: Place): string[] {
    return keys.map((key) => {
      const isName = /^(?!__proto__$)[A-Za-z_$][\w$]*$/.test(key);
      const name = isName ? key : `[${this.#string(key, place)}]`;
      if (isName) this.#spend(key.length);
      const inner = within(place, isName ? `.${key}` : name);
      // XState's events have this field for whatever was thrown.
      const at = key === "error" ? { ...inner, isInError: true } : inner;
      return `${name}: ${this.#property(record, key, at)}`;
    });
  }

  #property(holder: object, key: PropertyKey, place: Place): string {
    const property = Object.getOwnPropertyDescriptor(holder, key);
    return property?.get
      ? this.#gap(place, "a getter")
      : this.#value(property?.value, place);
  }

  #error(error: Error, outer: Place): string {
    const place = { ...outer, isInError: true };
    const prototype = Object.getPrototypeOf(error);
    const type = errorClasses.find((it) => it.prototype === prototype);
    const message = this.#property(error, "message", within(place, ".message"));
    const keys = errorFields.filter((key) => Object.hasOwn(error, key));
    const fields = listText("{", this.#fields(error, keys, place), "}");
    const bare = `new ${(type ?? Error).name}(${message})`;
    const text = keys.length > 0 ? `Object.assign(${bare}, ${fields})` : bare;
    const isWhole = type && Object.keys(error).every((it) => keys.includes(it));
    return isWhole
      ? text
      : this.#gap(place, `an instance of ${classNameOf(error)}`, text);
  }

  #gap({ path }: Place, what: string, standIn?: string): string {
    const gap = `${path} (${what})`;
    this.#spend(2 * gap.length);
    this.#gaps.push(gap);
    return `fillIn(${JSON.stringify(gap)}${standIn ? `, ${standIn}` : ""})`;
  }

  #spend(chars: number): void {
    if ((this.#charsLeft -= chars) < 0) throw new TooLarge();
  }
}

function within(place: Place, step: string): Place {
  return { ...place, path: place.path + step, depth: place.depth + 1 };
}

/** Only short lists of values stay on one line. Strings have no line breaks, so indenting changes none. */
function listText(
  open: string,
  items: readonly string[],
  close: string,
): string {
  const line = items.join(", "), space = open === "{" && line ? " " : "";
  if (line.length < 60 && !line.includes("\n")) {
    return open + space + line + space + close;
  }
  return `${open}\n${items.join(",\n")},`.replaceAll("\n", "\n  ") +
    `\n${close}`;
}

function classNameOf(value: object): string {
  const own = (holder: unknown, key: string): unknown =>
    Object.getOwnPropertyDescriptor(Object(holder), key)?.value;
  const name = own(own(Object.getPrototypeOf(value), "constructor"), "name");
  return typeof name === "string" && name !== "" ? name : "a class";
}
