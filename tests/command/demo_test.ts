/**
 * Runs `rookery demo` with only `--allow-net`, in a network namespace that has only loopback.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { ActorRow } from "../../src/inspector/watch/frame.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { type Host, loneHost, type RunningProcess } from "../support/netns.ts";
import {
  bundledProgram,
  NodeProcess,
  patienceMs,
  program,
} from "../support/node_process.ts";
import { exitCodeOf } from "../support/pty.ts";
import { takingTurns } from "../support/soak.ts";

const ignore = needs("ip", "curl");

/** The gate runs the demo in one of these surroundings. */
const inTurn = takingTurns("demo", 4);

Deno.test({
  name: "a demo",
  ignore,
}, async (t) => {
  await using host = await loneHost();
  const demo = await started(host);

  await t.step(
    "the demo runs three connected nodes with an overlay and actors",
    async () => {
      assert.match(demo.text, /^ {2}http:\/\/127\.0\.0\.1:8080\/#token=\w+$/m);
      assert.match(demo.text, /^ {2}iex --name me@127\.0\.0\.1 --cookie \w+$/m);

      await seesTheOthers(host, demo);
      let actors = await actorsOf(host, demo);
      const up = actors.filter(({ path, state }) =>
        path.startsWith("distribution/connections/pool/") &&
        state === "up.ready" &&
        !isGuest(path)
      );
      assert.equal(up.length, 2);
      assert.match(demo.text, /^These nodes find each other with Gossip/);
      const stateOf = (path: string) =>
        actors.find((actor) => actor.path === `topologies/gossip/${path}`)
          ?.state;
      await eventually(async () => {
        actors = await actorsOf(host, demo);
        assert.equal(stateOf("beacon"), "announcing");
      });
      assert.equal(stateOf("peers/pool/west@127.0.0.1"), "alive");
      for (const name of ["counter", "lights", "oven", "station"]) {
        assert(actors.some(({ path }) => path === `actors/${name}`), name);
      }
    },
  );

  await t.step(
    "a multicast socket that is crashed in the inspector is restarted",
    async () => {
      const [, token] = /#token=(\w+)/.exec(demo.text)!;
      const origin = "http://127.0.0.1:8080";
      const curl = ["curl", "-sS", "--fail-with-body"];
      const login = await host.run([
        ...curl,
        "-i",
        `${origin}/?token=${token}`,
      ]);
      const [, cookie] = /^set-cookie: ([^;]+)/m.exec(login)!;
      const loggedIn = [...curl, "-b", cookie!, "-H", `Origin: ${origin}`];
      const stream = host.spawn([
        ...loggedIn,
        "-N",
        `${origin}/inspector/stream`,
      ]);
      const frame = await stream.waitFor(/^data: .*"all":/);
      const rows: ActorRow[] = JSON.parse(frame.slice("data: ".length)).all;
      const idOf = (path: string) =>
        path.split("/").reduce(
          (id, name) =>
            rows.find((row) => row.parent === id && row.name === name)!.id,
          rows.find(({ parent }) => parent === undefined)!.id,
        );
      await demo.process.waitFor(/ ring \d+: /);
      const latest = demo.process.lines.join().match(/ring \d+:/g)!.at(-1);
      const restarted = {
        "topologies/gossip/socket": "topologies/gossip/socket",
        "overlays/town/multicast/socket": "overlays/town/multicast",
      };
      for (const [path, child] of Object.entries(restarted)) {
        await host.run([
          ...loggedIn,
          ...["--json", JSON.stringify({ action: "crash", id: idOf(path) })],
          `${origin}/inspector/actions`,
        ]);
        await demo.process.waitFor(
          new RegExp(` ${child} restarted .* on north@`),
        );
      }
      await demo.process.waitFor(
        new RegExp(` (?!${latest})ring \\d+: .* back$`),
      );
    },
  );

  await t.step("Ctrl+C ends it", async () => {
    demo.process.kill("SIGINT");
    assert.equal(await exitCodeOf(demo.process, patienceMs), 0);
  });
});

Deno.test({
  name: "the commands in the hints work",
  ignore,
}, async () => {
  await using host = await loneHost();
  const demo = await started(host, program);
  const hints = hintsOf(demo);
  assert.equal(hints.length, 6);
  const [, , members, reading, call, recent] = hints;
  assert.match(await host.run([...program, ...members!]), /^north +reachable/m);
  const one = [...program, ...reading!, "--count", "1"];
  assert.match(
    await host.run(one),
    /reading .*"from":"(north|south|west)@127\.0\.0\.1"/,
  );
  assert.match(await host.run([...program, ...call!]), /^\{ok,\d+\}$/m);
  await eventually(async () =>
    assert.match(
      await host.run([...program, ...recent!]),
      /west@.* courier +deliver +ignored in ready \(false: isOnRoute\).*"rookham".*\n.*south@.* depot +overdue +waiting → lost/,
    )
  );
});

Deno.test(
  inTurn({
    name: "two demos and a node without options don't disturb each other",
    ignore,
  }),
  async () => {
    await using host = await loneHost();
    const bare = NodeProcess.start(host, ["--no-http"]);
    await bare.waitFor("node_started");
    await started(host);
    const second = await started(host);
    assert.match(second.text, /^ {2}http:\/\/127\.0\.0\.1:8081\/#token=/m);
    assert.match(second.text, /^ {2}ERL_EPMD_PORT=4370 iex /m);
    await seesTheOthers(host, second);
    const metrics = await host.run([
      ...["curl", "-sS", "--fail", "http://127.0.0.1:8081/metrics"],
      ...["-H", `Authorization: Bearer ${second.reader[1]}`],
    ]);
    assert.doesNotMatch(metrics, /^rookery_datagrams_refused.*topologies/m);
    const types = bare.events.map(({ event }) => event);
    assert.deepEqual(types, ["socket_bound", "node_started"]);
  },
);

Deno.test(
  inTurn({
    name:
      "an Erlang node calls the demo's counter, through an EPMD that already ran",
    ignore: needs("ip", "epmd", "erl"),
  }),
  async () => {
    await using host = await loneHost();
    await host.run(["epmd", "-daemon"]);
    const { text } = await started(host);
    const [, cookie] = /^ {2}iex .*--cookie (\w+)$/m.exec(text)!;
    const call = `Answer = gen_server:call({counter, 'north@127.0.0.1'},
    #{<<"add">> => 2}), io:format("~p~n", [Answer]), halt().`;
    const output = await host.run([
      ...["erl", "-name", "me@127.0.0.1", "-setcookie", cookie!],
      ...["-noshell", "-eval", call],
    ]);
    assert.match(output, /^\{ok,\d+\}$/m);
    const names = await host.run(["epmd", "-names"]);
    assert.match(names, /^name west at port \d+$/m);
  },
);

Deno.test(
  inTurn({
    name: "all nodes receive what a station publishes",
    ignore,
  }),
  async () => {
    await using host = await loneHost();
    await host.ip("link", "set", "lo", "multicast", "off");
    await host.ip("route", "del", "224.0.0.0/4", "dev", "lo");
    const demo = await started(host, program);
    const reading = hintsOf(demo).find(([word]) => word === "subscribe")!;
    const subscription = host.spawn([...program, ...reading]);
    for (const name of ["north", "south", "west"]) {
      await subscription.waitFor(new RegExp(`"${name}@127`), patienceMs);
    }
  },
);

Deno.test(
  inTurn({
    name:
      "members see each other even if the system allows no multicast groups",
    ignore,
  }),
  async () => {
    await using host = await loneHost();
    const limit = "/proc/sys/net/ipv4/igmp_max_memberships";
    await host.run(["sh", "-c", `echo 0 > ${limit}`]);
    const demo = await started(host);
    await seesTheOthers(host, demo, ["south", "west"]);
    assert.doesNotMatch(demo.text, /doorbell/);
    const actors = await actorsOf(host, demo);
    assert(actors.some(({ path }) => path === "overlays/town/unicast"));
    assert.match(demo.text, /^Multicast doesn't work .*\n.* connect directly/);
    assert(!actors.some(({ path }) => path.startsWith("topologies/")));
    assert.equal(
      actors.filter(({ path, state }) => state === "up.ready" && !isGuest(path))
        .length,
      2,
    );
  },
);

/** A slow test may last until the fourth node comes. */
function isGuest(path: string): boolean {
  return path.endsWith("/east@127.0.0.1");
}

interface Started {
  readonly process: RunningProcess;
  /** The output until the demo has started. */
  readonly text: string;
  /** Options that give read access. */
  readonly reader: readonly string[];
}

/** The commands in the hints, split into words. */
function hintsOf({ text }: Started): (readonly string[])[] {
  const lines = text.matchAll(
    /^ {2}npx -y deno@[\d.]+ run --allow-net main\.ts (.*)$/gm,
  );
  return [...lines].map(([, words]) => wordsOf(words!));
}

/** Only the sources give hints with `main.ts`. */
async function started(
  host: Host,
  rookery = bundledProgram(),
): Promise<Started> {
  const process = host.spawn([...rookery, "demo"]);
  await process.waitFor(/^Press Ctrl\+C/, patienceMs);
  const text = process.lines.join("\n");
  const [, token] = /--token (\w+)/.exec(text) ?? [];
  const [, origin] = /(http:\/\/127\.0\.0\.1:\d+)\/#token/.exec(text) ?? [];
  assert(token && origin, text);
  return { process, text, reader: ["--token", token, "--url", origin] };
}

/** Waits until the first node sees the other members of the overlay. */
async function seesTheOthers(
  host: Host,
  { reader }: Started,
  expected: readonly string[] = ["doorbell", "south", "west"],
): Promise<void> {
  const output = await host.run([
    ...[...bundledProgram(), "subscribe", "town", "member_in", "--history"],
    ...["--count", String(expected.length), "--json", ...reader],
  ]);
  const members = output.trim().split("\n").map((line) =>
    JSON.parse(line).member
  );
  assert.deepEqual(members.sort(), expected);
}

async function actorsOf(
  host: Host,
  { reader }: Started,
): Promise<readonly { readonly path: string; readonly state: string }[]> {
  const command = [...bundledProgram(), "actors", "--json", ...reader];
  return JSON.parse(await host.run(command));
}

/** Splits a command as a shell does; supports only single quotes. */
function wordsOf(text: string): readonly string[] {
  return [...text.matchAll(/'([^']*)'|(\S+)/g)]
    .map(([, quoted, plain]) => quoted ?? plain!);
}
