import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  decodeTerm,
  encodeTerm,
  equals,
  type Term,
} from "../../src/wire/etf/mod.ts";
import { needs } from "../support/needs.ts";
import { anyTerm, bytesOf, samples } from "../wire/etf/terms.ts";

// Reads terms as hexadecimal lines. Prints each in four encodings, or `refused`.
const echo = `
  Loop = fun Loop() ->
    case io:get_line("") of
      eof -> ok;
      Line ->
        Bytes = binary:decode_hex(string:trim(list_to_binary(Line))),
        Reply = try binary_to_term(Bytes) of
          Term -> [[" ", binary:encode_hex(term_to_binary(Term, Options))] ||
            Options <- [[], [compressed], [{minor_version, 0}], [{minor_version, 2}]]]
        catch error:badarg -> " refused" end,
        io:put_chars([Reply, "\\n"]),
        Loop()
    end
  end,
  Loop(), halt().`;

// It usually takes about a second.
const OTP_MS_MAX = 60_000;

/** Lets OTP decode terms and encode them again. Returns four encodings for each, or `["refused"]`. */
async function encodingsOfOtp(
  terms: readonly Uint8Array[],
): Promise<string[][]> {
  const erl = new Deno.Command("erl", {
    args: ["-noshell", "-eval", echo],
    stdin: "piped",
    stdout: "piped",
  }).spawn();
  const deadline = setTimeout(() => erl.kill("SIGKILL"), OTP_MS_MAX);
  const answer = erl.output().finally(() => clearTimeout(deadline));
  const writer = erl.stdin.getWriter();
  const lines = terms.map((bytes) => `${bytes.toHex()}\n`).join("");
  await writer.write(new TextEncoder().encode(lines));
  await writer.close();
  const { stdout } = await answer;
  return new TextDecoder().decode(stdout).trimEnd().split("\n")
    .map((line) => line.trim().split(" "));
}

const terms: readonly Term[] = [
  ...await fc.sample(anyTerm, { seed: 8, numRuns: 300 }),
  "x".repeat(5000).split("").map(() => 7),
];

Deno.test({
  name:
    "OTP decodes all encoded terms, and its encodings decode to the same terms",
  ignore: needs("erl"),
  async fn() {
    const written = terms.map((term, i) =>
      encodeTerm(term, i % 3 === 0 ? { compressed: 6 } : {})
    );
    const answers = await encodingsOfOtp(written);
    assert.equal(answers.length, terms.length);
    for (const [i, encodings] of answers.entries()) {
      assert.equal(encodings.length, 4, written[i]!.toHex());
      for (const hex of encodings) {
        const decoded = decodeTerm(Uint8Array.fromHex(hex));
        assert(decoded.ok, hex);
        assert(equals(decoded.value, terms[i]!), hex);
      }
    }
  },
});

Deno.test({
  name: "OTP decodes every form of term in the same way",
  ignore: needs("erl"),
  async fn() {
    const forms = Object.entries(samples);
    const bytes = forms.map(([, text]) => bytesOf(`<83>${text}`));
    const answers = await encodingsOfOtp(bytes);
    for (const [i, [form]] of forms.entries()) {
      const original = decodeTerm(bytes[i]!);
      assert(original.ok, form);
      const [answer = ""] = answers[i]!;
      // OTP 25 and later refuse old closures.
      assert.equal(answer === "refused", form === "FUN", form);
      if (form === "FUN") continue;
      const returned = decodeTerm(Uint8Array.fromHex(answer));
      assert(returned.ok, form);
      // OTP encodes the atoms in closures differently.
      if (form !== "NEW_FUN") {
        assert(equals(original.value, returned.value), form);
      }
    }
  },
});
