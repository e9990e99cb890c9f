/**
 * Runs the models with large states, which keep all their receipts in rows. Each receipt that an actor takes from its
 * memory must equal the one that the store had right after the actor's latest append.
 *
 * @module
 */
import assert from "node:assert/strict";
import { registerClass } from "rookery";
import type { AnyStateMachine } from "xstate";
import { Actor } from "../../src/durable/actor/actor.ts";
import { KnownReceipts } from "../../src/durable/actor/known_receipts.ts";
import { Replica } from "../../src/durable/replica.ts";
import { MemoryStore } from "../../src/durable/store/memory/memory_store.ts";
import type { Commit, Receipt } from "../../src/ports/coordination.ts";
import type { Append } from "../../src/ports/store.ts";
import { isFullRun, sampleOf, scenario } from "../support/sim_scenario.ts";
import { childViolationsOf } from "./children_model.ts";
import { violationsOf } from "./model.ts";
import { applicationViolationsOf } from "./model_application.ts";
import { relativeViolationsOf } from "./model_relatives.ts";
import { rewindViolationsOf } from "./model_rewinds.ts";

/** Part of each context. It is written with `paddingChars` characters, so a state can shrink and grow. */
class Padding {}
let paddingChars = 0;
registerClass("Padding", Padding, {
  encode: () => "x".repeat(paddingChars),
  decode: () => new Padding(),
});

const padded = new WeakSet<AnyStateMachine>();

function pad(machine: AnyStateMachine): void {
  if (padded.has(machine)) return;
  padded.add(machine);
  const { context } = machine.config;
  machine.config.context = (given: unknown) => ({
    ...typeof context === "function" ? context(given) : context,
    padding: new Padding(),
  });
}

/** Replaces a method until the result is disposed. `run` gets the object, the original call and its arguments. */
function around<Self extends object>(
  { prototype }: { prototype: Self },
  name: string,
  run: (self: Self, call: () => unknown, ...given: never[]) => unknown,
): Disposable {
  const method = Reflect.get(prototype, name) as (...given: never[]) => unknown;
  Reflect.set(prototype, name, function (this: Self, ...given: never[]) {
    return run(this, () => method.apply(this, given), ...given);
  });
  return { [Symbol.dispose]: () => void Reflect.set(prototype, name, method) };
}

/** The receipts of an actor right after an append. */
type Stored = Promise<readonly (Receipt | undefined)[]>;

/** States are always large with even seeds, and in five of seven appends with odd ones. */
async function check(
  model: (seed: number) => Promise<readonly string[]>,
  seed: number,
): Promise<void> {
  const keys = new Map<string, Set<string>>();
  const stored = new Map<string, Stored>(), ids = new WeakMap<Actor, string>();
  const used: (readonly [Receipt, Stored])[] = [];
  let asking: Actor | undefined, appends = 0, charsMax = 0;
  paddingChars = 5_000;

  using _pad = around(Replica, "add", (_, call, _name, { machine }) => {
    pad(machine);
    return call();
  });
  using _store = around(
    MemoryStore,
    "commitAppend",
    (store, call, { id, state }: Append, commit: Commit | undefined) => {
      charsMax = Math.max(charsMax, state.length);
      const isAccepted = call();
      if (!isAccepted || !commit) return isAccepted;
      paddingChars = seed % 2 === 0 || ++appends % 7 < 5 ? 5_000 : 0;
      const own = keys.get(id) ?? new Set();
      for (const { key } of commit.receipts ?? []) own.add(key);
      keys.set(id, own);
      const all = store.readReceipts([...own].map((key) => [id, key]));
      stored.set(`${id} ${commit.stamp}`, all);
      return true;
    },
  );
  using _id = around(Actor, "accepted", (actor, call, { id }: Append) => {
    ids.set(actor, id);
    return call();
  });
  using _ask = around(Actor, "missingReceipts", (actor, call) => {
    asking = actor;
    const missing = call();
    asking = undefined;
    return missing;
  });
  using _use = around(KnownReceipts, "add", (_, call, _all, _wanted, kept) => {
    const append = asking && `${ids.get(asking)} ${asking.row!.head.stamp}`;
    if (append) used.push([kept, stored.get(append)!]);
    return call();
  });

  assert.deepEqual(await model(seed), []);
  assert.ok(charsMax > 5_000, "The states aren't large");
  for (const [kept, all] of used) {
    assert.deepEqual(kept, (await all).find((it) => it?.key === kept.key));
  }
}

for (const [name, model, count] of sampleOf(
  "models with large states",
  [
    ["messages", violationsOf, isFullRun ? 40 : 32],
    ["rewinds", rewindViolationsOf, 16],
    ["relatives", relativeViolationsOf, 8],
    ["an application", applicationViolationsOf, 4],
    ["children", childViolationsOf, 8],
  ] as const,
  2,
)) {
  scenario(
    `the model of ${name} holds with large states, and no kept receipt differs from the store's`,
    (seed) => check(model, seed),
    { count },
  );
}
