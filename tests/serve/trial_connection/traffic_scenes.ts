/**
 * The scenes about what travels: rules 1 to 3.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { notesOf } from "./program.ts";
import type { World } from "./world.ts";

/** Rule 1. Two handlers share nothing but the actors. Bytes count in both directions. */
export async function views(world: World): Promise<void> {
  const { sim, pick, between, pass, every, check } = world;
  const { atMost, within, checkCalls, startHost, listen, listed } = world;
  const { open, change } = world;
  const node = await startHost(pick("memory", "memory", "saved", "durable")),
    kB = between(200, 245),
    key = `big-${kB}`;
  listen(node), listen(node);
  const page = open("ann", { kBps: between(200, 2_000) });
  let big = page.watch(key);
  await pass(5_000);
  atMost(1, "bytes of the first view", page.bytes, kB * 1_150 + 10_000);
  const actions: Record<string, () => unknown> = {
    "a tooltip": () =>
      pass(800).then(page.watch(`tip${between(1, 99)}-0`).unsubscribe),
    "a listener": () => pass(800).then(big.actor.on("*", () => {}).unsubscribe),
    "a lost connection": () => page.cut(),
    "new servers": () =>
      [...listed].forEach((old) => (listen(node), old.exit())),
    "subscribing again":
      () => (big.unsubscribe(), pass(500).then(() => big = page.watch(key))),
    async "three asks"() {
      for (const type of ["edit", "hide", "edit"]) {
        const call = page.call("ask", key, { type, isShown: true });
        await within(1, "an ask has resolved", 700, () => call.isOver);
        check(
          !call.isOver || call.value?.notes.length === kB,
          0,
          "ask resolved without the view",
        );
      }
    },
  };
  for (let n = 0; n < 5; n++) {
    const name = pick(...Object.keys(actions)),
      isBusy = pick(false, false, true),
      before = page.bytes;
    const stop = every(150, () => isBusy && change(node, key));
    await actions[name]!(), await pass(600), stop(), await pass(3_000);
    atMost(
      1,
      `bytes for ${name}, beside a ${isBusy ? "busy" : "quiet"} view`,
      page.bytes - before,
      // An answer has the chunks that its event has changed, since the subscription may skip that state.
      isBusy ? 100_000 : name === "three asks" ? 30_000 : 12_000,
    );
    await within(0, "the page is current", 20_000, big.isCurrent);
  }
  // The time of an ask may end after its answer has come. The error's id must then still make a repetition safe.
  const hidden = async () =>
      (await sim.settle<any>(node.actor("board", key).snapshot())).context
        .hidden,
    once = await hidden() + 1;
  const asked = big.actor.ask(
    { type: "hide" },
    { timeoutMs: 2 * page.latencyMs + between(30, 200) },
  ).catch(async ({ id }: any) => {
    await big.actor.send({ type: "edit" });
    await big.actor.ask({ type: "hide" }, { id });
  });
  await sim.settle(asked);
  check(
    await hidden() === once,
    0,
    "an ask that was repeated with its error's id didn't count once",
  );
  // An ask that relies on the subscription must also do without it.
  const ending = pick("unsubscribe", "cut", "leave", "finish", "login");
  if (ending === "login") {
    let shown: unknown;
    const render = () => shown = big.actor.getSnapshot();
    big.actor.subscribe({ next: render, error: render });
    await pass(1);
    page.user = "bob", page.client.reconnect();
    check(!shown, 0, "a component shows the view of the user before");
    return await within(
      0,
      "the next user has his own view",
      10_000,
      () => big.actor.getSnapshot()?.user === "bob",
    );
  }
  const call = page.call(
    "ask",
    key,
    ["leave", "finish"].includes(ending) ? { type: ending } : {},
  );
  await pass(between(0, 2 * page.latencyMs));
  if (ending === "unsubscribe") big.unsubscribe();
  if (ending === "cut") page.cut();
  await within(
    0,
    `an ask has resolved (${ending})`,
    8_000,
    () => call.isOver && !call.error,
  );
  check(
    ending !== "leave" || call.value === undefined,
    0,
    "ask gave a snapshot to a user who may no longer read",
  );
  check(
    ending !== "finish" || call.value?.status === "done",
    0,
    "the last ask didn't get the final snapshot",
  );
  await checkCalls(node);
}

/** Rule 2. */
export async function subscriptions(world: World): Promise<void> {
  const { transport, pick, between, pass, sleep, every } = world;
  const { check, atMost, within, faults, reads, viewed } = world;
  const node = await world.startHost("memory"), kBps = between(40, 60);
  world.listen(node), world.listen(node);
  const page = world.open("ann", { kBps }),
    ticker = page.watch("ticker-0"),
    rows: any[] = [];
  const rowReads = () =>
    reads.splice(0).filter((key) => key.startsWith("row")).length;
  await pass(2_000);
  for (let n = between(6, 12); n > 0; n--) {
    rows.push(page.watch(`row${rows.length}-4`)), await pass(between(400, 700));
  }
  rows.pop().unsubscribe();
  await pass(3_000);
  if (transport === "socket") {
    atMost(
      2,
      "authorizations of rows that came one by one",
      rowReads(),
      2 * rows.length + 2,
    );
  }
  atMost(
    1,
    "bytes of rows that came one by one",
    page.bytes,
    5_000 + (rows.length + 1) * 8_000,
  );
  viewed.length = 0;
  world.change(node, `row${rows.length}-4`), await pass(500);
  check(
    !viewed.includes(`row${rows.length}-4`),
    0,
    "a view still runs after its subscription has ended",
  );

  const fault = pick("throws", "throws", "refuses", "hangs"),
    isLater = fault === "throws" && pick(true, false);
  if (!isLater) faults.set("odd-40", fault);
  const odd = page.watch("odd-40");
  await pass(3_000);
  faults.set("odd-40", fault), world.change(node, "odd-40");
  let before = page.bytes;
  reads.length = 0;
  await pass(35_000);
  check(odd.actor.error, 0, `a subscription that ${fault} has no error`);
  atMost(
    2,
    "attempts of a failing subscription in 35 s",
    reads.filter((key) => key === "odd-40").length,
    30,
  );
  atMost(
    2,
    `authorizations of rows beside one that ${fault}`,
    rowReads(),
    rows.length,
  );
  atMost(1, "bytes while one subscription fails", page.bytes - before, 12_000);
  check(
    page.client.connection.getSnapshot().status === "connected",
    2,
    "one subscription has ended the connection",
  );
  faults.clear(), before = page.bytes;
  await within(
    2,
    `a subscription that no longer ${fault} is back`,
    fault === "refuses" ? 65_000 : 20_000,
    odd.isCurrent,
  );
  if (isLater) {
    atMost(
      1,
      "bytes when a failed subscription is back",
      page.bytes - before,
      35_000,
    );
  }

  // A download of 10 s neither holds up a small view, nor starts again for each tooltip.
  const big = page.watch(`big-${kBps * 10}`), hasTips = pick(true, false);
  let lag = 0, tips = 0;
  every(
    500,
    () => (lag = Math.max(lag, ticker.lag()), world.change(node, "ticker-0")),
  );
  every(
    4_000,
    () =>
      hasTips && sleep(2_000).then(page.watch(`tip${tips++}-0`).unsubscribe),
  );
  await within(
    2,
    `a view of 10 s has arrived${hasTips ? " among tooltips" : ""}`,
    22_000,
    big.isCurrent,
  );
  atMost(2, "ms by which a download delays a small view", lag * 500, 4_000);
  check(
    rows.every(({ errors }) => errors.length === 0),
    2,
    "a healthy subscription got an error",
  );
}

/** Rule 3. */
export async function slow(world: World): Promise<void> {
  const { pick, between, pass, check, atMost, within } = world;
  const { checkCalls, startHost, listen, open, change, faults } = world;
  const node = await startHost("memory"),
    kBps = pick(6.25, 6.25, 12, 50),
    kB = Math.round(kBps * between(22, kBps > 12 ? 28 : 50));
  listen(node), listen(node);
  const page = open("ann", { kBps }), small = page.watch("small-0");
  page.up.kBps = 6.25;
  await pass(3_000);
  async function carries(
    rule: number,
    what: string,
    kB: number,
    kBps: number,
    start: () => () => unknown,
  ) {
    const before = page.bytes;
    await within(
      rule,
      `${what} has arrived`,
      1_300 * kB / kBps + 6_000,
      start(),
    );
    atMost(rule, `bytes of ${what}`, page.bytes - before, 1_200 * kB + 25_000);
  }
  const succeeds = (...calls: any[]) => () =>
    calls.every(({ isOver, error }) => isOver && !error);
  const load = pick(
    "view",
    "view",
    "interrupted view",
    "change",
    "reply",
    "snapshot",
  );
  if (load === "view") {
    await carries(
      3,
      "a long view",
      kB,
      kBps,
      () => page.watch(`big-${kB}`).isCurrent,
    );
  }
  if (load === "interrupted view") {
    const big = page.watch(`big-${kB}`);
    await pass(600 * kB / kBps);
    await carries(
      3,
      "the rest of an interrupted view",
      kB / 2,
      kBps,
      () => (page.cut(), big.isCurrent),
    );
  }
  if (load === "change") {
    change(node, "small-0", { grow: kB }), await pass(10);
    await carries(3, "a long change", kB, kBps, () => small.isCurrent);
  }
  if (load === "reply") {
    const call = page.call("ask", "small-0", { type: "export", kB });
    await carries(3, "a long reply", kB, kBps, () => succeeds(call));
    check(
      !call.value || call.value.join() === notesOf(kB, 0).join(),
      0,
      "a long reply was damaged",
    );
  }
  if (load === "snapshot") {
    let view: any;
    page.client.actor("board", `big-${kB}`).snapshot({ timeoutMs: 90_000 })
      .then((read: any) => view = read, () => {});
    await carries(
      3,
      "a long snapshot",
      kB,
      kBps,
      () => () => view?.notes.length === kB,
    );
  }
  const count = pick(1, 5),
    text = notesOf(count === 1 ? between(85, 120) : 25, 0);
  const paste = () =>
    succeeds(
      ...Array.from(
        { length: count },
        () => page.call("send", "small-0", { text }),
      ),
    );
  const { sockets } = page;
  await carries(
    3,
    count === 1 ? "a long event" : "a series of long events",
    count * text.length,
    6.25,
    paste,
  );
  check(page.sockets === sockets, 3, "a socket was replaced during an upload");

  // Real silence is still noticed.
  page.up.kBps = page.down.kBps = 2_000;
  await checkCalls(node, 3);
  const last = page.watch("last-0");
  await pass(3_000);
  const call = page.call("send", "last-0");
  await pass(1), page.cut(true);
  await within(
    0,
    "a dead connection is replaced",
    18_000,
    () => call.isOver && last.isCurrent(),
  );
  if (between(1, 10) > 1) return;
  faults.set("huge-0", "swells");
  const before = page.bytes, huge = page.watch("huge-0");
  await pass(2_000);
  check(
    /viewBytes/.test(huge.actor.error?.message),
    3,
    "the error of a view of 9 MiB doesn't name limits.viewBytes",
  );
  atMost(3, "bytes for a view past the limit", page.bytes - before, 30_000);
}

/** Rules 1 to 3, 5 and 6 for a log, a loop over it and emitted events. */
export async function logs(world: World): Promise<void> {
  const { sim, pick, between, now, pass, check, atMost, within } = world;
  const { listen, listed, faults, reads } = world;
  const node = await world.startHost("durable"),
    kBps = pick(6.25, 25),
    said: string[] = [];
  const start = () => listen(node, {}, true);
  const say = (kB: number) => {
    const text = notesOf(kB, said.length).join(), n = said.push(text);
    return sim.settle(
      node.actor("board", "talk-20").ask({ type: "say", text, n }),
    );
  };
  start(), start();
  for (let kB = 0; kB < kBps * 30; kB += 5) await say(5);
  const token = () => `ann ${(Math.floor(now() / 20_000) + 2) * 20_000}`;
  const page = world.open("ann", { kBps, token }), talk = page.watch("talk-20");
  const log = talk.actor.log("chat"), after = said.length;
  const heard: unknown[] = [],
    looped: unknown[] = [],
    row = page.watch("row-0");
  talk.actor.on("said", ({ n }: any) => heard.push(n), {
    onMissed: () => heard.push("missed"),
  });
  (async () => {
    for await (const { n } of log.follow({ after })) looped.push(n);
  })().catch(({ code }) => looped.push(code));
  await pass(8_000);

  const isWhole = () => log.getSnapshot().length === said.length && !log.error;
  log.subscribe({});
  await pass(1_000), world.change(node, "row-0"), await pass(100);
  await within(
    2,
    "a small view has passed a long log",
    2_000 + 100_000 / kBps,
    row.isCurrent,
  );
  await pass(between(3_000, 10_000)), page.cut();
  await within(3, "an interrupted log has arrived", 35_000, isWhole);
  atMost(3, "bytes of an interrupted log", page.bytes, kBps * 33_000 + 70_000);

  const actions: Record<string, () => unknown> = {
    "a tooltip": () => pass(800).then(page.watch("tip-0").unsubscribe),
    "a lost connection": () => page.cut(),
    "draining servers": () =>
      [...listed].forEach((old) => (start(), old.unlist(), old.api.close())),
    "a new token": () => pass(65_000),
    async "a failing log"() {
      faults.set("chat", "throws"), reads.length = 0;
      await say(1), await pass(10_000), faults.clear();
      check(log.error, 0, "a log whose view throws has no error");
      atMost(
        2,
        "authorizations beside a failing log",
        reads.filter((key) => key === "row-0").length,
        2,
      );
    },
    async "a failing view"() {
      faults.set("talk-20", "throws");
      await say(1), await pass(3_000), faults.clear();
    },
  };
  for (let n = 0; n < 5; n++) {
    const name = pick(...Object.keys(actions)), before = page.bytes;
    await say(1), await actions[name]!(), await say(1), await pass(8_000);
    atMost(1, `bytes for ${name}, beside a log`, page.bytes - before, 20_000);
    check(
      isWhole() && talk.isCurrent(),
      2,
      `a log or its actor is behind after ${name}`,
    );
  }
  const numbers = said.map((_, at) => at + 1).slice(after).join();
  check(
    log.getSnapshot().every(({ value }: any, at: number) => value === said[at]),
    0,
    "a log has wrong entries",
  );
  check(looped.join() === numbers, 0, `a loop got ${looped} of ${numbers}`);
  check(heard.join() === numbers, 0, `a listener got ${heard} of ${numbers}`);
}

/** Rules 1 and 3. If each answer brought all changes since its ask was sent, a client that is behind would never catch up. */
export async function backlog(world: World): Promise<void> {
  const { between, pass, every, atMost, within } = world;
  const node = await world.startHost("memory"), calls: any[] = [];
  world.listen(node), world.listen(node);
  const page = world.open("ann", { kBps: 50 }), big = page.watch("big-200");
  await within(3, "the board has arrived", 8_000, big.isCurrent);
  const stop = every(
    400,
    () =>
      calls.push(
        page.call("ask", "big-200", { place: calls.length * 37 % 200 }),
      ),
  );
  page.isOffline = true, page.cut(), await pass(between(8_000, 10_000));
  page.isOffline = false;
  const before = page.bytes;
  await pass(12_000), stop();
  await world.checkCalls(node, 3);
  atMost(
    1,
    "bytes for each ask after an outage",
    (page.bytes - before) / calls.length,
    10_000,
  );
}
