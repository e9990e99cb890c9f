import assert from "node:assert/strict";
import { ran } from "./client_world.ts";

const mistakes: [string, readonly string[], RegExp][] = [
  ["an invalid URL", ["--url", "10.0.0.1:port"], /^error: --url must be/],
  ["another scheme", ["--url", "ftp://10.0.0.1"], /^error: --url must be/],
  [
    "a password in a URL",
    ["--url", "http://root:horse@10.0.0.1"],
    /^error: --url must be .* without credentials$/,
  ],
  ["a user without a password", ["--user", "horse"], /^error: --user must be/],
  ["a token with a space", ["--token", "horse x"], /^error: --token must be/],
  [
    "a user and a token",
    ["--user", "a:horse", "--token", "horse"],
    /^error: --user and --token can't be used together/,
  ],
  [
    "a missing file",
    ["--user", "@/nowhere/user"],
    /^error: Cannot read the secret from \/nowhere\/user/,
  ],
];

for (const [what, args, message] of mistakes) {
  Deno.test(`${what} is a usage error that doesn't show the secret`, async () => {
    const { code, err } = await ran(
      ["overlays", ...args],
      () => Promise.reject(new Error("unexpected request")),
    );
    assert.equal(code, 2);
    assert.match(err, message);
    assert.doesNotMatch(err, /horse/);
  });
}

Deno.test("requests go to --url with the credentials from --user or --token", async () => {
  const seen: (string | null | boolean | undefined)[][] = [];
  const send = async (...args: readonly string[]) => {
    const { code } = await ran(["overlays", ...args], (request, options) => {
      const authorization = request.headers.get("authorization");
      seen.push([request.url, authorization, options?.insecure]);
      return Promise.resolve(new Response('{"overlays": []}'));
    });
    assert.equal(code, 0);
  };
  await send();
  await send("--user", "ü:a:b", "--url", "https://[::1]:9/", "--insecure");
  await send("--token", "abc", "--url", "http://proxy/node");
  const basic = new TextEncoder().encode("ü:a:b").toBase64();
  assert.deepEqual(seen, [
    ["http://127.0.0.1:8080/v1/overlays", null, false],
    ["https://[::1]:9/v1/overlays", `Basic ${basic}`, true],
    ["http://proxy/node/v1/overlays", "Bearer abc", false],
  ]);
});

Deno.test("by default, a command uses the first running node on this host and its token", async () => {
  const nodes = [
    { url: "http://127.0.0.1:8080", token: "killed" },
    { url: "https://127.0.0.1:8081", token: "first" },
    { url: "http://127.0.0.1:8082", token: "second" },
  ];
  const send = async (...args: readonly string[]) => {
    let seen: unknown;
    const { code, err } = await ran(
      ["overlays", ...args],
      (request, options) => {
        const { url, headers } = request;
        if (url.startsWith(nodes[0]!.url)) {
          return Promise.reject(new Error("connection refused"));
        }
        const authorization = headers.get("authorization");
        if (url.endsWith("/livez")) assert.equal(authorization, null);
        else seen = [new URL(url).origin, authorization, options?.insecure];
        return Promise.resolve(new Response('{"overlays": []}'));
      },
      undefined,
      nodes,
    );
    assert.equal(code, 0, err);
    return seen;
  };
  const [, first, second] = nodes;
  assert.deepEqual(await send(), [first!.url, "Bearer first", true]);
  assert.deepEqual(
    await send("--url", "http://localhost:8082/"),
    ["http://localhost:8082", "Bearer second", true],
  );
  // The addresses that a node prints. The inspector's token is for browsers, and is never sent.
  for (const url of [`${second!.url}/#token=horse`, "http://0.0.0.0:8082"]) {
    assert.deepEqual(await send("--url", url), [
      second!.url,
      "Bearer second",
      true,
    ]);
  }
  assert.deepEqual(await send("--url", "http://[::]:8082"), [
    "http://[::1]:8082",
    null,
    false,
  ]);
  // Credentials from options are sent only to a server with a valid certificate.
  assert.deepEqual(
    await send("--token", "mine"),
    [first!.url, "Bearer mine", false],
  );
  assert.deepEqual(
    await send("--url", second!.url.replace("127.0.0.1", "10.0.0.1")),
    ["http://10.0.0.1:8082", null, false],
  );
});
