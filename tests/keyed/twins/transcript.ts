/**
 * What was seen in one cluster, by round and subject, and the first difference between two clusters.
 *
 * @module
 */

interface Line {
  readonly text: string;
  readonly atMs: number;
  /** Whether it may come from a step that was undone. */
  isDoubtful: boolean;
}

export class Transcript {
  readonly #rounds: Map<string, Line[]>[] = [new Map()];
  lineCount = 0;

  note(subject: string, text: string, atMs: number): void {
    const round = this.#rounds.at(-1)!,
      line = { text, atMs, isDoubtful: false };
    round.set(subject, [...round.get(subject) ?? [], line]);
    this.lineCount++;
  }

  /** A step of the subject has failed. So the lines that it has noted in this moment may be extra ones. */
  doubt(subject: string, atMs: number): void {
    for (const line of this.#rounds.at(-1)!.get(subject) ?? []) {
      line.isDoubtful ||= line.atMs === atMs;
    }
  }

  endRound(): void {
    this.#rounds.push(new Map());
  }

  /** Call it on the transcript of the durable cluster. */
  firstDifference(saved: Transcript): string | undefined {
    for (const [round, own] of this.#rounds.entries()) {
      const other = saved.#rounds[round]!;
      for (const subject of new Set([...own.keys(), ...other.keys()])) {
        const expected = own.get(subject)?.map(({ text }) => text) ?? [];
        const seen = withoutUndone(expected, other.get(subject) ?? []);
        const at = [...expected, undefined].findIndex((text, n) =>
          text !== seen[n]
        );
        if (at < 0) continue;
        const trouble = own.get("round")?.[0]?.text;
        return `round ${round} (${trouble}), ${subject}, line ${at}: durable has "${
          expected[at]
        }", saved has "${seen[at]}"`;
      }
    }
  }
}

/** Leaves out doubtful lines, so that the rest agrees with `expected` for as long as possible. */
function withoutUndone(expected: string[], lines: readonly Line[]): string[] {
  // How many expected lines those so far can stand for.
  let counts = [0];
  for (const { text, isDoubtful } of lines) {
    const matched = counts.filter((n) => expected[n] === text).map((n) =>
      n + 1
    );
    const next = new Set([...isDoubtful ? counts : [], ...matched]);
    if (next.size === 0) {
      return [...expected.slice(0, Math.max(...counts)), text];
    }
    counts = [...next];
  }
  return expected.slice(0, Math.max(...counts));
}
