/** Postponed events beside the last release without `postpone`, which must refuse an actor whose events wait, and lose none. */
import assert from "node:assert/strict";
import { postpone } from "rookery";
import {
  Cluster,
  type Kind,
  kinds,
  outcomeOf,
  type Release,
  storedKinds,
  upTo,
} from "../postpone/cluster.ts";
import {
  eventsOf,
  logAndAnswer,
  machineOf,
  patient,
  shop,
} from "../postpone/machines.ts";
import { beforePostpone, loadBeforePostpone } from "./before_postpone.ts";
import { needsRelease } from "./checkout.ts";

const ignore = needsRelease(beforePostpone);

function testBeside(
  some: readonly Kind[],
  sentence: string,
  test: (cluster: Cluster, earlier: Release) => Promise<void>,
): void {
  for (const kind of some) {
    Deno.test(`${sentence} (${kind})`, { ignore }, async () => {
      await using cluster = new Cluster(kind);
      await test(cluster, await loadBeforePostpone());
    });
  }
}

/** Version 1 ignores `buy` while it is closed, and version 2 postpones it. */
function version(version: "1" | "2") {
  const waits = version === "2" && { buy: postpone };
  return machineOf({
    version,
    initial: "closed",
    states: {
      closed: { on: { ...waits, open: "open" } },
      open: { on: { buy: { actions: logAndAnswer } } },
    },
  });
}

const migrations = {
  "without migrate": {},
  "whose migrate keeps only what it knows": {
    migrate: ({ value, context, children }: Record<string, unknown>) => ({
      value,
      context,
      children,
      timers: [],
    }),
  },
};

for (const [which, options] of Object.entries(migrations)) {
  for (const how of ["stop", "kill"] as const) {
    testBeside(
      storedKinds,
      `after a ${how}, 0.12.0 ${which} refuses an actor whose events wait, and loses none`,
      async (cluster, earlier) => {
        const first = await cluster.startHost(version("2"), options);
        for (const event of eventsOf("buy", upTo(5))) {
          cluster.actorAt(first).send(event);
        }
        await cluster.advance(1_000);
        await cluster[how](first);

        const old = await cluster.startHost(version("1"), options, earlier);
        await cluster.advance(60_000);
        await assert.rejects(
          cluster.settle(cluster.actorAt(old).ask({ type: "open" })),
          /newer version/,
        );

        const actor = cluster.actorAt(
          await cluster.startHost(version("2"), options),
        );
        await cluster.stop(old);
        await cluster.settle(actor.ask({ type: "open" }));
        assert.deepEqual((await cluster.contextOf(actor)).log, upTo(5));
      },
    );
  }
}

testBeside(
  storedKinds,
  "0.12.0 runs an actor again once its events have had their steps, or were withdrawn",
  async (cluster, earlier) => {
    const first = await cluster.startHost(version("2"));
    const [served, left] = ["1", "2"].map((key) => cluster.actorAt(first, key));
    const asks = [served!, left!].map((actor) =>
      actor.ask({ type: "buy", n: 1 })
    );
    cluster.sleep(500).then(() => served!.send({ type: "open" }));
    assert.deepEqual(await cluster.outcomes(asks), [1, "timeout"]);
    await cluster.advance(1_000);
    await cluster.stop(first);

    const old = await cluster.startHost(version("1"), {}, earlier);
    const [one, two] = ["1", "2"].map((key) => cluster.actorAt(old, key));
    assert.equal(await cluster.settle(one!.ask({ type: "buy", n: 2 })), 2);
    assert.deepEqual((await cluster.contextOf(one!)).log, [1, 2]);
    assert.equal(
      (await cluster.settle(two!.ask({ type: "open" }))).value,
      "open",
    );
  },
);

testBeside(
  ["keyed"],
  "waiting events that move to 0.12.0 are handled or reported",
  async (cluster, earlier) => {
    const { host, actor } = await cluster.run(version("2"));
    actor.send({ type: "buy", n: 1 });
    const asked = outcomeOf(actor.ask({ type: "buy", n: 2 }, patient));
    await cluster.advance(100);
    const old = await cluster.start({}, earlier);
    await cluster.meet();
    cluster.host(old, version("1"));
    await cluster.advance(100);
    cluster.events.length = 0;
    await cluster.stop(host);
    assert(
      ["exit", "unhandled"].includes(await cluster.settle(asked) as string),
    );
    await cluster.advance(2_000);
    assert.match(
      JSON.stringify(cluster.events),
      /message_dropped|newer version/,
    );
  },
);

testBeside(
  kinds,
  "the events of a caller on 0.12.0 wait too",
  async (cluster, earlier) => {
    const caller = await cluster.start({}, earlier),
      actor = cluster.actorAt(caller);
    const host = await cluster.startHost(shop());
    actor.send({ type: "buy", n: 1 });
    const asked = actor.ask({ type: "buy", n: 2 }).catch((error) =>
      error.message
    );
    await cluster.advance(1_000);
    cluster.actorAt(host).send({ type: "open" });
    // That release can't wait for a durable actor's later answer, and says so.
    if (cluster.kind === "durable") {
      assert.match(
        await cluster.settle(asked),
        /too old|newer|upgrade/i,
      );
    } else assert.equal(await cluster.settle(asked), 2);
    await cluster.advance(500);
    assert.deepEqual((await cluster.contextOf(actor)).log, [1, 2]);
  },
);

testBeside(
  kinds,
  "a host on 0.12.0 isn't disturbed by callers that give up",
  async (cluster, earlier) => {
    const actor = cluster.actorAt(await cluster.startCaller());
    await cluster.startHost(version("1"), {}, earlier);
    await cluster.settle(actor.ask({ type: "open" }));
    cluster.sim.network.setConditions({ delayMsMin: 50, delayMsMax: 50 });
    cluster.events.length = 0;
    const abort = new AbortController();
    cluster.sleep(20).then(() => abort.abort());
    const asks = [
      actor.ask({ type: "buy", n: 1 }, { signal: abort.signal }),
      actor.ask({ type: "buy", n: 2 }, { timeoutMs: 20 }),
      actor.ask({ type: "buy", n: 3 }),
    ];
    assert.deepEqual(await cluster.outcomes(asks), [
      "AbortError",
      "timeout",
      3,
    ]);
    await cluster.advance(15_000);
    assert.deepEqual(cluster.events, []);
  },
);
