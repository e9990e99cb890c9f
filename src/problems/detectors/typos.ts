/**
 * Finds types of events that were published for nobody, and that nearly match a subscription.
 *
 * @module
 */
import type { Node } from "../../api/node.ts";
import type { Finding } from "../finding.ts";
import { patternPrefix, wants } from "../../protocol/overlay/patterns.ts";

/** Most types that are kept between two looks. */
const typesMax = 64;

export class TypoDetector {
  /** By type, the overlay. */
  readonly #unwanted = new Map<string, string>();

  unwanted(overlay: string, type: string): void {
    // Types with digits differ on purpose, as room.1 and room.2 do.
    if (this.#unwanted.size >= typesMax || /\d/.test(type)) return;
    this.#unwanted.set(type, overlay);
  }

  /** Checks the types since the last call. */
  *take(overlays: Node["overlays"]): Generator<Finding, void, void> {
    const byOverlay = Map.groupBy(this.#unwanted, ([, overlay]) => overlay);
    this.#unwanted.clear();
    for (const [name, entries] of byOverlay) {
      if (!overlays.names().includes(name)) continue;
      const known = new Set(
        overlays.subscriptions(name).map((it) => it.eventType),
      );
      const spellings = [...known].map(spellingOf);
      for (const [type] of entries) {
        const letters = lettersOf(type), words = type.split(".").map(lettersOf);
        const [near] =
          spellings.find(([, it, count]) =>
            isNear(count ? words.slice(0, count).join("") : letters, it)
          ) ?? [];
        if (near === undefined || wants(known, type)) {
          continue;
        }
        yield {
          kind: "message_dropped",
          about: { part: "overlay", name, detail: type },
          cause: { code: "typo", suggestion: near },
          bucket: "spelling",
        };
      }
    }
  }
}

/** A wildcard is compared with only as many words of a type as it has before its star. */
function spellingOf(
  subscription: string,
): readonly [text: string, letters: string, words?: number] {
  const text = subscription.replace(patternPrefix, "");
  if (text === subscription) return [text, lettersOf(text)];
  return [text, lettersOf(text.slice(0, -1)), text.split(".").length - 1];
}

export function lettersOf(type: string): string {
  return type.toLowerCase().replace(/[-_.:/ ]/g, "");
}

/** Whether at most one letter is added or changed, or two are swapped. Short words, such as ping and pong, must be equal. */
export function isNear(a: string, b: string, lengthMin: number = 5): boolean {
  if (a === b || Math.max(a.length, b.length) < lengthMin) return a === b;
  let at = 0;
  while (a[at] === b[at]) at++;
  const rest = (inA: number, inB: number) =>
    a.slice(at + inA) === b.slice(at + inB);
  return rest(1, 0) || rest(0, 1) || rest(1, 1) ||
    a[at] === b[at + 1] && a[at + 1] === b[at] && rest(2, 2);
}
