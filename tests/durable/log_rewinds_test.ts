import assert from "node:assert/strict";
import type { LogEntry } from "rookery/durable";
import { ENDLESS } from "../../src/durable/format/logs.ts";
import { LogReader, Readers } from "../../src/durable/logs/reader.ts";
import { LogAccess } from "../../src/durable/store/log_access.ts";
import {
  applyChanges,
  readPages,
  writeBatch,
} from "../../src/durable/store/log_rules.ts";
import { MemoryLogs } from "../../src/durable/store/memory/memory_logs.ts";
import { VirtualClock } from "../../src/sim/mod.ts";

/** A follower of a log whose store can be replaced. It gets `text` as the entries' values, with `|` for `isFirst`. */
function following(options: object = {}) {
  const clock = new VirtualClock(),
    readers = new Readers(),
    got: LogEntry[] = [];
  let tables = new MemoryLogs().of("m/1"), isDown = false;
  const access = new LogAccess({
    load: () => assert.fail(),
    listLogs: () => assert.fail(),
    writeLogs: () => assert.fail(),
    readLogs: (queries) =>
      isDown
        ? Promise.reject(new Error("down"))
        : Promise.resolve(readPages(() => tables, queries)),
  });
  const parts = {
    clock,
    readers,
    references: undefined as never,
    source: () => access,
  };
  const ended = (async () => {
    for await (
      const entry of new LogReader("m/1", "log", parts).follow(options)
    ) got.push(entry);
  })().catch(({ code }) => assert.equal(code, "stopped"));
  return {
    /** Gives the store a log with these entries, or these pipes. Returns what the follower then gets. */
    async store(
      content: Iterable<string> | { pipes: string[] },
      sign: "poll" | "noticed" | "failure" = "poll",
      keep = ENDLESS,
    ) {
      const write = (values: Iterable<string>) => ({
        name: "log",
        keep,
        bodies: [...values].map((value) => JSON.stringify(value)),
      });
      tables = new MemoryLogs().of("m/1");
      if ("pipes" in Object(content)) {
        Object(content).pipes.forEach((text: string, generation: number) =>
          writeBatch(tables, {
            ...write(text),
            id: "m/1",
            lease: "a",
            generation,
            offset: 0,
            continues: false,
          })
        );
      } else if (content) {
        applyChanges(tables, { writes: [write(content as string)] });
      }
      isDown = sign === "failure";
      if (sign === "noticed") access.wentBack();
      else access.changed("m/1");
      await clock.advanceAsync(100);
      isDown = false;
      await clock.advanceAsync(2_000);
      return got.splice(0).map(({ n, value, isFirst }) =>
        `${isFirst ? "|" : ""}${n}${String(value)[0]}`
      ).join(" ");
    },
    async [Symbol.asyncDispose]() {
      readers.close();
      await ended;
    },
  };
}

for (const sign of ["noticed", "failure"] as const) {
  Deno.test(`a follower goes on before the first entry that differs (${sign})`, async () => {
    await using log = following();
    assert.equal(await log.store("abcd"), "1a 2b 3c 4d");
    assert.equal(await log.store("abcde", sign), "5e");
    assert.equal(await log.store("abxdefg", sign), "3x 4d 5e 6f 7g");
    assert.equal(await log.store("abxdefg", sign), "");
    assert.equal(await log.store("abxdefy", sign), "7y");
    assert.equal(await log.store("z", sign), "1z");
  });
}

Deno.test("a follower notices by itself that its log has become shorter, or is gone", async () => {
  await using log = following();
  await log.store("abcd");
  assert.equal(await log.store("ab"), "");
  assert.equal(await log.store("abx"), "3x");
  assert.equal(await log.store(""), "");
  assert.equal(await log.store("vwxyz"), "1v 2w 3x 4y 5z");
});

Deno.test("a follower that has lost all that it remembers starts again with its range", async () => {
  await using newest = following({ last: 2 });
  await using later = following({ after: 3 });
  assert.equal(await newest.store("abcde"), "4d 5e");
  assert.equal(await newest.store("abvwxyz", "noticed"), "6y 7z");
  assert.equal(await later.store("abcde"), "4d 5e");
  assert.equal(await later.store("ab"), "");
  assert.equal(await later.store("abx"), "3x");
});

Deno.test("a follower remembers a bounded number of entries and characters", async () => {
  for (const [count, length] of [[1_100, 1], [5, 3_000_000]] as const) {
    await using log = following();
    const values = (kept: number) =>
      Array.from(
        { length: count },
        (_, at) => (at < kept ? "a" : "x").repeat(length),
      );
    await log.store(values(count));
    assert.equal(await log.store(values(count - 1), "noticed"), `${count}x`);
    assert.match(await log.store(values(2), "noticed"), /^1a 2a 3x /);
  }
});

Deno.test("a follower of a piped log starts again with isFirst", async () => {
  await using log = following();
  assert.equal(await log.store({ pipes: ["ab", "cde"] }), "|3c 4d 5e");
  assert.equal(await log.store({ pipes: ["ab", "cd"] }), "|3c 4d");
  assert.equal(await log.store({ pipes: ["ab", "cd", ""] }), "");
  assert.equal(await log.store({ pipes: ["uvwxyz"] }), "|1u 2v 3w 4x 5y 6z");
});

Deno.test("entries that were trimmed, and a number that the log has yet to reach, are no sign of a loss", async () => {
  await using log = following();
  await using ahead = following({ after: 4 });
  await log.store("abc", "poll", 3);
  assert.equal(await log.store("abcde", "failure", 3), "4d 5e");
  assert.equal(await log.store("abcdefghi", "failure", 2), "8h 9i");
  assert.equal(await log.store("abcdefgh", "poll", 2), "");
  assert.equal(await ahead.store("", "failure"), "");
  assert.equal(await ahead.store("ab"), "");
  assert.equal(await ahead.store("abc", "failure"), "");
  assert.equal(await ahead.store("abcde", "noticed"), "5e");
});
