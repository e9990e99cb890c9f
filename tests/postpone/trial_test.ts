/** A seeded trial of the rule for postponed events, with each kind of actor. A failure of the rounds prints what they did. */
import { isFullRun, scenario, someOf } from "../support/sim_scenario.ts";
import { kinds } from "./cluster.ts";
import { playPages } from "./trial/pages.ts";
import { playRounds } from "./trial/rounds.ts";
import { playStorm } from "./trial/storm.ts";

for (const kind of someOf("postponing kinds", kinds)) {
  scenario(
    `postponed events fare as in the model (${kind})`,
    (seed) => playRounds(seed, kind),
    { count: isFullRun ? 96 : 64, known: kind === "saved" ? [243784542] : [] },
  );

  scenario(
    `in a storm, no postponed event is lost in silence or handled twice (${kind})`,
    (seed) => playStorm(seed, kind),
    { count: 48 },
  );

  scenario(
    `pages get true answers from children and from timers that are due together (${kind})`,
    (seed) => playPages(seed, kind),
    { count: 24, known: kind === "keyed" ? [3275626289] : [] },
  );
}
