import assert from "node:assert/strict";
import {
  OwnPages,
  PagesCopy,
} from "../../../../src/protocol/overlay/streams/pages.ts";

Deno.test("only a change raises the revision", () => {
  const pages = new OwnPages();
  pages.add("t", 1);
  pages.add("t", 1);
  pages.remove("u", 1);
  assert.deepEqual([pages.revision, pages.since(1)], [1, []]);
});

Deno.test("a page is used for another subscriber only once it is empty", () => {
  const pages = new OwnPages();
  for (const type of "tu") pages.add(type, 1);
  pages.remove("t", 1);
  pages.add("v", 2);
  pages.remove("u", 1);
  pages.add("w", 3);
  assert.deepEqual(
    pages.since(0).map(({ number, types }) => `${number} ${types}`),
    ["1 v", "0 w"],
  );
});

Deno.test("repetitions have only the latest pages that fit into a packet", () => {
  const pages = new OwnPages();
  for (let n = 0; n < 9; n++) pages.add("t".repeat(300), n);
  assert.deepEqual(pages.latest().map(({ subscriber }) => subscriber), [7, 8]);
});

Deno.test("a repeated page changes nothing", () => {
  const [pages, copy] = [new OwnPages(), new PagesCopy()];
  pages.add("t", 1);
  const changes = [1, 2].map(() => {
    copy.store(pages.latest()[0]!, Infinity);
    return copy.takeChanges().size;
  });
  assert.deepEqual(changes, [1, 0]);
});

Deno.test("an older version doesn't replace a page that has overtaken it", () => {
  const [pages, copy] = [new OwnPages(), new PagesCopy()];
  pages.add("t", 1);
  pages.add("u", 2);
  const [first, older] = pages.since(0);
  pages.add("v", 2);
  for (const page of [...pages.since(2), older!, first!]) {
    copy.store(page, Infinity);
  }
  assert.deepEqual(
    [copy.revision, copy.takeChanges().get(2)!.after],
    [3, new Set("uv")],
  );
});

Deno.test("a copy advances only up to its first missing page", () => {
  const [pages, copy] = [new OwnPages(), new PagesCopy()];
  for (const subscriber of [1, 2, 3]) pages.add("t", subscriber);
  const revisions = [2, 0, 1].map((index) => {
    copy.store(pages.since(0)[index]!, Infinity);
    return copy.revision;
  });
  assert.deepEqual(revisions, [0, 1, 3]);
});
