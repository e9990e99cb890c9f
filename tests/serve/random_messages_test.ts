/**
 * Bob sends random valid and invalid messages and batches, and loses his permission on the way. Ann uses the real client.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { countPages } from "../../src/processes/typed/watching_pages.ts";
import { scenario } from "../support/sim_scenario.ts";
import {
  epochOf,
  openSocket,
  post,
  type RawSocket,
  target,
} from "./raw_client.ts";
import { numbers, room } from "./room.ts";
import { watchSessions } from "./session_chart.ts";
import { type Random, randomOf } from "./trial/values.ts";

const limits = {
  reauthorizeMs: 2_000,
  streamsPerCaller: 4,
  subscriptions: 8,
  eventsPerSecond: 50,
  unreadBytes: 400_000,
};

function messagesOf(random: Random, epoch: string) {
  const pick = <Value>(...all: Value[]) => all[random(all.length)]!;
  const junk = () =>
    pick<unknown>(
      null,
      -1,
      0.5,
      2 ** 53,
      "",
      "x".repeat(300),
      [],
      [[]],
      {},
      { $: 1 },
      true,
    );
  const mostly = (value: unknown) => random(60) === 0 ? junk() : value;
  const some = (make: () => unknown) =>
    numbers(pick(0, 1, 1, 1, 3, 12)).map(make);
  const actor = () => ({
    type: mostly("room"),
    key: mostly(pick("1", "1", "2")),
  });
  const event = () =>
    mostly({ type: pick("move", "move", "search", "add"), n: -1 });
  const have = () => mostly(pick(undefined, [1, 256, "abcdefg"]));
  const wanted = () =>
    mostly({
      ...actor(),
      have: have(),
      log: random(9) ? undefined : { name: "none" },
    });
  let n = 0, at = 0;
  const entry = () =>
    mostly([
      n += pick(1, 1, 1, 200, 1e9),
      pick(0, 0, 1),
      pick(0, n - 1),
      random(8),
      event(),
      epoch,
    ]);
  const bodies: Record<string, () => unknown> = {
    stream: () => ({
      revision: mostly(4),
      subscriptions: some(wanted),
    }),
    events: () => ({
      ...actor(),
      lane: mostly(`lane-${random(3)}`),
      events: some(entry),
      have: have(),
    }),
    ask: () => ({ ...actor(), event: event(), have: have() }),
    snapshot: actor,
    other: junk,
  };
  const request = (name = pick(...Object.keys(bodies))) =>
    [name, mostly(bodies[name]!())] as const;
  /** Few ids, so that they return. */
  function onSocket(): unknown[] {
    const id = random(5);
    return pick<() => unknown[]>(
      () => [[id], [id, ...request()]],
      () => [[id], [id, ...request()], [id], [id, ...request("stream")]],
      () => [[id], [id, ...request("events")], [id, ...some(entry)]],
      () => [[
        id,
        ...some(() => pick([at += 20, wanted()], [at], [random(3), wanted()])),
      ]],
      () => [random(4) ? random(9) : junk()],
    )();
  }
  return { pick, request, onSocket };
}

/** The engine itself may hold an object for a moment, as while it compiles in the background. A leak outlasts all collections. */
async function countKept(callers: WeakRef<any>[], id: string): Promise<number> {
  setFlagsFromString("--expose-gc");
  for (let collections = 1;; collections++) {
    runInNewContext("gc")();
    const { length } = callers.filter((caller) => caller.deref()?.id === id);
    if (length === 0 || collections === 20) return length;
    await sleep(50);
  }
}

scenario(
  "random messages bring a revoked user nothing, disturb nobody, and leave nothing behind",
  async (seed) => {
    using _chart = watchSessions();
    const random = randomOf(seed),
      timers = new Set(),
      callers: WeakRef<object>[] = [];
    const lookupMs = random(2) * 30, isLogout = random(3) === 0;
    let isRevoked = false, leaks = 0, views = 0;
    const clock = {
      nowMs: () => world.clock.nowMs(),
      wallMs: () => world.clock.wallMs(),
      setTimeout(fire: () => void, ms: number) {
        const timer = world.clock.setTimeout(
          () => (timers.delete(timer), fire()),
          ms,
        );
        return timers.add(timer), timer;
      },
      clearTimeout: (timer: unknown) =>
        timers.delete(timer) && world.clock.clearTimeout(timer),
    };
    function identify({ headers }: Request) {
      const caller = { id: headers.get("user") };
      callers.push(new WeakRef(caller));
      return !(isLogout && isRevoked && caller.id === "bob") && caller;
    }
    await using world: any = await room({
      socket: true,
      limits: { ...limits, stallMs: seed % 2 ? 5_000 : 30_000 },
      clock,
      identify,
    }, {
      authorize({ caller }: any) {
        const isAllowed = isLogout || !isRevoked || caller.id === "ann";
        return lookupMs
          ? world.sleep(random(lookupMs)).then(() => isAllowed)
          : isAllowed;
      },
      // Nothing leaves the server without a view.
      view({ context: { texts, moves } }: any, { caller }: any) {
        if (caller.id === "bob") views++;
        if (caller.id === "bob" && texts.includes("secret")) leaks++;
        return { texts, moves };
      },
    });
    const { pick, request, onSocket } = messagesOf(
      random,
      await epochOf(world),
    );
    const ann = world.page({ headers: { user: "ann" } });
    const sockets: RawSocket[] = [], bodies: ReadableStream[] = [];
    ann.subscribe({});
    world.own.send({ type: "add", text: "x".repeat(pick(1, 30_000, 140_000)) });

    async function play(steps: number, first: number): Promise<void> {
      for (const _ of numbers(steps)) {
        const socket = pick(
            ...sockets.slice(first).filter(({ isClosed }) => !isClosed),
          ),
          kind = random(20);
        if (!socket || kind === 0) {
          const hello = {
            revision: 4,
            headers: pick(undefined, {}),
          };
          const opened = await openSocket(world, "bob", {
            hello,
            echoes: random(6) > 0,
          });
          if (random(4) === 0) opened.hello = undefined;
          sockets.push(opened);
        } else if (kind === 1) {
          socket.write(
            pick<unknown>("{", new Uint8Array(1), " ".repeat(140_000)),
          );
        } else if (kind < 5) {
          void post(world, "bob", ...request()).then(({ body }) =>
            bodies.push(body!)
          );
        } else {
          for (const message of onSocket()) {
            socket.write(JSON.stringify(message));
          }
        }
        if (random(3) > 0) await world.pass(random(40));
        if (random(10) > 0) continue;
        const startMs = clock.nowMs();
        await world.sim.settle(ann.send({ type: "move" }));
        assert(clock.nowMs() - startMs < 200, "Ann had to wait");
      }
    }

    for (const _ of numbers(6)) await play(25, sockets.length);
    assert(views > 0);
    isRevoked = true;
    await world.pass(limits.reauthorizeMs + 100);
    world.own.send({ type: "add", text: "secret" });
    await world.pass(500);
    await play(60, 0);
    assert.equal(leaks, 0);
    assert(!sockets.some((socket) => socket.text().includes("secret")));
    assert.equal(ann.getSnapshot().texts.at(-1), "secret");

    // This peer would never read a close frame.
    let isTerminated = false;
    const asleep = await openSocket(world, "ann", {
      echoes: false,
      terminate: () => isTerminated = true,
    });
    asleep.say(1, "stream", { revision: 4, subscriptions: [target] });
    world.own.send({ type: "add", text: "x".repeat(70_000) });

    // Bob neither reads nor cancels his responses.
    for (const socket of sockets.splice(0)) socket.leave();
    world.clients[0].close();
    await world.pass(90_000);
    assert(isTerminated, "a socket that isn't read has kept its connection");
    const unexpected = world.errors.splice(0).filter(({ code }: any) =>
      code !== "timeout"
    );
    assert.deepEqual(unexpected, []);
    const followers = ["room/1", "room/2"].map((name) =>
      countPages(world.nodes[0].root, name)
    );
    assert.deepEqual([timers.size, followers, world.present], [0, [0, 0], []]);
    bodies.length = 0;
    assert.equal(await countKept(callers, "bob"), 0);

    isRevoked = false;
    for (const _ of numbers(limits.streamsPerCaller)) {
      assert(!(await openSocket(world, "bob")).isClosed);
    }
    assert((await world.sim.settle(post(world, "bob", "snapshot", target))).ok);
  },
  { known: [1], count: 32 },
);
