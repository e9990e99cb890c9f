import {
  type AnyEventObject,
  assign,
  createMachine,
  fromPromise,
} from "xstate";
import { connectOverlay, startNode } from "rookery";
import {
  A,
  B,
  bus,
  C,
  durable,
  fail,
  ignore,
  joining,
  multicast,
  office,
  order,
  pay,
  room,
  type Scene,
  symmetric_key,
} from "../scene.ts";
import { healthy, type Watch } from "./drill.ts";

/** Three replicas that find each other in DNS, with rooms, an overlay and traffic. */
async function cluster(
  s: Scene,
  watch: Watch,
  gapS = 0,
): Promise<{ add(ip: string): Promise<void>; remove(): Promise<void> }> {
  const list = () =>
    s.sim.network.setName(
      "web.svc",
      s.members.map(({ node }) => node.name.slice(4)),
    );
  const add = async (ip: string) => {
    const node = await s.start(ip, {
      ...joining({ dns: "web.svc" }),
      ...multicast(ip),
    });
    node.host("room", room, { store: false });
    bus.via(node).on("price", ignore);
    await watch(gapS);
    list();
  };
  s.often((round) =>
    s.members.at(-1)!.node.actor("room", `${round % 9}`).ask({ type: "add" })
  );
  s.often(() => bus.via(s.members.at(-1)!.node).publish({ type: "price" }));
  for (const ip of [A, B, C]) await add(ip);
  return {
    add,
    remove:
      async () => (await s.stop(s.members[0]!.node), await watch(30), list()),
  };
}

const evening =
  (count: number, more: object = {}) =>
  async (s: Scene, watch: Watch): Promise<void> => {
    const a = await s.start(A, multicast(A, more)),
      ips = Array.from({ length: count }, (_, n) => `10.0.0.${n + 2}`);
    for (const ip of ips) {
      bus.via(await s.start(ip, multicast(ip))).on("price", ignore);
    }
    s.often(() => bus.via(a).publish({ type: "price" }));
    await watch(30);
    for (const ip of ips) s.switchOff(ip), await watch(180);
    await watch(480);
  };

healthy({
  async "cold start, with a seed that is two minutes late"(s, watch) {
    await s.start(A, { ...joining(`web@${B}`), ...office(A) });
    await watch(120);
    await s.start(B, { ...joining(`web@${A}`), ...office(B) });
    await watch(360);
  },
  async "rolling deployment"(s, watch) {
    const { add, remove } = await cluster(s, watch, 30);
    for (let n = 4; n < 7; n++) await add(`10.0.0.${n}`).then(remove);
    await watch(360);
  },
  async "scaling down to one: a replica is killed, another stops"(s, watch) {
    const { remove } = await cluster(s, watch);
    await watch(30);
    s.members.shift();
    s.sim.network.host(A).kill();
    s.sim.host(A).clock.sleep();
    await remove();
    await watch(720);
  },
  async "busy queues that move: quick, rationed, and slow with a time limit"(
    s,
    watch,
  ) {
    const a = await s.start(A, durable());
    const queues = [
      [20_000, { concurrency: 2 }],
      [1, {
        rate: { count: 1, perMs: 3_600_000 },
      }],
      [800_000, { concurrency: 1, timeoutMs: 900_000 }],
    ] as const;
    for (const [n, [ms, charge]] of queues.entries()) {
      a.host(`order${n}`, order(fromPromise(() => s.pause(ms))), {
        work: { charge },
      });
      for (const half of "ab") {
        s.often((round) =>
          a.actor(`order${n}`, half + round).ask({ type: "pay" })
        );
      }
    }
    await watch(900);
  },
  async "every order needs two retries"(s, watch) {
    const a = await s.start(A, durable());
    let calls = 0;
    a.host(
      "order",
      order(
        fromPromise(() =>
          ++calls % 3 ? Promise.reject(new Error("503")) : Promise.resolve()
        ),
      ),
      { work: { charge: { attempts: 9 } } },
    );
    s.often((round) => a.actor("order", `${round}`).ask({ type: "pay" }));
    await watch(720);
  },
  async "nothing but noise"(s, watch) {
    await s.start(A, office(A, [A]));
    await s.noise();
    const settings = {
      topologies: {},
      ...office(B, [A], { symmetric_key: "x".repeat(32) }),
    };
    await s.sim.settle(startNode(settings, s.sim.host(B)));
    await watch(720);
  },
  async "bad input: a flood for one key on another node, and bursts for a spawned actor"(
    s,
    watch,
  ) {
    const a = await s.start(A),
      picky = createMachine({
        on: { move: { actions: assign(() => fail("invalid")) } },
      });
    (await s.start(B, joining(a.name))).host("game", picky, { store: false });
    const desk = a.spawn("desk", picky),
      move = (actor: { ask(event: AnyEventObject): Promise<unknown> }) =>
        actor.ask({ type: "move" }).catch(ignore);
    s.often(() => Array.from({ length: 15 }, () => move(a.actor("game", "1"))));
    s.often(async (round) => {
      for (let n = 0; n < 6 && round % 12 === 0; n++) await move(desk);
    });
    await watch(720);
  },
  async "idle for a day"(s, watch) {
    const a = await s.start(A, { ...durable(), distribution: undefined });
    a.host("order", order(fromPromise(() => Promise.resolve())), {
      work: { charge: { concurrency: 2 } },
    });
    pay(a, 5);
    for (let n = 0; n < 6; n++) {
      await s.sim.advanceAsync(4 * 3_600_000).then(() => watch(10));
    }
  },
  "night: one display is switched off": evening(1),
  "night: three displays are switched off, three minutes apart": evening(3),
  async "night: the other seed, a laptop, shuts down properly"(s, watch) {
    await s.start(A, { ...office(A), ...joining(`web@${B}`) });
    const b = await s.start(B, office(B));
    await watch(30);
    await s.stop(b);
    await watch(420);
  },
  async "night: a server polls a printer that is switched off"(s, watch) {
    const a = await s.start(A);
    (await s.start(B, joining(a.name))).spawn("printer", room);
    s.often(() => a.actor("printer").ask({ type: "add" }));
    await watch(30);
    s.switchOff(B);
    await watch(600);
  },
  async "a laptop's lid is closed three times"(s, watch) {
    await s.start(A, multicast(A));
    const { clock } = s.sim.host(A);
    for (let n = 0; n < 3; n++) {
      clock.sleep(), await s.pass(60), clock.wake(), await watch(120);
    }
  },
  async "autoscaling: a replica with rooms comes and goes every two minutes"(
    s,
    watch,
  ) {
    const a = await s.start(A);
    a.host("room", room, { store: false });
    for (const key of "abcd") {
      s.often(() => a.actor("room", key).ask({ type: "add" }));
    }
    for (let n = 2; n < 6; n++) {
      const node = await s.start(`10.0.0.${n}`, joining(a.name));
      node.host("room", room, { store: false });
      await watch(60);
      await s.stop(node);
      await watch(60);
    }
  },
  "night: a display is switched off, and its events are kept for long": evening(
    1,
    { redelivery_age_max: 120, drop_unreachable_after: 3_600 },
  ),
  async "long polls that are answered before their deadline"(s, watch) {
    const jobs = await s.desk(
      "spawned",
      createMachine({
        on: { next: { actions: ({ event }) => event.reply(s.pause(8_000)) } },
      }),
    );
    s.often(() => jobs.ask({ type: "next" }, { timeoutMs: 9_000 }));
    await watch(600);
  },
  async "one subscriber after another is killed and replaced"(s, watch) {
    const a = await s.start(A, multicast(A));
    s.often(() => bus.via(a).publish({ type: "price" }));
    for (let n = 2; n <= 9; n++) {
      const ip = `10.0.0.${n}`;
      bus.via(await s.start(ip, multicast(ip))).on("price", ignore);
      await watch(60);
      s.switchOff(ip);
    }
    await watch(200);
  },
  async "one box after another closes its client and stops"(s, watch) {
    const a = await s.start(A, multicast(A));
    s.often(() => bus.via(a).publish({ type: "price" }));
    for (let n = 2; n <= 9; n++) {
      const ip = `10.0.0.${n}`, node = await s.start(ip, multicast(ip));
      const client = await s.sim.settle(
        connectOverlay({ port: 7007, symmetric_key }, s.sim.host(ip)),
      );
      bus.via(client).on("price", ignore);
      await watch(60);
      await s.sim.settle(client.close());
      await s.stop(node);
    }
    await watch(200);
  },
});
