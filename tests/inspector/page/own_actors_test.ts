import assert from "node:assert/strict";
import {
  firstActor,
  ownActors,
} from "../../../src/inspector/page/own_actors.ts";
import { momentOf, rowOf } from "./rows.ts";

const node = [
  rowOf("root", undefined, { kind: "supervisor" }),
  rowOf("distribution", "root", { kind: "supervisor" }),
  rowOf("processes", "distribution", { events: 99 }),
  rowOf("actors", "root", { kind: "supervisor" }),
  rowOf("topologies", "root", { kind: "supervisor" }),
];
const crash = (atMs: number) => ({ crash: { atMs, causes: ["jammed"] } });

Deno.test("the user's actors are those below the supervisor of a node, or all of another program", () => {
  const counter = rowOf("counter", "actors");
  const helper = rowOf("helper", "counter");
  const isNode = momentOf(...node, counter, helper);
  assert.deepEqual([...ownActors(isNode)], ["counter", "helper"]);
  const program = momentOf(rowOf("house"), rowOf("lamp", "house"));
  assert.deepEqual([...ownActors(program)], ["house", "lamp"]);
});

Deno.test("the first actor is the one that crashed last, else the busiest with states", () => {
  const first = (...rows: ReturnType<typeof rowOf>[]) =>
    firstActor(momentOf(...node, ...rows));
  const states = { value: "on" };
  const counter = rowOf("counter", "actors", { events: 50 });
  const lights = rowOf("lights", "actors", { ...states, events: 1 });
  const station = rowOf("station", "actors", { ...states, events: 2 });
  const door = rowOf("door", "actors", crash(1));
  const oven = rowOf("oven", "actors", crash(2));
  assert.equal(first(counter, lights, station, door, oven), "oven");
  assert.equal(first(counter, lights, station), "station");
  assert.equal(first(counter), "counter");
});

Deno.test("a node without actors of the user shows a beacon that announces it, or else its root", () => {
  const beacon = (topology: string, value: string) => [
    rowOf(topology, "topologies", { kind: "supervisor" }),
    rowOf(`${topology} beacon`, topology, { name: "beacon", value }),
  ];
  const first = (...rows: ReturnType<typeof rowOf>[]) =>
    firstActor(momentOf(...node, ...rows));
  const quiet = beacon("lan", "quiet"), loud = beacon("gossip", "announcing");
  assert.equal(first(...quiet, ...loud), "gossip beacon");
  assert.equal(first(...quiet), "lan beacon");
  assert.equal(first(...loud, rowOf("counter", "actors")), "counter");
  assert.equal(first(rowOf("beacon", "distribution")), "root");
  assert.equal(firstActor(momentOf()), undefined);
});
