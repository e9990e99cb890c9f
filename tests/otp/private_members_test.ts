import assert from "node:assert/strict";
import { createActor, createMachine } from "xstate";
import {
  createSamples,
  privateMembers,
  requirePrivateMembers,
} from "../../src/xstate/private_members.ts";
import { adopt } from "../../src/xstate/system.ts";

/** Hides the member at a path, even an inherited one. */
function without<Value extends object>(
  value: Value,
  [name, ...rest]: string[],
): Value {
  return new Proxy(value, {
    has: (_, key) => key in value && (key !== name || rest.length > 0),
    get(_, key) {
      const member = Reflect.get(value, key) as object;
      return key === name && rest.length > 0 ? without(member, rest) : member;
    },
  });
}

Deno.test("each private member that XState lacks is named in the error", () => {
  const actor = createActor(createMachine({}));
  const whole = { ...createSamples(), actor, system: actor.system };
  for (const [owner, names] of Object.entries(privateMembers)) {
    for (const name of names.split(/\s+/)) {
      const path = `${owner}.${name}`;
      const parts = without(
        whole,
        path.replace(/^mailbox/, "actor.mailbox").split("."),
      );
      assert.throws(
        () => requirePrivateMembers(parts),
        ({ message }: Error) => message.includes(`lacks ${path}. Install`),
        path,
      );
    }
  }
});

Deno.test("supervision refuses an actor that lacks a private member", () => {
  const actor = without(createActor(createMachine({})), ["_deferred"]);
  assert.throws(() => adopt(actor), /lacks actor\._deferred/);
});
