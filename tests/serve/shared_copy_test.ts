// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { registerClass } from "rookery";
import { snapshotOf } from "../../src/processes/typed/actor_handle.ts";
import { SharedCopy } from "../../src/processes/typed/shared_copy.ts";
import { MIRROR_MS, Mirrors } from "../../src/protocol/messaging/mirrors.ts";
import { freeze, jsonOf, jsonText, sealed } from "../../src/serve/json.ts";
import { changeTo } from "../../src/serve/views.ts";
import { trackedCopy } from "../../src/wire/values/tracked_copy.ts";
import { scenario, someOf } from "../support/sim_scenario.ts";
import { documentSite, editInPlace, EDITS, richState } from "./documents.ts";
import { numbers } from "./room.ts";
import { randomOf, text } from "./trial/values.ts";

const references = {} as any;

const mirrorsOf = (node = "a"): Mirrors =>
  new Mirrors({ node, references, deadline: (ms) => ms });

/** One request and its answer, as text. */
function asked(mirrors: Mirrors, wanted: any, state: object): string {
  const use = mirrors.use("actor", wanted);
  const answer = use.answer((before) => trackedCopy(state, before));
  use.end();
  return answer;
}

scenario(
  "each read gives the state at its answer, though answers are late or lost, and hosts change",
  (seed) => {
    const random = randomOf(seed),
      state = richState(20),
      copy = new SharedCopy();
    const hosts = [mirrorsOf("a"), mirrorsOf("b")],
      travelling: (() => void)[] = [];
    let before: object | undefined, patches = 0;
    for (let n = 0; n < 600; n++) {
      editInPlace(state, random(1_000));
      if (random(30) === 0) hosts.reverse();
      if (random(100) === 0) hosts[0]!.sweep(MIRROR_MS);
      const reading = random(2) && copy.read() || copy.follow();
      travelling.push(() => {
        const answer = JSON.parse(asked(hosts[0]!, reading, state));
        const expected = structuredClone(state);
        if (random(10) === 0) return;
        travelling.push(() => {
          const view = reading.view(answer, references);
          freeze(view, before);
          assert.deepEqual(view, expected);
          assert.equal(text(jsonOf(view)), jsonText(expected));
          before = view;
          if (answer.patch) patches++;
        });
      });
      for (const left = random(4); travelling.length > left;) {
        travelling.splice(random(travelling.length), 1)[0]!();
      }
    }
    assert.ok(patches > 300, `${patches}`);
  },
);

Deno.test("a mirror stays while a request is open, and is dropped when its server has stopped asking", () => {
  const mirrors = mirrorsOf();
  const { mirror: known } = JSON.parse(
    asked(mirrors, { known: "", follows: true }, {}),
  );
  const isKeptAt = (nowMs: number): boolean => {
    mirrors.sweep(nowMs);
    return asked(mirrors, { known, follows: false }, {}).includes("patch");
  };
  const open = mirrors.use("actor", { known, follows: true });
  assert.deepEqual([1e9, 1e9].map(isKeptAt), [true, true]);
  open.end();
  assert.equal(mirrors.dueMs, MIRROR_MS);
  assert.deepEqual([MIRROR_MS - 1, MIRROR_MS].map(isKeptAt), [true, false]);
  assert.equal(mirrors.dueMs, Infinity);
});

Deno.test("a host keeps three mirrors for a server, one for a quiet actor, and those of 16 servers that don't ask", () => {
  const mirrors = mirrorsOf();
  const next = (known: string, n: number): string =>
    JSON.parse(asked(mirrors, { known, follows: true }, { n })).mirror;
  const isKept = (known: string): boolean =>
    asked(mirrors, { known, follows: false }, {}).includes("patch");
  let known = "";
  const ids = numbers(5).map((n) => known = next(known, n));
  assert.equal(next(known, 4), known);
  assert.deepEqual(ids.filter(isKept), ids.slice(2));
  mirrors.use("actor", { known, follows: true }).end();
  assert.deepEqual(ids.filter(isKept), [known]);
  const others = numbers(20).map((n) => next("", n));
  assert.deepEqual(others.filter(isKept), others.slice(4));
});

Deno.test("viewers share the JSON of each part, and an update converts only what has changed", () => {
  // Each viewer gets its own copy of bytes.
  const { bytes: _, ...state } = richState(20);
  const mirrors = mirrorsOf(), copy = new SharedCopy();
  const views = (): any[] => {
    const reading = copy.follow(), seen: any = {};
    const snapshot = reading.view(
      JSON.parse(asked(mirrors, reading, state)),
      references,
    );
    freeze(snapshot);
    return ["ann", "bob", "bob"].map((user) =>
      changeTo(seen, { ...snapshot, user }, undefined).view
    );
  };
  const [ann, bob, tab] = views();
  assert.deepEqual([ann.user, bob.user, tab === bob], ["ann", "bob", true]);
  for (const key in state) assert.equal(ann[key], bob[key]);
  state.notes[3]!.at.setTime(1_000);
  state.byId.delete("key 0");
  const [later] = views();
  assert.deepEqual(
    later.notes.filter((note: object) => !ann.notes.includes(note)),
    [{ id: 3, at: "1970-01-01T00:00:01.000Z" }],
  );
  assert.equal(later.byId[0][1], ann.byId[1][1]);
  assert.equal(later.tags, ann.tags);
});

Deno.test("viewers don't share what may differ between them: the program's own objects, and instances of classes", () => {
  let user = "";
  class Secrets extends Date {
    override toJSON = (): string => user;
  }
  registerClass("Secrets", Secrets, {
    encode: () => 0,
    decode: () => new Secrets(),
  });
  const snapshot = { list: [new Map([[1, new Secrets()]])] }, own = { user };
  freeze(snapshot);
  for (const shown of [snapshot, { own }]) {
    const seen: any = {};
    for (user of ["ann", "bob"]) {
      own.user = user;
      assert.ok(
        text(changeTo(seen, { ...shown }, undefined).view).includes(user),
      );
    }
  }
});

Deno.test("freezing a machine's snapshot doesn't look up the items that the one before has too", () => {
  const notes = numbers(100).map((id) => ({ id }));
  const [before, after] = [notes, notes.with(5, { id: -1 })].map((context) =>
    snapshotOf({ value: "open", context })
  );
  freeze(before);
  let lookups = 0;
  sealed.get = (part) => (lookups++, WeakMap.prototype.get.call(sealed, part));
  freeze(after, before);
  Reflect.deleteProperty(sealed, "get");
  assert.ok(Object.isFrozen(after.context[5]));
  assert.ok(lookups < 10, `${lookups}`);
});

Deno.test("a view can't change the maps and sets that all viewers share", () => {
  const state = richState(2);
  freeze(state);
  assert.throws(() => state.byId.delete("key 0"), /Cannot call delete\(\)/);
  assert.throws(() => state.tags.add("new"), TypeError);
  assert.throws(() => state.byId.get("key 0")!.x++, TypeError);
  assert.deepEqual(state, richState(2));
});

for (const kind of ["memory", "saved", "durable", "spawned"] as const) {
  for (const isFar of someOf(`distance of a ${kind} copy`, [false, true])) {
    Deno.test(`joins, asks, reads and updates bring only what has changed (${kind}, far: ${isFar})`, async () => {
      const read: any[] = [];
      await using site = await documentSite({
        kind,
        isFar,
        authorize: async ({ snapshot }: any) =>
          read.push((await snapshot()).context) > 0,
      });
      const { sim, expected } = site,
        viewer = await site.join(),
        editor = await site.join();
      editor.actor.on("edited", () => {});
      // A quiet actor is asked again in this time.
      await sim.advanceAsync(45_000);
      site.betweenNodes.length = viewer.received.length = read.length = 0;
      for (const n of numbers(EDITS)) {
        editInPlace(expected, n);
        site.assertShown(
          await sim.settle(editor.actor.ask({ type: "edit", n })),
        );
        // The feed of a busy actor is behind, and a read must not be.
        editInPlace(expected, EDITS + n);
        await sim.settle(editor.actor.send({ type: "edit", n: EDITS + n }));
        site.assertShown(await sim.settle(editor.actor.snapshot()));
      }
      for (const { actor } of [await site.join(), viewer]) {
        site.assertShown(actor.getSnapshot());
      }
      assert.deepEqual(read.at(-1), expected);
      assert.equal(new Set(read.map(({ fixed }) => fixed.owners)).size, 1);
      assert.ok(!isFar || site.betweenNodes.length > 4 * EDITS);
      for (const message of [...site.betweenNodes, ...viewer.received]) {
        assert.ok(message.length < 1_500, message.slice(0, 1_500));
      }
    });
  }
}
