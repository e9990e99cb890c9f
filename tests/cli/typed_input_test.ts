/**
 * Input as people type and save it.
 *
 * @module
 */
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { httpOf } from "../../src/cli/options/http.ts";
import { loggingOf } from "../../src/cli/options/log.ts";
import { collectList } from "../../src/cli/options/values.ts";
import { openStore } from "../../src/durable/store/open_store.ts";
import { ran } from "./client_world.ts";

/** Runs a command, in whose arguments FILE is a file with this text. */
async function run(args: readonly string[], text: string | Uint8Array = "") {
  const file = await Deno.makeTempFile();
  await writeFile(file, text);
  let request: Request | undefined;
  const { code, err } = await ran(
    args.map((arg) => arg.replace("FILE", file)),
    (sent) => {
      request = sent;
      return Promise.resolve(Response.json({ overlays: [] }));
    },
  ).finally(() => Deno.remove(file));
  const authorization = request?.headers.get("authorization");
  return {
    code,
    err: err.replaceAll(file, "FILE"),
    url: request?.url,
    authorization,
  };
}

Deno.test("a byte order mark and the last line break aren't part of a secret", async () => {
  const { err, authorization } = await run(
    ["overlays", "--user", "@FILE"],
    "\uFEFFa:horse\r\n",
  );
  assert.deepEqual([err, authorization], ["", `Basic ${btoa("a:horse")}`]);
});

Deno.test("other invisible characters stay in a secret, and a warning names them", async () => {
  const flaws = {
    "a:horse ": "ends with a space",
    "a:horse\t": "ends with a space or tab",
    "a:horse\r": "ends with a carriage return",
    "a:horse\r\n": "ends with a blank line",
    "\na:horse": "starts with a blank line",
    " a:horse": "starts with a space",
    "a:horse\n# ours": "has several lines",
  };
  for (const [secret, flaw] of Object.entries(flaws)) {
    const { err, authorization } = await run(
      ["overlays", "--user", "@FILE"],
      `${secret}\r\n`,
    );
    assert.equal(authorization, `Basic ${btoa(secret)}`);
    assert(err.startsWith(`warning: The secret in FILE ${flaw}`), err);
    assert.doesNotMatch(err, /horse/);
  }
});

Deno.test("an option isn't taken for a secret that an unset variable has left out", async () => {
  const commands = [
    ["overlays", "--user", "--url=localhost:8080"],
    ["certificates", "FILE", "--cookie", "--wait-for-network"],
  ];
  for (const args of commands) {
    const { code, err } = await run(args);
    assert.equal(code, 2);
    assert.match(err, /^error: The secret is missing.* an unset variable/);
  }
  const fromFile = await run(["overlays", "--user", "@FILE"], "--a=b:c");
  assert.equal(fromFile.authorization, `Basic ${btoa("--a=b:c")}`);
  const random = await run(["overlays", "--user", "--x9:Qz"]);
  assert.equal(random.authorization, `Basic ${btoa("--x9:Qz")}`);
});

Deno.test("white space around a token is removed", async () => {
  const { err, authorization } = await run(
    ["overlays", "--token", "@FILE"],
    "\uFEFF\n horse \r\n\r\n",
  );
  assert.deepEqual([err, authorization], ["", "Bearer horse"]);
});

Deno.test("white space around a store is removed, unless its file has that name", async () => {
  const folder = await Deno.makeTempDir();
  try {
    for (const [name, end] of [["a.db", " \r\n\r\n"], ["b.db ", "\n"]]) {
      await using _store = await openStore(`${folder}/${name}`);
      const { code, err } = await run(
        ["durable", "counts", "--store", "@FILE"],
        `${folder}/${name}${end}`,
      );
      assert.equal(code, 0, err);
    }
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("--url without a scheme uses HTTP only on this host", async () => {
  const origins = {
    "localhost:8080": "http://localhost:8080",
    "127.0.0.1:8095/": "http://127.0.0.1:8095",
    "[::1]:8095": "http://[::1]:8095",
    "8095": "http://127.0.0.1:8095",
    ":8095": "http://127.0.0.1:8095",
    "shop.example:8080": "https://shop.example:8080",
    "127.0.0.1.example:8080": "https://127.0.0.1.example:8080",
  };
  for (const [text, origin] of Object.entries(origins)) {
    const { url } = await run(["overlays", "--url", text]);
    assert.equal(new URL(url!).origin, origin);
  }
});

Deno.test("--http with only a port leaves the address as it is", async () => {
  for (const http of ["8095", ":8095", "http://[::1]:8095/"]) {
    const { settings } = await httpOf({ http }, { given: { address: "::1" } });
    assert.deepEqual([settings?.address, settings?.port], ["::1", 8095]);
  }
});

Deno.test("--log takes levels in any case, and warn", () => {
  const { level, levels } = loggingOf(["INFO", "actors/Shop=Warn"])!;
  assert.deepEqual([level, levels], ["info", { "actors/Shop": "warning" }]);
});

Deno.test("commas separate the values of a list, except in a selector", () => {
  assert.deepEqual(collectList("b@h, dns:c,", ["a@h"]), [
    "a@h",
    "b@h",
    "dns:c",
  ]);
  assert.deepEqual(collectList("a@h, kubernetes:app=web,tier=1"), [
    "a@h",
    "kubernetes:app=web,tier=1",
  ]);
  assert.throws(() => collectList(" , "), /empty/);
});

Deno.test("a variable as a secret in a settings file is refused, without being shown", async () => {
  const check = (cookie: string) =>
    run(
      ["check", "FILE"],
      `// \${COMMENT}\n{"distribution":{"cookie":"${cookie}"}}`,
    );
  for (
    const cookie of ["${HORSE}", "${HORSE:-x}", "$HORSE", "$(HORSE)", "%HORSE%"]
  ) {
    const { code, err } = await check(cookie);
    assert.equal(code, 1);
    assert.match(
      err,
      /^FILE:2:\d+ distribution\.cookie: this is a placeholder.*$/,
    );
    assert.doesNotMatch(err, /HORSE/);
  }
  assert.equal((await check("pa$$word-7Qx2mK9vLr4")).err, "");
});

Deno.test("neither a file's name nor a path is taken for a secret", async () => {
  for (const option of ["--cookie", "--secret", "--superuser"]) {
    const { code, err } = await run(["--http", "0", option, "FILE"], "a:horse");
    assert.equal(code, 2);
    assert.match(err, /the name of a file, .* write @FILE$/);
  }
  const { code, err } = await run(["--cookie", "/run/secrets/absent"]);
  assert.equal(code, 2);
  assert.match(err, /cookie: this looks like a path.* @FILE/);
});

Deno.test("certificates renews its own folder, and no other", async () => {
  const root = await Deno.makeTempDir();
  const write = (folder: string, age: string) =>
    run([
      "certificates",
      `${root}/${folder}`,
      "--cookie",
      `${age}-0123456789abcdef`,
    ]);
  const read = (path: string) => Deno.readTextFileSync(`${root}/${path}`);
  try {
    await write("fresh", "new");
    await write("tls", "old");
    Deno.writeTextFileSync(`${root}/tls/ssl_dist.conf`, "moved");
    assert.equal((await write("tls", "new")).code, 0);
    for (const name of ["ca.pem", "cert.pem", "key.pem"]) {
      assert.equal(read(`tls/${name}`), read(`fresh/${name}`));
    }
    assert.equal(read("tls/ssl_dist.conf"), "moved");
    assert.equal([...Deno.readDirSync(`${root}/tls`)].length, 4);
    Deno.writeTextFileSync(`${root}/tls/cert.pem`, read("tls/ca.pem"));
    for (const folder of ["tls", "."]) {
      assert.match((await write(folder, "next")).err, /it is not empty$/);
    }
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});
