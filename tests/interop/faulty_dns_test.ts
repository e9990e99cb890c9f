import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";

Deno.test({
  name:
    "a lookup asks for one family first, and a failing server is no missing name",
  ignore: needs("ip"),
}, async () => {
  await using host = await loneHost();
  await using stack = new AsyncDisposableStack();
  // `ip netns exec` shows these files instead of those in /etc.
  const folder = `/etc/netns/${host.name}`;
  await Deno.mkdir(folder, { recursive: true });
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  await Deno.writeTextFile(`${folder}/resolv.conf`, "nameserver 127.0.0.1\n");
  const program = "tests/interop/faulty_dns.ts";
  const output = await host.run([
    Deno.execPath(),
    "run",
    "--allow-net",
    program,
  ]);
  assert.deepEqual(output.trim().split("\n"), [
    "four: 10.1.0.7",
    "six: fd00::7",
    "failing: dns_unavailable",
    "missing: name_not_found",
    "refusing: dns_unavailable",
    // The number is the type of the query that fails: 1 is A, and 28 is AAAA.
    "failing-1 for 10.1.0.1: dns_unavailable",
    "failing-28 for 10.1.0.1: name_not_found",
    "failing-28 for fd00::1: dns_unavailable",
    "failing-1 for pod.test: dns_unavailable",
    "failing-28 for pod.test: dns_unavailable",
    "missing for pod.test: name_not_found",
    "service for own.test: [web@pod.test]",
    "alias for own.test: [web@pod.test]",
    "closed for own.test: []",
  ]);
});
