import assert from "node:assert/strict";
import * as fc from "fast-check";
import { forwarded } from "../../src/http/access/forwarded.ts";
import { basic, RestWorld, users } from "./rest_world.ts";

const proxies = ["10.0.0.0/8", "2001:db8:1::/48"];

/** The client's address and the scheme of a request that `peer` forwarded with these headers. */
function seen(headers: Record<string, string>, peer = "10.0.0.1") {
  const { request, peer: { address } } = forwarded(
    new Request("http://ops.example/", { headers }),
    { address: peer, port: 1 },
    proxies,
  );
  return `${address} ${new URL(request.url).protocol}`;
}

Deno.test("the client is the last address that doesn't belong to a trusted proxy", () => {
  const chains: [string, string][] = [
    ["192.0.2.1", "192.0.2.1"],
    ["6.6.6.6, 192.0.2.1", "192.0.2.1"],
    ["6.6.6.6,192.0.2.1 , 10.0.0.2,10.9.9.9", "192.0.2.1"],
    ["192.0.2.1:4711", "192.0.2.1"],
    ["2001:db8::1", "2001:db8::1"],
    ["[2001:db8::1]:4711, 2001:db8:1::5", "2001:db8::1"],
    ["10.0.0.3, 10.0.0.2", "10.0.0.3"],
    ["192.0.2.1, unknown, 10.0.0.2", "10.0.0.2"],
    ["", "10.0.0.1"],
  ];
  for (const [chain, client] of chains) {
    assert.equal(seen({ "x-forwarded-for": chain }), `${client} http:`, chain);
    const standard = chain.split(",").map((each) => `For="${each.trim()}"`);
    const header = { forwarded: standard.join(", ") };
    assert.equal(seen(header), `${client} http:`, header.forwarded);
  }
  const ended = { forwarded: "for=6.6.6.6, for=192.0.2.1;" };
  assert.equal(seen(ended), "192.0.2.1 http:");
  const mapped = seen({ "x-forwarded-for": "192.0.2.1" }, "::ffff:10.0.0.1");
  assert.equal(mapped, "192.0.2.1 http:");
});

Deno.test("the scheme is the one that the client used", () => {
  const chain = "192.0.2.1, 10.0.0.2";
  const sent: [Record<string, string>, string][] = [
    [{ "x-forwarded-proto": "https" }, "10.0.0.1 https:"],
    [{ "x-forwarded-proto": "ftp" }, "10.0.0.1 http:"],
    [
      { "x-forwarded-for": chain, "x-forwarded-proto": "https" },
      "192.0.2.1 https:",
    ],
    [
      { "x-forwarded-for": chain, "x-forwarded-proto": "http, https, http" },
      "192.0.2.1 https:",
    ],
    [
      { forwarded: "for=192.0.2.1;proto=HTTPS;by=10.0.0.2,for=10.0.0.2" },
      "192.0.2.1 https:",
    ],
    // The proxy wrote one of them and passed on the other.
    [
      {
        "x-forwarded-for": "192.0.2.1",
        "x-forwarded-proto": "http",
        "forwarded": "for=192.0.2.1;proto=https",
      },
      "10.0.0.1 http:",
    ],
  ];
  for (const [headers, expected] of sent) {
    assert.equal(seen(headers), expected, JSON.stringify(headers));
  }
});

Deno.test("headers of an untrusted peer are ignored", () => {
  const headers = {
    "forwarded": "for=10.0.0.1;proto=https",
    "x-forwarded-for": "10.0.0.1",
    "x-forwarded-proto": "https",
  };
  for (const peer of ["192.0.2.1", "2001:db8:2::1", "::1"]) {
    assert.equal(seen(headers, peer), `${peer} http:`);
  }
});

Deno.test("no client can impersonate another, whatever it sends to the proxy", async () => {
  const real = "192.0.2.1";
  const piece = fc.constantFrom(
    ...["for=", "6.6.6.6", '"', ";", ",", " ", "proto=https", "\\", "x="],
  );
  const text = fc.array(piece, { maxLength: 12 }).map((all) => all.join(""));
  await fc.assert(
    fc.property(text, text, fc.boolean(), (own, other, isStandard) => {
      const [header, unused, entry] = isStandard
        ? ["forwarded", "x-forwarded-for", `for=${real};host="ops.example"`]
        : ["x-forwarded-for", "forwarded", real];
      const headers = { [header]: `${own}, ${entry}` };
      const [client] = seen(headers).split(" ");
      assert([real, "10.0.0.1"].includes(client!), client);
      const [both] = seen({ ...headers, [unused]: other }).split(" ");
      assert([real, "10.0.0.1"].includes(both!), both);
    }),
    { numRuns: 2_000 },
  );
});

Deno.test("failed logins behind a trusted proxy are counted for each client", async () => {
  await using world = await RestWorld.start({
    ...users,
    trusted_proxies: ["10.0.0.1"],
  });
  const delayOf = async (client: string, from = "10.0.0.1") => {
    const beganAtMs = world.sim.clock.nowMs();
    const headers = { "x-forwarded-for": client };
    const sent = { as: basic("root", "wrong"), headers, from };
    await world.ask("GET", "/tokens", sent);
    return world.sim.clock.nowMs() - beganAtMs;
  };
  for (let i = 0; i < 5; i++) await delayOf("192.0.2.1");
  assert.equal(await delayOf("192.0.2.1"), 1_000);
  assert.equal(await delayOf("192.0.2.2"), 0);
  assert.equal(await delayOf("192.0.2.1", "10.0.0.2"), 0);
  const refusal = world.events.find(({ type }) => type === "logins_refused");
  assert(
    refusal?.type === "logins_refused" && refusal.address === "192.0.2.1",
  );
});

Deno.test("behind a trusted proxy that terminates TLS, the inspector's cookie is secure and hosts need no setting", async () => {
  await using world = await RestWorld.start({
    ...users,
    trusted_proxies: ["10.0.0.1"],
  });
  const login = (from: string) =>
    world.done(world.send("POST", "/inspector/login", {
      json: { token: users.read_token },
      base: "http://ops.example",
      headers: {
        "origin": "https://ops.example",
        "sec-fetch-site": "same-origin",
        "x-forwarded-proto": "https",
      },
      from,
    }));
  const { status, headers } = await login("10.0.0.1");
  assert.equal(status, 204);
  assert.match(headers.get("set-cookie")!, /^__Host-rookery-443=.*; Secure$/);
  assert.equal((await login("10.0.0.2")).status, 421);
});
