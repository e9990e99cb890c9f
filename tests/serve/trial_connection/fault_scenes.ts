/**
 * The scenes about outages, restarts and credentials: rules 4 to 7.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { createMachine, fromPromise } from "xstate";
import type { World } from "./world.ts";

/** Rule 4, the client. */
export async function outage(world: World): Promise<void> {
  const { transport, pick, between, pass, atMost, within } = world;
  const { checkCalls, startHost, listen, balancer, open, change } = world;
  const node = await startHost("memory"),
    server = listen(node),
    page = open("ann", { blocksSockets: between(1, 5) === 1 });
  const rooms = Array.from(
    { length: pick(1, 6) },
    (_, n) => page.watch(`room${n}-1`),
  );
  await pass(20_000);
  const seconds = pick(5, 45, 180),
    waitS = pick(0, 0, 15),
    before = page.requests + page.sockets;
  balancer.refusal = waitS
    ? { status: pick(429, 503), headers: { "retry-after": `${waitS}` } }
    : pick(undefined, { status: 502 });
  server.exit();
  await pass(1_000);
  rooms.forEach((
    _,
    n,
  ) => (page.call("send", `room${n}-1`), change(node, `room${n}-1`)));
  await pass(seconds * 1_000);
  // A round may try both a socket and a request.
  const rounds = waitS
    ? 2 + seconds / waitS
    : Math.min(2 * seconds + 2, 14 + seconds / 3);
  const attempts = page.requests + page.sockets - before,
    allowed = rooms.length + rounds * (transport === "socket" ? 2 : 1);
  atMost(
    4,
    `attempts in an outage${waitS ? " with Retry-After" : ""}`,
    attempts,
    allowed + 3,
  );
  listen(node);
  await within(
    4,
    "the page is back",
    8_000 + waitS * 1_500,
    () => rooms.every((room) => room.isCurrent()),
  );
  await checkCalls(node, 4), await pass(10_000);
  const { requests, sockets } = page;
  page.call("send", "room0-1"), await pass(page.blocksSockets ? 60_000 : 1_000);
  if (page.blocksSockets) {
    atMost(
      4,
      "attempts in a minute at a socket that a proxy blocks",
      page.sockets - sockets,
      4,
    );
  } else if (transport === "socket") {
    atMost(
      4,
      "requests once the socket should be back",
      page.requests - requests,
      0,
    );
  }
}

/** Rule 4, the server. It is the dearest scene, so half of the seeds leave it out. */
export async function storm(world: World): Promise<void> {
  const { seed, between, now, sleep, pass, atMost } = world;
  const { within, startHost, listen, open, change, hooks } = world;
  if (seed % 2 === 1) return;
  const node = await startHost("memory"),
    server = listen(node),
    isQueue = seed % 4 === 0,
    hook = seed % 8 < 4 ? "identify" : "authorize";
  const pages = Array.from(
    { length: 120 },
    (_, n) => open(`user${n}`, { latencyMs: 20 }),
  );
  const rooms = pages.map((page) => page.watch("room-0"));
  await pass(1_000),
    server.exit(),
    change(node, "room-0"),
    await pass(between(500, 2_000));
  // One store answers 4 lookups a second, twice what these pages need. The other takes any number, and loses those of 40 users.
  let freeAtMs = 0;
  hooks[hook] = isQueue
    ? () => sleep((freeAtMs = Math.max(freeAtMs, now()) + 250) - now())
    : (user) =>
      Number(user.slice(4)) < 40 ? new Promise(() => {}) : sleep(2_000);
  listen(node);
  const missing = () =>
    rooms.slice(isQueue ? 0 : 40).filter((room) => !room.isCurrent()).length;
  if (!isQueue) {
    return await within(
      4,
      "pages are back, with a slow but wide store",
      10_000,
      () => missing() === 0,
    );
  }
  await within(
    4,
    `pages are back, with a queue behind ${hook}`,
    180_000,
    () => missing() === 0,
  );
  if (missing() > 0) return;
  // Pages that have come back together must not all be due for `reauthorizeMs` together.
  let behind = 0;
  await pass(30_000);
  for (let n = 0; n < 7; n++) {
    change(node, "room-0"),
      await pass(10_000),
      behind = Math.max(behind, missing());
  }
  atMost(4, "pages that are 10 s behind again after a storm", behind, 12);
}

/** Rule 5. The actors stay on a third node, while both servers are replaced. */
export async function drain(world: World): Promise<void> {
  const { sim, pick, between, sleep, pass, every } = world;
  const { check, atMost, checkCalls, startHost, listen, open } = world;
  const { change, clerk } = world;
  const home = await startHost("memory"),
    start = () => startHost(undefined, { drain_ms: 20_000 });
  home.spawn("clerk", clerk);
  const olds = [listen(await start()), listen(await start())];
  await pass(3_000);
  const pages = ["ann", "bob", "eve"].map((user) => open(user)),
    rooms = pages.map((page) => page.watch("room-2"));
  await pass(3_000);
  let lag = 0;
  const stops = [
    every(
      500,
      () => (lag = Math.max(lag, ...rooms.map((room) => room.lag())),
        change(home, "room-2")),
    ),
    every(between(500, 900), () => pages[0].call(pick("ask", "send"), "own-0")),
    every(between(300, 700), () => pages[1].call("ask", undefined)),
  ];
  for (const old of olds) {
    const next = await start(), hasJob = pick(true, false);
    if (hasJob) {
      const job = `job${olds.indexOf(old)}`;
      old.node.host(
        job,
        createMachine({ invoke: { src: fromPromise(() => sleep(12_000)) } }),
      );
      await sim.settle(old.node.actor(job, "1").create());
    }
    await pass(between(1_500, 2_500));
    listen(next), old.unlist();
    if (hasJob) old.node.stop();
    else old.api.close();
    await pass(9_000), old.exit(), await sim.settle(old.node.stop());
  }
  stops.forEach((stop) => stop());
  atMost(
    5,
    "ms by which a page fell behind in a rolling restart",
    lag * 500,
    4_000,
  );
  check(
    rooms.every(({ errors }) => errors.length === 0),
    5,
    "a subscriber got an error in a rolling restart",
  );
  await checkCalls(home, 5);
}

/** Rule 6. */
export async function tokens(world: World): Promise<void> {
  const { pick, between, now, sleep, pass, every } = world;
  const { check, atMost, within, checkCalls, startHost, listen } = world;
  const { open } = world;
  const node = await startHost("memory"),
    lifeMs = between(20, 80) * 1_000,
    earlyMs = pick(2_000, 10_000),
    hasCookie = pick(true, false, false);
  listen(node);
  let expiry = 0, role = "guest", isOut = false, lookups = 0;
  world.hooks.identify = () => (lookups++, sleep(20));
  const token = () =>
    `ann ${expiry = !isOut && now() > expiry - earlyMs
      ? now() + lifeMs
      : expiry} ${role}`;
  const page = open("ann", { token, hasCookie }),
    rooms = [page.watch("room-1")];
  const stop = every(between(1_500, 3_000), () => {
    if (between(1, 8) === 1) rooms.push(page.watch(`other${rooms.length}-0`));
    else {
      for (let n = pick(1, 1, 3); n > 0; n--) {
        page.call(
          pick("ask", "send"),
          "room-1",
          between(1, 25) === 1 ? { needs: "nobody" } : {},
        );
      }
    }
  });
  await pass(100_000), stop();
  // A script can't see that a cookie has changed.
  if (!hasCookie) {
    role = "editor", page.call("send", "room-1", { needs: "editor" });
    await checkCalls(node, 6);
    // The token expires before `identify` or `authorize`. Libraries throw then.
    if (pick(true, true, false)) {
      world.hooks.expired = () => {
        throw new Error("The token has expired");
      };
    }
    const { token: renewed } = page,
      endMs = now() + pick(1, page.latencyMs + between(5, 18));
    page.token = () => now() < endMs ? `ann ${endMs} ${role}` : renewed();
    for (let n = between(2, 12); n > 0; n--) {
      page.call("send", "room-1", pick({}, {}, { needs: "nobody" }));
    }
  }
  await checkCalls(node, 6);
  world.hooks.expired = () => {};
  await within(
    6,
    "all subscriptions are current",
    5_000,
    () => rooms.every((room) => room.isCurrent()),
  );
  check(
    rooms.every(({ errors }) => errors.length === 0),
    6,
    "a subscriber with a valid token got an error",
  );
  if (world.transport === "socket") {
    atMost(6, "calls of identify for a socket in 100 s", lookups, 30);
    lookups = 0;
    const burst = Array.from(
      { length: 50 },
      () => page.call("send", "room-1", { needs: "nobody" }),
    );
    await within(
      6,
      "50 forbidden events are refused",
      1_500,
      () => burst.every(({ error }) => error?.code === "forbidden"),
    );
    atMost(6, "calls of identify for 50 forbidden events", lookups, 10);
  }
  if (!hasCookie) {
    await within(
      6,
      "a quiet view shows the new role",
      lifeMs + 65_000,
      () => rooms[0].actor.getSnapshot()?.role === role,
    );
  }
  isOut = true;
  await pass(expiry - now() + 65_000);
  check(
    rooms[0].actor.error?.code === "unauthenticated" &&
      !rooms[0].actor.getSnapshot(),
    0,
    "a page still reads without a token",
  );
}

/** Rule 7. Between two stops, the room may be only read, so that nothing is saved. */
export async function restart(world: World): Promise<void> {
  const { sim, transport, pick, between, pass, every } = world;
  const { check, within, checkCalls, startHost, listen, open } = world;
  const { change, ran } = world;
  const more = pick({}, { presence: ({ caller }: any) => caller }),
    start = async () => listen(await startHost("saved"), more);
  let server = await start();
  const page = open("ann"),
    room = page.watch("room-1"),
    edit = () => page.call(pick("ask", "send", "send"), "room-1");
  await pass(4_000);
  for (let round = 0; round < 3; round++) {
    const edits = pick(
      "never",
      "meanwhile",
      "meanwhile",
      "throughout",
      "throughout",
    );
    let isAway = false, left = 12;
    const stop = every(
      between(60, 300),
      () =>
        (edits === "throughout" || edits === "meanwhile" && isAway) &&
        left-- > 0 && edit(),
    );
    await pass(between(200, 700));
    if (pick("restart", "idle") === "restart") {
      await sim.settle(server.node.stop());
      server.exit(), isAway = true, await pass(between(500, 4_000));
      server = await start();
    } else {
      isAway = page.isOffline = true, page.cut(), await pass(70_000);
      page.isOffline = false;
    }
    stop(), await pass(8_000), await checkCalls(server.node, 7);
    await within(0, "the page is current", 10_000, room.isCurrent);
  }
  // A crash is no orderly stop. An event whose answer it has swallowed must not run again, as batches promise today.
  if (transport === "requests") return;
  edit(), await pass(3_000);
  const { name } = edit(), address = server.node.name.split("@")[1];
  for (let ms = 0; ms < 500 && !ran.includes(name); ms += 2) await pass(2);
  page.mayGoBack = true,
    server.exit(),
    sim.network.host(address).kill(),
    sim.host(address).clock.sleep();
  const { node } = await start(),
    meanwhile = pick("nothing", "time passes", "an idle stop");
  page.isOffline = true;
  if (meanwhile !== "nothing") await pass(40_000);
  if (meanwhile === "an idle stop") change(node, "room-1"), await pass(50_000);
  page.isOffline = false;
  await checkCalls(node);
  check(
    new Set(ran).size === ran.length,
    0,
    `an event ran twice after a crash (then ${meanwhile})`,
  );
}

/** Everything at once, while saved rooms move between servers. Only the outcome counts. */
export async function mixed(world: World): Promise<void> {
  const { sim, random, pick, between, now, sleep } = world;
  const { pass, within, checkCalls, startHost, listen, listed } = world;
  const { open, faults, hooks } = world;
  listen(await startHost("saved")), listen(await startHost("saved"));
  await pass(4_000);
  const keys = ["a-0", "b-5", "c-60", "odd-30"],
    watches: any[] = [],
    lookupMs = pick(1, 30, 300);
  hooks.identify = () => sleep(lookupMs);
  const pages = ["ann", "bob"].map((user) =>
    open(user, {
      kBps: pick(25, 100, 2_000),
      token: () => `${user} ${(Math.floor(now() / 15_000) + 2) * 15_000}`,
    })
  );
  for (let step = 0; step < 80; step++) {
    const page = pick(...pages), kind = random(100);
    if (kind < 40) {
      page.call(pick("ask", "send", "send"), keys[random(3)], {
        grow: pick(0, 0, 0, 0, 0, 1, 20),
      });
    } else if (kind < 48) page.call("send", "odd-30");
    else if (kind < 68) watches.push(page.watch(pick(...keys)));
    else if (kind < 82) {
      watches.splice(random(watches.length), 1)[0]?.unsubscribe();
    } else if (kind < 90) faults.set("odd-30", pick("throws", "hangs", ""));
    else if (kind < 98) page.cut(random(4) === 0);
    else {
      const [old] = listed;
      listen(await startHost("saved")),
        await pass(1_000),
        old.unlist(),
        await sim.settle(old.node.stop()),
        old.exit();
    }
    await pass(pick(0, between(1, 100), between(100, 1_200)));
  }
  faults.clear();
  for (const page of pages) page.down.kBps = 2_000;
  await checkCalls(listed[0].node);
  await within(
    0,
    "all pages are current after everything",
    80_000,
    () => watches.every((watch) => watch.isCurrent()),
  );
}
