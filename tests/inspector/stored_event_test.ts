import assert from "node:assert/strict";
import { registerClass, Secret } from "rookery";
import { withoutSecrets } from "../../src/inspector/node/stored_event.ts";
import { jsonOf } from "../../src/inspector/watch/json_value.ts";
import { encodeValue } from "../../src/wire/values/encode.ts";

class Pin extends Secret {}
registerClass("StoredPin", Pin, {
  encode: (pin) => pin.reveal(),
  decode: (text) => new Pin(text),
});

const shown = (text: string) => jsonOf(withoutSecrets(JSON.parse(text)));

Deno.test("a stored event hides secrets, bytes and unknown classes, and keeps the rest", () => {
  const pin = new Pin("4711");
  const event = { pin, key: new Uint8Array(4), at: new Date(5) };
  assert.deepEqual(shown(encodeValue(event)), {
    pin: "protected",
    key: { $: "Uint8Array(4 bytes)" },
    at: { $: "date", is: 5 },
  });
  const unknown = encodeValue(pin).replace("StoredPin", "OtherPin");
  assert.deepEqual(shown(unknown), { $: "OtherPin" });
});

Deno.test("a stored event hides a secret at any depth", () => {
  let value: unknown = new Pin("4711");
  for (let depth = 0; depth < 12; depth++, value = [value]) {
    assert.doesNotMatch(JSON.stringify(shown(encodeValue(value))), /4711/);
  }
});

Deno.test("the text of an encoded value ends before a secret or bytes, also inside another", () => {
  for (const key of [new Pin("4711"), new Uint8Array([227, 189, 117])]) {
    const text = encodeValue({ id: "e-1", key });
    assert.match(text, /4711/);
    for (const each of [text, JSON.stringify({ text })]) {
      assert.match(String(jsonOf(each)), /e-1[^4]*…$/);
    }
  }
  const plain = encodeValue({ unit: "bytes", at: new Date(5) });
  assert.equal(jsonOf(plain), plain);
});
