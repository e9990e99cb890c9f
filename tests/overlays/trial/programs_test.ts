import { playProgram, programs } from "./rounds.ts";
import { sampleOf } from "../../support/sim_scenario.ts";

/** A small multicast overlay with a client, in which two nodes share a host. */
const seed = 75;

for (const name of sampleOf("rounds of programs", Object.keys(programs), 2)) {
  Deno.test(`events arrive once in the round "${name}"`, () =>
    playProgram(seed, name));
}

/** Three unicast nodes. */
const unicastSeed = 11;

Deno.test("an event ends only one run of a unicast node", () =>
  playProgram(unicastSeed, "command"));

/** A unicast overlay whose first busy publisher is a client. */
const clientSeed = 76;

Deno.test("a client that is busy for two minutes loses no event", () =>
  playProgram(clientSeed, "busy"));
