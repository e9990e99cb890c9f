import { createMachine, fromPromise } from "xstate";
import { defineOverlay } from "rookery";
import {
  A,
  B,
  C,
  durable,
  fail,
  hosting,
  ignore,
  joining,
  room,
} from "../scene.ts";
import {
  add,
  type Bank,
  bug,
  carts,
  database,
  onAdd,
  payment,
  shop,
  site,
  town,
} from "../traffic.ts";
import { neverRaise } from "./on_call.ts";

const declined: Bank = (_, n) => n % 10 === 0 && fail("card declined");

neverRaise(["page", "rule"], {
  "one card in ten is declined five times": shop(30, declined, { attempts: 5 }),
  "one card in ten is declined eight times": shop(20, declined, {
    attempts: 8,
  }),
  "one card in ten is declined, with retryIf": shop(30, declined, {
    attempts: 5,
    retryIf: () => false,
  }),
  "a small shop has three cards in ten declined": shop(
    1,
    (s) => s.random() < 0.3 && fail("card declined"),
  ),
  "one customer's server is gone": shop(
    20,
    (_, n) => n === 7 && fail("ENOTFOUND"),
    { attempts: 20 },
  ),
  "the bank is away for one minute in every six": shop(
    5,
    (s) => s.sim.clock.nowMs() % 360_000 < 60_000 && fail("503"),
    { attempts: 10 },
  ),
  "one job in ten takes a quarter of an hour": shop(
    5,
    (s, n) => s.pause(n % 10 ? 1_000 : 900_000),
  ),
  "only tabs with an expired login call": site(() => ({
    identify: () => undefined,
  })),
  async "a batch of 500 jobs meets a rate limit"(s) {
    const node = await s.start(A, durable()), used: Record<number, number> = {};
    const call = fromPromise(async () => {
      await s.pause(1_000);
      const minute = Math.floor(s.sim.clock.nowMs() / 60_000);
      used[minute] = (used[minute] ?? 0) + 1;
      if (used[minute] > 40) fail("429");
    });
    const charge = {
      concurrency: 4,
      attempts: 30,
      timeoutMs: 10_000,
      retryAfter: () => 60_000,
    };
    node.host("order", payment(call), { work: { charge } });
    for (let n = 0; n < 500; n++) node.actor("order", `${n}`).create(n);
  },
  async "only a crawler calls, for orders that don't exist"(s) {
    const node = await s.start(A, durable());
    node.host("order", room, { requireCreate: true });
    s.users(20, (n) => node.actor("order", `${n}`).ask(add));
  },
  async "the database restarts twice, for 30 s"(s) {
    await database(() => fail("the database system is starting up"))(s);
    return { each: (scrape) => s.isBroken = scrape === 4 || scrape === 7 };
  },
  async "replicas come, and stop or are killed"(s) {
    const settings = durable();
    const boot = async (ip: string, ...seeds: string[]) => {
      const node = await s.start(ip, { ...settings, ...joining(...seeds) });
      node.host("order", payment(fromPromise(() => s.pause(3_000))));
      node.host("board", room, hosting.saved);
      return node;
    };
    const node = await boot(A);
    s.users(10, async (n) => {
      await node.actor("board", `${n % 9}`).ask(add);
      await node.actor("order", `${n}`).create(n);
    });
    return {
      async each(scrape) {
        if (scrape % 4 === 0) await boot(`10.0.1.${scrape + 1}`, node.name);
        if (scrape % 8 === 2) await s.stop(s.members[1]!.node);
        if (scrape % 8 === 6) s.switchOff(`10.0.1.${scrape - 1}`);
      },
    };
  },
  async "two laptops sleep in turns, beside a server that publishes"(s) {
    const server = await s.start(A, town), bus = defineOverlay("town");
    for (const ip of [B, C]) {
      bus.via(await s.start(ip, { ...joining(server.name), ...town })).on(
        "add",
        ignore,
      );
    }
    s.users(4, () => bus.via(server).publish(add));
    const all = s.members;
    return {
      each(scrape) {
        const isAwake = [true, scrape % 8 < 4, scrape % 16 < 2];
        for (const [at, ip] of [A, B, C].entries()) {
          if (s.members.includes(all[at]!) === isAwake[at]) continue;
          s.sim.host(ip).clock[isAwake[at] ? "wake" : "sleep"]();
        }
        s.members = all.filter((_, at) => isAwake[at]);
      },
    };
  },
});

// Their owners have to exclude an operation or a type from the rules.
neverRaise(["page"], {
  "the machine throws for most bids": carts(
    "ask",
    (s) => onAdd(() => s.random() < 0.7 && fail("Bid too low")),
    9,
  ),
  "one old client causes TypeErrors": carts("ask", () => onAdd(bug), 1),
  "one old device enqueues events that cause TypeErrors": carts(
    "enqueue",
    () => onAdd(bug),
    1,
  ),
  "the machine throws for replayed webhooks": carts(
    "enqueue",
    () => onAdd(() => fail("duplicate")),
  ),
  "the misses of a cache go to onError": shop(
    5,
    (_, n) => n % 5 && fail("404"),
  ),
  "a link checker finds only dead sites": shop(
    10,
    () => Promise.reject(new TypeError("fetch failed")),
  ),
  "identify throws for one tab": site(
    () => ({ identify: () => fail("jwt expired") }),
    2,
  ),
  "a stranger posts malformed events": site(() => ({ machine: onAdd(bug) })),
  "a crawler opens boards for which view throws": site(() => ({ view: bug })),
});

// These do page, since they look exactly like outages.
neverRaise(["rule"], {
  "retries poll for a video that takes eight minutes"(s) {
    const readyAtMs: number[] = [];
    const poll: Bank = ({ sim: { clock } }, n) => {
      readyAtMs[n] ??= clock.nowMs() + 480_000;
      if (clock.nowMs() < readyAtMs[n]) fail("202 not ready");
    };
    return shop(0.5, poll, { attempts: 100, retryAfter: () => 30_000 })(s);
  },
  async "a proxy cuts a feed each minute"(s) {
    const src = fromPromise(() => s.pause(60_000).then(() => fail("closed")));
    (await s.start(A)).spawn("feed", createMachine({ invoke: { src } }));
  },
});
