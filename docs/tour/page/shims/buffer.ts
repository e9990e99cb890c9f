/**
 * What a simulated node uses of `node:buffer`, for browsers.
 *
 * @module
 */
const piece = 8_192;

function latin1(bytes: Uint8Array): string {
  let text = "";
  for (let at = 0; at < bytes.length; at += piece) {
    text += String.fromCharCode(...bytes.subarray(at, at + piece));
  }
  return text;
}

export const Buffer = {
  prototype: {
    latin1Slice(this: Uint8Array, from: number, to: number): string {
      return latin1(this.subarray(from, to));
    },
  },
  from: (buffer: ArrayBuffer, at: number, length: number) => ({
    toString: () => latin1(new Uint8Array(buffer, at, length)),
  }),
};
