import assert from "node:assert/strict";
import * as fc from "fast-check";
import { FairSlots } from "../../src/protocol/general/fair_slots.ts";

Deno.test("a user has a limit, and freeing a slot twice counts once", () => {
  const slots = new FairSlots({ total: 4, perUser: 2 });
  const free = slots.take("a", () => {});
  assert(free && slots.take("a", () => {}));
  assert.equal(slots.take("a", () => {}), undefined);
  free();
  free();
  assert(slots.take("a", () => {}));
  assert.equal(slots.take("a", () => {}), undefined);
});

Deno.test("a privileged user always gets a first slot, but not a second one", () => {
  const slots = new FairSlots({ total: 2, perUser: 2 });
  const evicted: string[] = [];
  const take = (user: string, isPrivileged = false) =>
    slots.take(user, () => evicted.push(user), isPrivileged) !== undefined;
  assert(take("a") && take("b"));
  assert(!take("c"));
  assert(take("root", true));
  assert(!take("root", true));
  assert.deepEqual(evicted, ["a"]);
});

Deno.test("there are never too many slots in use, and every user keeps a fair share", async () => {
  const total = 12, perUser = 8;
  const step = fc.tuple(fc.constantFrom("a", "b", "c", "d"), fc.boolean());
  await fc.assert(fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
    const slots = new FairSlots({ total, perUser });
    const held: { user: string; free: () => void }[] = [];
    const countOf = (user: string) =>
      held.filter((each) => each.user === user).length;
    for (const [user, takes] of steps) {
      if (!takes) {
        const at = held.findIndex((each) => each.user === user);
        if (at >= 0) held.splice(at, 1)[0]!.free();
        continue;
      }
      const before = countOf(user);
      const slot = { user, free: () => {} };
      const free = slots.take(user, () => {
        assert(countOf(user) > total / 4, "a fair share is kept");
        held.splice(held.indexOf(slot), 1);
      });
      if (free) held.push(Object.assign(slot, { free }));
      else assert(before >= total / 4 - 1, "others have as many");
      assert(held.length <= total && countOf(user) <= perUser);
    }
  }));
});
