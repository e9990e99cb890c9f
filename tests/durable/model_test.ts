import assert from "node:assert/strict";
import { alsoFrozen } from "../freeze/also_frozen.ts";
import { violationsOf } from "./model.ts";
import { relativeViolationsOf } from "./model_relatives.ts";
import { rewindViolationsOf } from "./model_rewinds.ts";
import { applicationViolationsOf } from "./model_application.ts";
import { isFullRun } from "../support/sim_scenario.ts";

// Any new `await` changes the run of a seed. So turn a seed that fails into a direct test, and don't list it as known.
alsoFrozen("durable actors lose nothing and do nothing twice", async (seed) => {
  assert.deepEqual(await violationsOf(seed), []);
}, { count: isFullRun ? 160 : 64 });

alsoFrozen(
  "a store that goes back loses only what it had lost",
  async (seed) => {
    assert.deepEqual(await rewindViolationsOf(seed), []);
  },
  { count: 24 },
);

alsoFrozen(
  "a rewind of one node's writes leaves no relative stuck",
  async (seed) => {
    assert.deepEqual(await relativeViolationsOf(seed), []);
  },
  { count: 24 },
);

alsoFrozen(
  "an application's attempts, limits, schedules and fields hold",
  async (seed) => {
    assert.deepEqual(await applicationViolationsOf(seed), []);
  },
  { count: 12 },
);
