/**
 * The seven rules of the connection, which src/serve/README.md lists. Rule 0 stands for the correctness of
 * views and calls. The trial counts bytes, calls and outcomes, and reads no message. A seed also picks the transport.
 *
 * `TRIAL_SEEDS=101-200` runs this range of seeds, and `TRIAL_TRACE=1` prints each figure with its bound.
 *
 * @module
 */
import assert from "node:assert/strict";
import { scenario, someOf } from "../support/sim_scenario.ts";
import { seedsIn } from "./trial/rules.ts";
import {
  drain,
  mixed,
  outage,
  restart,
  storm,
  tokens,
} from "./trial_connection/fault_scenes.ts";
import { cookies } from "./trial_connection/cookies_scene.ts";
import { gaps } from "./trial_connection/gaps_scene.ts";
import { listeners } from "./trial_connection/listeners_scene.ts";
import { logins } from "./trial_connection/logins_scene.ts";
import { finished, revocations } from "./trial_connection/logouts_scene.ts";
import { predictions } from "./trial_connection/predictions_scene.ts";
import { scrolling } from "./trial_connection/scrolling_scene.ts";
import {
  backlog,
  logs,
  slow,
  subscriptions,
  views,
} from "./trial_connection/traffic_scenes.ts";
import { votes } from "./trial_connection/votes_scene.ts";
import { worldOf } from "./trial_connection/world.ts";

const scenes = [
  views,
  subscriptions,
  slow,
  outage,
  storm,
  drain,
  tokens,
  restart,
  mixed,
  logs,
  backlog,
  scrolling,
  logins,
  gaps,
  listeners,
  revocations,
  finished,
  predictions,
  votes,
  cookies,
];

for (const [at, play] of scenes.entries()) {
  scenario(`the connection keeps its rules: ${play.name}`, async (seed) => {
    const world = worldOf(seed, at), { warn } = console;
    // Without batches, clients advise to use them.
    console.warn = () => {};
    try {
      await play(world);
      assert.deepEqual(
        [...world.broken].map(([rule, text]) =>
          `${world.transport}, rule ${rule}: ${text}`
        ),
        [],
      );
    } finally {
      console.warn = warn;
      for (const client of world.clients) client.close();
    }
  }, {
    known: someOf(play.name, [3, 4, 5]),
    ...seedsIn(Deno.env.get("TRIAL_SEEDS"), 8),
  });
}
