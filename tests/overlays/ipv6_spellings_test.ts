import assert from "node:assert/strict";
import { warningsOf } from "../../src/overlays/events.ts";
import { resolveOverlaySettings } from "../../src/protocol/overlay/settings.ts";

const resolved = (settings: object) =>
  resolveOverlaySettings("o", { port: 1, symmetric_key: "k", ...settings }, "");

const interfaceFor = (local_iface_address: string, ip = "ff02::fb") =>
  resolved({ multicast: { ip, local_iface_address } }).multicast!
    .local_iface_address;

const warned = (settings: object): string[] =>
  warningsOf(resolved(settings), {}).map(({ setting, message }) =>
    `${setting}: ${message}`
  );

Deno.test("the IPv6 address of an interface may have brackets or a prefix length", () => {
  for (const given of ["[fd00::1]", "fd00::1/64", "[fd00::1]/64"]) {
    assert.equal(interfaceFor(given), "fd00::1");
  }
  for (const given of ["[fe80::1%e0]", "fe80::1%e0/64", "fe80::1/64%e0"]) {
    assert.equal(interfaceFor(given), "fe80::1%e0");
  }
  assert.equal(interfaceFor("Ethernet [2]"), "Ethernet [2]");
  assert.throws(() => interfaceFor("[::]"), /a group of this scope requires/);
});

Deno.test("an interface's number gets a warning, since only Windows takes it", () => {
  const advice = /^multicast\.local_iface_address: Only Windows .* its name/;
  const warningFor = (local_iface_address: string, ip = "ff02::fb") =>
    warned({ multicast: { ip, local_iface_address } }).join();
  for (const given of ["fe80::1%7", "[fe80::1%7]", "7"]) {
    assert.match(warningFor(given), advice);
  }
  assert.match(warningFor("::", "ff0e::1%7"), advice);
  assert.equal(warningFor("fe80::1%e0"), "");
});

Deno.test("a link-local ip without its interface gets a warning", () => {
  assert.match(warned({ ip: "fe80::1" }).join(), /^ip: .*fe80::1%eth0/);
  for (const ip of ["fe80::1%e0", "fe80::1%7", "fd00::1", "fe8::1"]) {
    assert.deepEqual(warned({ ip }), []);
  }
});

Deno.test("a seed of the other family gets a warning", () => {
  const racks = { default: ["10.0.0.2", "fd00::2"], other: ["fd00::3"] };
  assert.match(
    warned({ ip: "10.0.0.1", racks }).join(),
    /^racks\.default: .*fd00::2.*IPv4 address/,
  );
  assert.match(
    warned({ ip: "fd00::1", racks }).join(),
    /^racks\.default: .*10\.0\.0\.2.*IPv6 address/,
  );
  assert.deepEqual(warned({ ip: "fd00::1", racks, rack_name: "other" }), []);
});
