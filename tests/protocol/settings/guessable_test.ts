import assert from "node:assert/strict";
import { realClock } from "../../../src/ports/clock.ts";
import {
  guessableText,
  isGuessable,
} from "../../../src/protocol/settings/guessable.ts";
import { Secret } from "../../../src/wire/secret.ts";

const short = new Secret("fifteen letters");

Deno.test("a secret is guessable below 16 characters, however they are encoded", () => {
  assert.equal(isGuessable(short), true);
  assert.equal(isGuessable(new Secret("v3JElaRswYgxOt4b")), false);
  assert.equal(isGuessable(new Secret("🔑".repeat(15))), true);
});

Deno.test("a simulation takes any secret, and a clock that wraps the real one does not", () => {
  const other = { ...realClock, isSystem: false };
  assert.equal(isGuessable(short, other), false);
  assert.equal(isGuessable(short, realClock), true);
  assert.equal(isGuessable(short, { ...other, plain: realClock }), true);
});

Deno.test("the refusal has the length and both ways out, but not the secret", () => {
  assert.equal(
    guessableText(short, "set `address` to 127.0.0.1"),
    "it has 15 characters, but needs at least 16 characters where other hosts can reach it. " +
      "Make one with `openssl rand -hex 32`. To stay on this computer, set `address` to 127.0.0.1",
  );
});
