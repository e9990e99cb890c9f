/**
 * A stand-in for Safari 16.4 on plain HTTP.
 *
 * @module
 */

/** What later versions added, and `randomUUID`, which only secure contexts have. Playwright itself needs `checkVisibility`. */
const lacking = {
  "AbortSignal": "any",
  "ArrayBuffer.prototype": "transfer transferToFixedLength",
  "Blob.prototype": "bytes",
  "Crypto.prototype": "randomUUID",
  "Error": "isError",
  "HTMLElement.prototype": "showPopover hidePopover togglePopover",
  "Iterator.prototype":
    "drop every filter find flatMap forEach map reduce some take toArray",
  "Map": "groupBy",
  "Map.prototype": "getOrInsert getOrInsertComputed",
  "Math": "sumPrecise",
  "Object": "groupBy",
  "Promise": "try withResolvers",
  "ReadableStream": "from",
  "RegExp": "escape",
  "Response": "json",
  "Response.prototype": "bytes",
  "Set.prototype":
    "difference intersection isDisjointFrom isSubsetOf isSupersetOf symmetricDifference union",
  "Uint8Array": "fromBase64 fromHex",
  "Uint8Array.prototype": "toBase64 toHex",
  "URL": "canParse parse",
  "URLSearchParams.prototype": "size",
  "globalThis":
    "AsyncDisposableStack DisposableStack Iterator requestIdleCallback Temporal URLPattern",
};

/** A script for `addInitScript` that deletes them. */
export const oldBrowser: string = `if (globalThis.Iterator) {
  delete ReadableStream.prototype[Symbol.asyncIterator];
  ${
    Object.entries(lacking).flatMap(([owner, names]) =>
      names.split(" ").map((name) => `delete ${owner}.${name};`)
    ).join("")
  }
}`;
