import assert from "node:assert/strict";
import { jsonOf, jsonText } from "../../src/serve/json.ts";

Deno.test("a view shows a subclass of Array as its toJSON returns it", () => {
  class Users extends Array<{ name: string; password: string }> {
    toJSON() {
      return this.map(({ name }) => name);
    }
  }
  const view = { users: Users.of({ name: "ada", password: "secret" }) };
  assert.deepEqual(jsonOf(view), { users: ["ada"] });
  assert.equal(jsonText(view), '{"users":["ada"]}');
});
