// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { Route, Routes } from "../../src/keyed/routes.ts";
import { hostsEntry, savedEntry } from "../../src/protocol/keyed/entries.ts";
import { Placement } from "../../src/protocol/keyed/placement.ts";
import { keysOf } from "./one_host.ts";

/** The routes of the node `a`, and a function that lists a host in its directory. */
function rig() {
  const entries = new Map<string, object[]>(), watchers = new Set<() => void>();
  const directory: any = {
    hosts: (entry: string) => entries.get(entry) ?? [],
    watch(_: string, __: string, follow: () => void) {
      watchers.add(follow);
      return () => watchers.delete(follow);
    },
  };
  const list = (entry: string, node: string) => {
    entries.set(entry, [...directory.hosts(entry), { node }]);
    for (const follow of watchers) follow();
  };
  return { routes: new Routes(directory, "a"), list };
}

Deno.test("if hosts disagree about the store, a node goes by its own choice, or else by the store", () => {
  const { routes, list } = rig();
  list(hostsEntry("room"), "b");
  assert.equal(routes.isInMemory("room"), true);
  list("room", "c");
  assert.equal(routes.isInMemory("room"), false);
  list(hostsEntry("room"), "a");
  assert.equal(routes.isInMemory("room"), true);
});

Deno.test("a key that was at its owner is looked for at the next owner", () => {
  const route = new Route("room"), id = keysOf("b")[0]!;
  route.takers = new Placement("a");
  route.refused(id, "a");
  route.takers = new Placement("ab");
  assert.equal(route.nodeOf(id), "b");
});

Deno.test("a route remembers the holders of 10,000 keys, and forgets the oldest first", () => {
  const route = new Route("room"), ids = keysOf("a", 10_001);
  route.takers = new Placement("ab");
  for (const id of ids) route.refused(id, "b");
  assert.deepEqual(
    [0, 1, 10_000].map((at) => route.nodeOf(ids[at]!)),
    ["a", "b", "b"],
  );
});

Deno.test("a route knows whether the hosts of its type save their keys", () => {
  const { routes, list } = rig();
  list(hostsEntry("room"), "b");
  assert.equal(routes.of("room").isSaved, false);
  list(savedEntry("room"), "b");
  assert.equal(routes.of("room").isSaved, true);
});
