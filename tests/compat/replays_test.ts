/**
 * Users keep replays of `explore` as regression tests, so those that a release has printed must lead to the same failures.
 * If a test here fails, change today's code, and leave the data as it is.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Test } from "../../src/explore/run.ts";
import { failureOf } from "../explore/shop.ts";
import { inFullRun, isFullRun } from "../support/sim_scenario.ts";
import { programs } from "./replay_programs.ts";

/** The first line and the replay of the errors that 0.10.0 (7918597b) has printed, by program. */
const printed: Record<string, [title: string, replay: string]> = {
  random_key: [
    "Failed after one fault: Expected values to be strictly deep-equal:",
    "seed 1; pause this 20000ms after order/1 paying done #1",
  ],
  retry_by_transition: [
    "Failed after one fault: Expected values to be strictly deep-equal:",
    "seed 17; drop this 5000ms after call bank #1",
  ],
  mail_in_action: [
    "Failed after one fault: No mail",
    "seed 37; kill this 1000ms after write member/1 #2",
  ],
  ask_without_id: [
    "Failed after one fault: Expected values to be strictly equal:",
    "seed 1; drop this 20000ms after request 1 #1",
  ],
  timeout_means_no: [
    "Failed after 3 faults: Expected values to be strictly equal:",
    "seed 17; outage all 5000ms before write account/1 #1; kill this 5000ms before write account/1 #3; outage this 5000ms after write account/1 #1",
  ],
  two_writes: [
    "Failed after one fault: Expected values to be strictly equal:",
    "seed 1; outage all 20000ms after write account/1 #2",
  ],
  money_in_saved_actor: [
    "Failed after one fault: Expected values to be strictly equal:",
    "seed 13; kill this 5000ms before write account/1 #3",
  ],
  split_brain: [
    "Failed after one fault: Expected values to be strictly equal:",
    "seed 1; partition this 20000ms after seat/1 look #3",
  ],
  overlay_gap: [
    "Failed after 2 faults: Expected values to be strictly deep-equal:",
    "seed 25; partition this 20000ms after overlay shop price published #1; kill this 1000ms after overlay shop price published #2",
  ],
  value_outside_step: [
    "Failed after one fault: Expected values to be strictly deep-equal:",
    "seed 1; kill this 20000ms before call mail #1",
  ],
  early_webhook: [
    "Failed after one fault: Expected values to be strictly equal:",
    "seed 1; kill this 20000ms after order/1 asking done #1",
  ],
  stale_write: [
    "Failed after one fault: Expected values to be strictly equal:",
    "seed 1; pause this 20000ms after request 1 #1",
  ],
  refund_twice: [
    "Failed after 2 faults: Expected values to be strictly equal:",
    "seed 1; drop this 20000ms after call hotel #1; drop this 20000ms after call refunds #1",
  ],
  stale_fill: [
    "Failed after one fault: Expected values to be strictly deep-equal:",
    "seed 1; kill all 20000ms before call db #2",
  ],
  renamed_step: [
    "Failed after one fault: Charged twice",
    "seed 1; kill this 20000ms before call post #1",
  ],
  orphan: [
    "Failed after 3 faults: An image remains",
    "seed 17; delay this 5000ms before call accounts #2; kill this 5000ms before call images #1; delay this 5000ms after call accounts #2",
  ],
  update_deleted: [
    'Failed after one fault: Expected "actual" to be strictly unequal to: 500',
    "seed 1; kill this 20000ms after call login #1",
  ],
  key_like_a_generated_id: [
    "Failed after one fault: Lost",
    "seed 1; kill this 20000ms after order/x:1/x-1 after 1 s #1",
  ],
  key_with_quotes: [
    "Failed after one fault: Lost",
    'seed 1; kill this 20000ms after order/a "b"; c\\d #2;e#3; f/x-1 after 1 s #1',
  ],
};

/** The gate tries these, which have unusual names or several faults between them. A full run tries all. */
const inGate = /^(key_|update_deleted|renamed_step|orphan)/;

for (const [name, [title, replay]] of Object.entries(printed)) {
  const sentence = `the replay of ${name} by 0.10.0 leads to the same failure`;
  Deno.test(
    inFullRun(sentence, isFullRun || inGate.test(name)),
    async () => {
      let runs = 0;
      const test: Test = (start) => {
        runs++;
        return programs[name]!(start, false);
      };
      const lines = (await failureOf(test, { replay, runs: 1 })).split("\n");
      assert.equal(lines[0], title);
      assert.equal(
        lines.at(-1),
        `Replay: explore(test, { replay: ${JSON.stringify(replay)} })`,
      );
      // The replay itself, one run without each of its faults, and two for the story. A search would take more.
      assert.equal(runs, 3 + replay.match(/; \w+ (this|all|@)/g)!.length);
    },
  );
}
