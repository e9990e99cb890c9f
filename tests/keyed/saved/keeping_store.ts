/**
 * A `MemoryStore` that leaves the state alone if an append says that it is the same, as the SQL stores may.
 *
 * @module
 */
import { type Append, MemoryStore } from "rookery/durable";

export class KeepingStore extends MemoryStore {
  readonly #states = new Map<string, string>();

  override async append(batch: readonly Append[]): Promise<boolean[]> {
    const results = batch.map((append) => {
      const { id, commit } = append, before = this.headOf(id);
      const state = commit?.keepsState && this.#states.get(id) || append.state;
      const result = super.append([{ ...append, state }]);
      if (this.headOf(id)?.seq !== before?.seq) this.#states.set(id, state);
      return result;
    });
    return (await Promise.all(results)).flat();
  }
}
