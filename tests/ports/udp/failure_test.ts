import assert from "node:assert/strict";
import { networkFailure, sendFailure } from "../../../src/ports/udp/failure.ts";
import { udpNetwork } from "../../../src/ports/udp/network.ts";
import type { NetworkFailure } from "../../../src/ports/world.ts";
import { adviceFor } from "../../../src/protocol/advice.ts";

const MEANINGS: readonly (readonly [
  NetworkFailure["during"],
  string,
  NetworkFailure["code"],
])[] = [
  ["bind", "EADDRINUSE", "address_in_use"],
  ["bind", "EADDRNOTAVAIL", "address_unavailable"],
  ["bind", "ENOTFOUND", "address_unavailable"],
  ["bind", "EACCES", "permission_denied"],
  ["bind", "EINVAL", "unknown"],
  ["join", "EINVAL", "interface_gone"],
  ["join", "ENODEV", "interface_gone"],
  ["join", "EADDRNOTAVAIL", "interface_gone"],
  ["join", "ENOBUFS", "unknown"],
  ["send", "UNKNOWN", "no_route"],
  ["send", "ENETUNREACH", "no_route"],
  ["send", "EHOSTUNREACH", "no_route"],
  ["send", "EPERM", "permission_denied"],
  ["send", "EMSGSIZE", "too_large"],
  ["receive", "UNKNOWN", "unknown"],
];

Deno.test("each platform error has one meaning for each operation", () => {
  for (const [during, platformCode, code] of MEANINGS) {
    const error = Object.assign(new Error("the platform's message"), {
      code: platformCode,
    });
    const failure = networkFailure(during, "10.0.0.1:4000", error, {
      system: "linux",
    });
    assert.deepEqual(
      [failure.during, failure.code],
      [during, code],
      `${during} ${platformCode}`,
    );
    assert.match(
      failure.message,
      new RegExp(
        `^Cannot ${during} 10\\.0\\.0\\.1:4000: the platform's message`,
      ),
    );
  }
});

Deno.test("on Windows, a denied port is in use", () => {
  const failure = networkFailure(
    "bind",
    "port",
    { code: "EACCES" },
    { system: "win32" },
  );
  assert.equal(failure.code, "address_in_use");
});

Deno.test("only on macOS, an unreachable host suggests the Local Network permission", () => {
  const adviceOn = (system: string, code: string) =>
    networkFailure("send", "to a group", { code }, { system }).advice;
  assert.match(adviceOn("darwin", "EHOSTUNREACH")!, /Local Network/);
  assert.match(adviceOn("darwin", "UNKNOWN")!, /Local Network/);
  assert.equal(adviceOn("darwin", "ENETUNREACH"), undefined);
  assert.equal(adviceOn("linux", "EHOSTUNREACH"), undefined);
});

Deno.test("a missing permission is reported with the flag to check", () => {
  const failure = networkFailure(
    "bind",
    "10.0.0.1:4000",
    new Deno.errors.NotCapable("Requires net access"),
  );
  assert.equal(failure.code, "permission_denied");
  assert.match(failure.message, /--allow-net/);
});

Deno.test("a thrown value that isn't an error is unknown", () => {
  assert.equal(
    networkFailure("receive", "on 10.0.0.1:4000", { odd: true }).code,
    "unknown",
  );
});

Deno.test({
  name:
    "a failed send is blamed on --allow-net only if that lacks the destination",
  permissions: { net: ["127.0.0.1"] },
}, () => {
  const isBlamed = (address: string) =>
    /--allow-net/.test(
      `${sendFailure({ address, port: 9 }, { code: "UNKNOWN" }).advice}`,
    );
  assert.equal(isBlamed("127.0.0.1"), false);
  assert.equal(isBlamed("127.0.0.2"), "Deno" in globalThis);
});

Deno.test("only Deno can't set the TTL of IPv6 multicast", () => {
  assert.equal(
    udpNetwork.ipv6MulticastTtl,
    "Deno" in globalThis ? 1 : undefined,
  );
});

Deno.test("a send that a firewall refuses names the firewall, and no flag of Deno", () => {
  const code = "Deno" in globalThis ? "UNKNOWN" : "EPERM";
  const failure = networkFailure(
    "send",
    "to a group",
    { code },
    { system: "linux" },
  );
  for (
    const text of [failure.message, failure.advice ?? adviceFor(failure.code)]
  ) {
    assert.match(text, /firewall/);
    assert.doesNotMatch(text, /Deno|--allow-net/);
  }
});
