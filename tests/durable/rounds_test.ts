import assert from "node:assert/strict";
import {
  newUsage,
  Rounds,
  type Usage,
} from "../../src/durable/activation/rounds.ts";

/** Rounds whose tasks are the names of their actors. */
class Actors {
  readonly rounds = new Rounds<string>();
  readonly #usages = new Map<string, Usage>();

  usageOf(name: string) {
    return this.#usages.getOrInsertComputed(name, newUsage);
  }

  add(name: string, { isCalled = true, hasBegun = false } = {}) {
    this.rounds.add(name, this.usageOf(name), isCalled, hasBegun);
  }

  run(ms = 0) {
    const name = this.rounds.take();
    if (name !== undefined) this.rounds.spent(this.usageOf(name), ms);
    return name;
  }

  runAll(ms = 0) {
    const names = [];
    for (let name; (name = this.run(ms));) names.push(name);
    return names;
  }

  /** Gives each of these actors so many turns of 100 ms. */
  load(names: string[], turns: number, { refuses = true } = {}) {
    for (let n = 0; n < turns; n++) {
      for (const name of names) {
        if (refuses) this.rounds.refused(this.usageOf(name));
        this.add(name);
      }
      this.runAll(100);
    }
  }

  /** Starts a turn of an actor that takes no time, and tells how it counts. */
  isOverloaded(name: string) {
    this.add(name);
    this.run();
    return this.usageOf(name).isOverloaded;
  }

  assertOrder(names: string[]) {
    assert.deepEqual([...this.rounds.waiting()], names);
    assert.deepEqual(this.runAll(), names);
  }
}

Deno.test("without refusals, a round has called actors in their order, then the others, and a begun turn goes first", () => {
  const actors = new Actors();
  actors.load(["x", "y"], 20, { refuses: false });
  actors.add("woken", { isCalled: false });
  for (const name of ["x", "y", "a"]) actors.add(name);
  assert.equal(actors.run(100), "x");
  actors.add("late");
  actors.add("begun", { hasBegun: true });
  actors.assertOrder(["begun", "y", "a", "woken", "late"]);
});

Deno.test("other actors pass the overloaded ones while those have two thirds of the time", () => {
  const actors = new Actors(), overloaded = ["x", "y", "z", "woken"];
  actors.load(overloaded, 10);
  for (const name of overloaded) {
    actors.add(name, { isCalled: name !== "woken" });
  }
  assert.equal(actors.run(100), "x");
  actors.add("x");
  actors.add("a", { isCalled: false });
  actors.add("b");
  actors.assertOrder(["a", "b", "y", "z", "woken", "x"]);
});

Deno.test("an actor with a backlog gets no priority, although it refuses nothing", () => {
  const actors = new Actors();
  actors.load(["x"], 30);
  actors.load(["backlog"], 2, { refuses: false });
  for (const name of ["x", "backlog", "a"]) actors.add(name);
  actors.assertOrder(["a", "x", "backlog"]);
});

Deno.test("an overloaded actor keeps its place if others have much of the time", () => {
  const actors = new Actors();
  actors.load(["x"], 10);
  actors.load(["other"], 10, { refuses: false });
  for (const name of ["x", "a"]) actors.add(name);
  assert(actors.usageOf("x").isOverloaded);
  actors.assertOrder(["x", "a"]);
});

Deno.test("other actors without end hold up a round for only about 600 ms", () => {
  const actors = new Actors();
  actors.load(["x", "y"], 1_000);
  actors.add("x");
  actors.add("y");
  actors.run(100);
  let passed = 0;
  for (; passed < 1_000; passed++) {
    const name = `other ${passed}`;
    actors.add(name);
    if (actors.run(45) === "y") break;
    // The rest of a turn counts like its start.
    actors.rounds.refused(actors.usageOf(name));
    actors.add(name, { hasBegun: true });
    assert.equal(actors.run(55), name);
  }
  assert(passed === 6 || passed === 7, `${passed}`);
});

Deno.test("an actor is overloaded only while it both refuses asks and uses much time", () => {
  const actors = new Actors();
  actors.load(["x"], 2);
  actors.load(["x"], 25, { refuses: false });
  assert(actors.isOverloaded("x"));
  actors.load(["x"], 5, { refuses: false });
  assert(!actors.isOverloaded("x"));

  actors.load(["y"], 1);
  actors.load(["x"], 10);
  assert(actors.isOverloaded("y"));
  actors.load(["x"], 5);
  assert(!actors.isOverloaded("y"));
});
