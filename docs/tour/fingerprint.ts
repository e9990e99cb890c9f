/**
 * Identifies what has happened so far: equal runs have equal fingerprints. Two 32-bit FNV-1a hashes, fast and not secret.
 *
 * @module
 */
const prime = 0x01000193;

export class Fingerprint {
  #a = 0x811c9dc5;
  #b = 0x1234567;

  add(text: string): void {
    for (let at = 0; at < text.length; at++) {
      const letter = text.charCodeAt(at);
      this.#a = Math.imul(this.#a ^ letter, prime);
      this.#b = Math.imul(this.#b ^ letter ^ (this.#a >>> 16), prime);
    }
  }

  /** 16 hexadecimal digits. */
  get text(): string {
    return [this.#a, this.#b]
      .map((half) => (half >>> 0).toString(16).padStart(8, "0")).join("");
  }
}
