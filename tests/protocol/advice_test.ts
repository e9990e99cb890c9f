import assert from "node:assert/strict";
import {
  adviceFor,
  explanationOf,
  refusalText,
} from "../../src/protocol/advice.ts";

const reasons = [
  "address_in_use",
  "address_unavailable",
  "no_route",
  "interface_gone",
  "permission_denied",
  "address_unknown",
  "name_not_found",
  "dns_unavailable",
  "probe_lost",
];

for (const reason of reasons) {
  Deno.test(`${reason} has advice on one line`, () => {
    const advice = adviceFor(reason);
    assert.notEqual(advice, adviceFor("something else"));
    assert.doesNotMatch(advice, /\n/);
  });
}

Deno.test("unknown reasons have general advice", () => {
  for (const reason of ["unknown", "", "constructor", "__proto__"]) {
    assert.match(adviceFor(reason), /the node retries/);
  }
});

const settings = {
  port: { name: "http.port", value: 8_080 },
  address: { name: "http.address", value: "10.9.9.9" },
};

for (
  const [reason, text] of [
    ["address_in_use", "port 8080 is already in use. Choose another with"],
    ["address_unavailable", "this host doesn't have the address 10.9.9.9."],
    ["permission_denied", "access is denied. Check the firewall"],
    ["unknown", "EODD"],
  ] as const
) {
  Deno.test(`an error for a refused socket explains ${reason} in words`, () => {
    const refusal = { reason, message: "EODD" };
    const error = refusalText("Cannot serve HTTP", refusal, settings);
    assert.match(error, /^Cannot serve HTTP/);
    assert.ok(error.includes(text), error);
    assert.ok(!error.includes(reason), error);
  });
}

Deno.test("the advice for a missing route fits the address family", () => {
  assert.match(adviceFor("no_route"), /ip route add 224\.0\.0\.0\/4/);
  const advice = adviceFor("no_route", { family: "ipv6" });
  assert.match(advice, /ip -6 route add ff00::\/8/);
  assert.doesNotMatch(advice + adviceFor("address_unavailable"), /\d\.\d/);
});

Deno.test("advice never refers to a message, which its event may lack", () => {
  for (const reason of ["epmd_reset", "epmd_unknown", "finder_failed", "odd"]) {
    assert.doesNotMatch(adviceFor(reason), /the message/i);
  }
  assert.match(adviceFor("epmd_reset"), /^EPMD on that host has just stopped/);
  assert.match(adviceFor("out_of_turn"), /out_of_turn/);
});

Deno.test("a host with only loopback learns which value its setting needs", () => {
  for (const reason of ["no_route", "address_unknown"]) {
    assert.match(adviceFor(reason), /set multicast_if to 127\.0\.0\.1/);
  }
  assert.doesNotMatch(adviceFor("no_route", { family: "ipv6" }), /127\.0/);
  const forOverlay = adviceFor("no_route", { setting: "local_iface_address" });
  assert.doesNotMatch(forOverlay, /multicast_if/);
});

Deno.test("a TLS handshake without an answer names the MTU before it suggests plain text", () => {
  assert.match(
    explanationOf("tls_timed_out"),
    /large packets.* MTU .*ping -M do .*tls: false/,
  );
});
