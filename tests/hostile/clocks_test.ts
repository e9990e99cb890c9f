/**
 * A node in a separate process whose date changes, or that is suspended.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { freePort } from "../support/free_port.ts";
import { needs } from "../support/needs.ts";
import { RunningProcess } from "../support/netns_process.ts";

const program = fileURLToPath(new URL("./clocks_node.ts", import.meta.url));

/** Path in Debian. The dynamic linker replaces `$LIB`. */
const libfaketime = "/usr/$LIB/faketime/libfaketime.so.1";

function start(env: Record<string, string> = {}): RunningProcess {
  const command = [
    Deno.execPath(),
    "run",
    "--allow-all",
    "--no-check",
    program,
  ];
  return new RunningProcess([...command, `${freePort()}`], {
    env,
    input: true,
  });
}

Deno.test({
  name: "clients can join a node after its host's date changed by an hour",
  ignore: needs("faketime"),
  async fn() {
    const offset = await Deno.makeTempFile();
    try {
      await Deno.writeTextFile(offset, "+0");
      await using node = start({
        LD_PRELOAD: libfaketime,
        FAKETIME_TIMESTAMP_FILE: offset,
        FAKETIME_NO_CACHE: "1",
        FAKETIME_DONT_FAKE_MONOTONIC: "1",
      });
      await node.waitFor((line) => line === "started");
      for (const hours of [1, -1]) {
        await Deno.writeTextFile(offset, `${hours < 0 ? "" : "+"}${hours}h`);
        await node.writeLine(`client${hours}`);
        const line = await node.waitFor((line) => line.includes("joined"));
        const aheadMs = Date.parse(line.split(" ")[2]!) - Date.now();
        assert.equal(Math.round(aheadMs / 3_600_000), hours, line);
      }
    } finally {
      await Deno.remove(offset);
    }
  },
});

Deno.test("a node that was suspended for 9 s keeps its clients, and others can join", async () => {
  await using node = start();
  await node.waitFor((line) => line === "started");
  await node.writeLine("first");
  await node.waitFor((line) => line.startsWith("first joined"));
  node.kill("SIGSTOP");
  // Clients normally report a lost node after 7 s.
  await new Promise((resolve) => setTimeout(resolve, 9_000));
  node.kill("SIGCONT");
  await node.writeLine("second");
  await node.waitFor((line) => line.startsWith("second joined"));
  assert.deepEqual(node.lines.filter((line) => line.endsWith("lost")), []);
});
