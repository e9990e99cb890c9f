import type { Append } from "../../src/ports/store.ts";

/** An append with defaults. */
export function appendOf(id: string, more: Partial<Append> = {}): Append {
  return {
    id,
    seq: 0,
    state: "{}",
    status: "active",
    value: "open",
    dueAtMs: null,
    writer: "a@host",
    steps: [{ atMs: 1000, event: '{"type":"go"}', value: "open" }],
    commit: undefined,
    ...more,
  };
}
