import assert from "node:assert/strict";
import * as fc from "fast-check";
import { shellVariable, shellWord } from "../../src/cli/shell_word.ts";

// tests/platforms/wine.ts pastes such words into Wine's cmd.exe.
Deno.test("hints on Windows have the quotes of cmd.exe", () => {
  const words = {
    "": '""',
    "C:\\Users\\ADA~1\\key.txt": "C:\\Users\\ADA~1\\key.txt",
    "C:\\My Files\\": '"C:\\My Files\\\\"',
    '{"add": 1}': '"{""add"": 1}"',
    "%PATH% & it's": '^%PATH^%" & it\'s"',
    "a\x1bb": "a\\u001bb",
  };
  for (const [text, word] of Object.entries(words)) {
    assert.equal(shellWord(text, "win32"), word);
  }
  assert.equal(shellVariable("PORT", 7, "win32"), 'set "PORT=7" && ');
  assert.equal(shellVariable("PORT", 7, "darwin"), "PORT=7 ");
});

Deno.test("cmd.exe finds no operator, separator or variable in a word", async () => {
  const unit = fc.constantFrom(...'a \\"%^&|<>()\n');
  await fc.assert(fc.property(fc.string({ unit }), (text) => {
    assert.match(shellWord(text, "win32"), /^("[^"%\n]*"|\^%|[\w\\])+$/);
  }));
});
