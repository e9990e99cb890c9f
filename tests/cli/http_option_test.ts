import assert from "node:assert/strict";
import { httpOf as anyHttpOf } from "../../src/cli/options/http.ts";
import { resolveSettings } from "../../src/protocol/settings/node.ts";

/** As on a terminal, wherever the test's own output goes. */
const httpOf: typeof anyHttpOf = (options, more) =>
  anyHttpOf(options, { isTerminal: true, ...more });

const users = { restUser: "rest:one", superuser: "root:two" };

Deno.test("missing credentials are generated and printed", async () => {
  const one = await httpOf({});
  const other = await httpOf({});
  assert.equal(one.notices.length, 3);
  const { rest_user, superuser, read_token } = one.settings!;
  assert.deepEqual(one.notices, [
    `generated for this run: rest_user: rest_user:${rest_user?.password}`,
    `generated for this run: superuser: superuser:${superuser?.password}`,
    `generated for this run: read_token: ${read_token}`,
  ]);
  assert((rest_user!.password as string).length >= 32);
  const passwords = [rest_user, superuser, other.settings!.rest_user]
    .map((user) => user!.password);
  assert.equal(new Set(passwords).size, 3);
  resolveSettings({ http: one.settings });
});

Deno.test("only a terminal gets generated credentials, on any address", async () => {
  const isTerminal = false;
  for (const options of [{}, { http: "0.0.0.0:8080" }]) {
    const logged = await httpOf(options, { isTerminal });
    const { superuser, rest_user, read_token, inspector_token } = logged
      .settings!;
    assert.deepEqual(
      [superuser, rest_user, read_token, inspector_token],
      [null, null, null, undefined],
    );
    assert.equal(logged.inspectorToken, undefined);
    assert.match(logged.notices.join("\n"), /^no login: pass --superuser .*$/);
    const root = { ...options, superuser: "root:two" };
    const named = await httpOf(root, { isTerminal });
    assert.deepEqual(named.notices, []);
    assert.equal(named.settings!.superuser?.password, "two");
    assert.equal((await httpOf(options)).notices.length, 3);
  }
});

Deno.test("the inspector's URL has a token if the superuser was generated, and no other line has it", async () => {
  const { settings, notices, inspectorToken } = await httpOf({});
  assert.equal(settings!.inspector_token, inspectorToken);
  assert(inspectorToken!.length >= 32);
  assert(!notices.join().includes(inspectorToken!));
  const given = [
    await httpOf(users),
    await httpOf({}, { quiet: true }),
    await httpOf({}, { given: { superuser: null } }),
    await httpOf({}, { given: { inspector_token: "x".repeat(32) } }),
  ];
  for (const { inspectorToken } of given) {
    assert.equal(inspectorToken, undefined);
  }
});

Deno.test("given credentials are used and not printed", async () => {
  const { settings, notices } = await httpOf(users, {
    given: { read_token: null },
  });
  assert.deepEqual(notices, []);
  assert.deepEqual(settings, {
    rest_user: { username: "rest", password: "one" },
    superuser: { username: "root", password: "two" },
    read_token: null,
  });
});

Deno.test("a password may contain colons", async () => {
  const { settings } = await httpOf({ ...users, restUser: "a:b:c" });
  assert.deepEqual(settings!.rest_user, { username: "a", password: "b:c" });
});

Deno.test("null in the settings turns a user off", async () => {
  const { settings, notices } = await httpOf(
    {},
    { given: { rest_user: null, superuser: null, read_token: null } },
  );
  assert.deepEqual(notices, []);
  assert.equal(settings!.rest_user, null);
});

Deno.test("with --quiet, no credentials are generated", async () => {
  const { settings, notices } = await httpOf({}, { quiet: true });
  assert.deepEqual(notices, []);
  assert.equal(settings!.superuser, null);
  assert.equal(settings!.read_token, null);
});

Deno.test("--http takes an address and a port, with IPv6 in brackets", async () => {
  const places: [string, string, number][] = [
    ["127.0.0.1:8080", "127.0.0.1", 8_080],
    ["[::1]:9", "::1", 9],
    ["localhost:80", "127.0.0.1", 80],
  ];
  for (const [http, address, port] of places) {
    const { settings } = await httpOf({ ...users, http });
    assert.equal(settings!.address, address);
    assert.equal(settings!.port, port);
  }
});

Deno.test("host names from the options and the file are combined", async () => {
  const given = { hosts: ["web"] };
  const both = await httpOf({ ...users, httpHost: ["API", "x"] }, { given });
  const { hosts } = resolveSettings({ http: both.settings }).http!;
  assert.deepEqual(hosts, ["web", "api", "x"]);
  const { settings } = await httpOf(users);
  assert.equal(settings!.hosts, undefined);
  assert.throws(() => resolveSettings({ http: { hosts: ["a:80"] } }), {
    message: /^http\.hosts\.0: .*allowed: a host name/,
  });
});

Deno.test("trusted proxies from the options and the file are combined", async () => {
  const given = { trusted_proxies: ["10.0.0.0/8"] };
  const { settings } = await httpOf(
    { ...users, trustedProxy: ["::1"] },
    { given },
  );
  const { trusted_proxies } = resolveSettings({ http: settings! }).http!;
  assert.deepEqual(trusted_proxies, ["10.0.0.0/8", "::1"]);
  const wrong = [
    ...["10.0.0.0/33", "10.0.0.0/", "10.0.0.0/8/8", "10.0.0/8", "::/129"],
    ...["proxy", "", "/8", "::ffff:10.0.0.0/104", "10.0.0.0/-1"],
  ];
  for (const block of wrong) {
    const http = { trusted_proxies: [block] };
    assert.throws(() => resolveSettings({ http }), {
      message: /^http\.trusted_proxies\.0: .*allowed: an address or a block/,
    });
  }
});

Deno.test("generated credentials stay the same when the file is reloaded, unless it sets them", async () => {
  const first = await httpOf({});
  const { own } = first;
  const again = await httpOf({}, { own });
  assert.deepEqual(again.settings, first.settings);
  assert.deepEqual(again.notices, []);
  const given = { superuser: null, read_token: "x".repeat(32) };
  const changed = await httpOf({}, { own, given });
  assert.equal(changed.settings!.superuser, null);
  assert.equal(changed.settings!.read_token, given.read_token);
  assert.equal(changed.inspectorToken, undefined);
  assert.deepEqual(changed.settings!.rest_user, first.settings!.rest_user);
  // The generated ones return when the file no longer sets them.
  const back = await httpOf({}, { own: changed.own });
  assert.deepEqual(back.settings, first.settings);
  assert.deepEqual(back.notices, []);
});

Deno.test("an address that others can reach needs TLS or --insecure-http", async () => {
  const { settings } = await httpOf({ ...users, http: "0.0.0.0:8080" });
  assert.throws(() => resolveSettings({ http: settings }), {
    message: /^http\.tls: given false; allowed: true or/,
  });
  for (const more of [{ tls: true }, { insecureHttp: true }]) {
    const { settings } = await httpOf({
      ...users,
      ...more,
      http: "0.0.0.0:8080",
    });
    resolveSettings({ http: settings });
  }
});

const mistakes: [string, Parameters<typeof httpOf>[0], RegExp][] = [
  ["an address alone", { http: "127.0.0.1" }, /^--http must be/],
  ["IPv6 without brackets", { http: "::1:8080" }, /^--http must be/],
  ["a user without a password", { restUser: "rest" }, /^--rest-user must be/],
  ["a password without a user", { superuser: ":x" }, /^--superuser must be/],
  ["a certificate without its key", { tlsCert: "x" }, /must be used together/],
  [
    "a missing certificate",
    { tlsCert: "/nowhere/c", tlsKey: "/nowhere/k" },
    /^Cannot read a certificate from \/nowhere\/c/,
  ],
  [
    "--tls with --no-http",
    { http: false, tls: true },
    /^--tls can't be used with --no-http/,
  ],
];

for (const [what, options, message] of mistakes) {
  Deno.test(`${what} is a usage error`, async () => {
    await assert.rejects(httpOf(options), { message });
  });
}
