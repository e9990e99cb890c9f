import assert from "node:assert/strict";
import type { WorkPolicy } from "rookery/durable";
import {
  type AnyActorLogic,
  assign,
  createMachine,
  fromCallback,
  fromEventObservable,
  fromObservable,
  fromPromise,
  type Observer,
  sendTo,
} from "xstate";
import { keysUpTo } from "./fleet.ts";
import { Replicas } from "./replicas.ts";
import { sendBack } from "./send_back.ts";

const MINUTE = 60_000;

class Chats extends Replicas {
  runs = 0;

  /** Each run sends a token, and fails after `lifeMs`. */
  streams(lifeMs: (run: number) => number = () => 10) {
    const later = (fail: (error: Error) => void) =>
      void this.sim.clock.setTimeout(
        () => fail(new Error("broke off")),
        lifeMs(++this.runs),
      );
    const subscribe = (given: unknown) => {
      const observer = given as Required<Observer<{ type: string }>>;
      observer.next({ type: "token" });
      later((error) => observer.error(error));
      return { unsubscribe() {} };
    };
    return {
      "an observable": fromObservable(() => ({ subscribe })),
      "an observable of events": fromEventObservable(() => ({ subscribe })),
      "a callback": fromCallback(({ sendBack, receive, self }) => {
        sendBack({ type: "token" });
        receive(() => {
          throw new Error("broke off");
        });
        later(() => self.send({ type: "break" }));
      }),
      "a promise": fromPromise(({ self }) => {
        sendBack(self, { type: "token" });
        return new Promise((_, reject) => later(reject));
      }),
    };
  }

  async host(answer: AnyActorLogic, policy?: WorkPolicy, onToken = {}) {
    const machine = createMachine({
      initial: "answering",
      states: {
        answering: {
          invoke: {
            src: "answer",
            onSnapshot: onToken,
            ...policy && { onError: "failed" },
          },
          on: { token: onToken },
        },
        failed: {},
      },
    }, { actors: { answer } });
    const node = await this.start();
    node.host("chat", machine, { work: { answer: policy } } as never);
    await this.sim.settle(node.actor("chat", "1").create());
    return node;
  }

  async after(ms: number): Promise<[runs: number, state: string]> {
    await this.sim.advanceAsync(ms);
    const { status, value } = (await this.store.counts("chat"))[0]!;
    return [this.runs, status === "parked" ? status : value];
  }
}

type Kind = keyof ReturnType<Chats["streams"]>;

for (const kind of Object.keys(new Chats().streams()) as Kind[]) {
  Deno.test(`${kind} that fails after an event reaches onError, or parks its actor`, async () => {
    await using limited = new Chats();
    await limited.host(limited.streams()[kind], { attempts: 3 });
    assert.deepEqual(await limited.after(MINUTE), [3, "failed"]);
    await using bare = new Chats();
    await bare.host(bare.streams()[kind]);
    assert.deepEqual(await bare.after(10 * MINUTE), [10, "parked"]);
  });
}

for (
  const [what, kind, policy, runs] of [
    ["clear the attempts of a callback", "a callback", {}, 5],
    ["don't clear those of a promise", "a promise", {}, 3],
    ["don't clear those of work with a timeout", "a callback", {
      timeoutMs: 10 * MINUTE,
    }, 3],
  ] as const
) {
  Deno.test(`five minutes without a failure ${what}`, async () => {
    await using all = new Chats();
    const lives = [10, 4.9 * MINUTE, 5.1 * MINUTE, 10, 10];
    const stream = all.streams((run) => lives[run - 1]!)[kind];
    await all.host(stream, { attempts: 3, ...policy });
    assert.deepEqual(await all.after(12 * MINUTE), [runs, "failed"]);
  });
}

for (const kind of ["a callback", "an observable"] as const) {
  Deno.test(`${kind} runs on if the machine refuses one of its events`, async () => {
    await using all = new Chats();
    await all.host(all.streams(() => 60 * MINUTE)[kind], undefined, {
      actions: assign(({ event }) => {
        if (event.type !== "token" && !event.snapshot.context) return {};
        throw new Error("bad token");
      }),
    });
    assert.deepEqual(await all.after(MINUTE), [1, "answering"]);
    assert.equal(all.reported("actor_crashed").length, 1);
    assert.match(all.reported("actor_crashed")[0]!, /bad token/);
  });
}

Deno.test("callbacks that restart without the events that they had are reported, once for each name", async () => {
  await using all = new Replicas();
  const listen = () => fromCallback(({ receive }) => receive(() => {}));
  const machine = createMachine({
    invoke: ["feed", "alarms", "silent"].map((id) => ({ id, src: id })),
    entry: sendTo("alarms", { type: "open" }),
    on: { watch: { actions: sendTo("feed", { type: "open" }) } },
  }, { actors: { feed: listen(), alarms: listen(), silent: listen() } });
  const deploy = async () => {
    const node = await all.start();
    node.host("meter", machine);
    await all.sim.advanceAsync(1_000);
    return node;
  };
  const reported = () =>
    all.reported("store_warning").map((text) =>
      /meter\/\d\/(\w+) has restarted/.exec(text)?.[1]
    ).sort();
  const first = await deploy();
  for (const key of keysUpTo(3)) {
    await all.sim.settle(first.actor("meter", key).ask({ type: "watch" }));
  }
  await all.sim.settle(first.stop());
  assert.deepEqual(reported(), []);
  await all.sim.settle((await deploy()).stop());
  assert.deepEqual(reported(), ["alarms", "feed"]);
  await deploy();
  assert.deepEqual(reported(), ["alarms", "alarms", "feed", "feed"]);
  assert.deepEqual(all.reported("actor_crashed"), []);
});

Deno.test("a callback that fails after an event is reported when its next attempt starts", async () => {
  await using all = new Replicas();
  const feed = fromCallback(({ receive }) =>
    receive(() => {
      throw new Error("closed");
    })
  );
  const node = await all.start();
  node.host(
    "meter",
    createMachine({
      invoke: { id: "feed", src: "feed" },
      on: { watch: { actions: sendTo("feed", { type: "open" }) } },
    }, { actors: { feed } }),
    { work: { feed: { attempts: 2 } } },
  );
  await all.sim.settle(node.actor("meter", "1").ask({ type: "watch" }));
  await all.sim.advanceAsync(2_000);
  assert.match(`${all.reported("store_warning")}`, /feed has restarted/);
});
