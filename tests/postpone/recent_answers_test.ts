/**
 * A node that waits for many answers of a durable actor asks only what has been answered since its last question. Its callers
 * get the same answers as if it named all their tags: none waits for a request that the stored state no longer owes.
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { postpone, reply } from "rookery";
import { forEachSeed } from "rookery/sim";
import { enqueueActions, fromPromise } from "xstate";
import { LateReplies } from "../../src/durable/actor/late_replies.ts";
import {
  RecentAnswers,
  type Settled,
} from "../../src/durable/actor/recent_answers.ts";
import { type Delivery, Sender } from "../../src/durable/caller/sender.ts";
import type { Answers } from "../../src/durable/format/message.ts";
import { parseRecord } from "../../src/durable/format/record.ts";
import { loadWhole } from "../../src/durable/store/backlog_reads.ts";
import { RewindingStore } from "../durable/rewinding_store.ts";
import { seedsOf } from "../support/sim_scenario.ts";
import { intercepted, lostAnswer } from "../support/store_link.ts";
import { type Actor, Cluster, name, outcomeOf, upTo } from "./cluster.ts";
import {
  account,
  answer,
  change,
  eventsOf,
  machineOf,
  patient,
  type Step,
} from "./machines.ts";
import { testStores } from "./stores.ts";

/** Counts what the questions of all nodes name and get, and may delay them. With `ignoresCursor`, one loses its `after`. */
function watchQuestions(ignoresCursor = () => false) {
  const { send } = Sender.prototype;
  const seen = {
    tags: 0,
    recent: 0,
    delay: (send: () => void, _from: string): unknown => send(),
  };
  Sender.prototype.send = function (delivery: Delivery) {
    const { message, done } = delivery;
    if (message.control !== "answers") return send.call(this, delivery);
    const { after: _, ...plain } = message;
    seen.tags += message.tags.length;
    const watched: Delivery = {
      ...delivery,
      message: ignoresCursor() ? plain : message,
      done(outcome, ...rest) {
        const { recent } = Object(outcome) as Partial<Answers>;
        seen.recent += recent?.length ?? 0;
        done(outcome, ...rest);
      },
    };
    seen.delay(() => send.call(this, watched), delivery.from);
    // No question is ever cancelled.
    return () => {};
  };
  return Object.assign(seen, {
    [Symbol.dispose]: () => void (Sender.prototype.send = send),
  });
}

/**
 * `serve` answers the asks that it names, each with its `n` and `size` further characters. Until then, a `wait` is kept in the
 * context, and a `buy` or a `look` is postponed. A `look` gets the snapshot.
 */
function desk() {
  const isUnserved = ({ context, event }: Step) =>
    !context.served.includes(event.n);
  const text = (n: number, { size }: Step["context"]) =>
    `${n} ${"x".repeat(size)}`;
  const answerAtOnce = answer(({ context, event }) => text(event.n, context));
  const postponed = { ...postpone, guard: isUnserved };
  return machineOf({
    context: { kept: {}, served: [], size: 0 },
    on: {
      wait: {
        actions: change(({ context, event }) => ({
          kept: { ...context.kept, [event.n]: event.reply },
        })),
      },
      buy: [postponed, { actions: answerAtOnce }],
      look: [postponed, { actions: change(() => ({})) }],
      serve: {
        actions: enqueueActions(({ context, event, enqueue }) => {
          const { all, size = 0 } = event as Step["event"],
            kept = { ...context.kept };
          for (const n of all.filter((n: number) => kept[n])) {
            const to = kept[n];
            enqueue(reply(() => text(n, { size }), { to: () => to }) as never);
            delete kept[n];
          }
          enqueue.assign({ kept, size, served: [...context.served, ...all] });
        }),
      },
      fail: {
        actions: change(() => {
          throw new Error("refused");
        }),
      },
    },
  });
}

/** Asks, and notes each outcome under the event's `n`: the number in a reply, "snapshot", or the code of an error. */
function askInto(
  outcomes: Map<number, unknown>,
  actor: Actor,
  event: { type: string; n: number },
  id?: string,
): void {
  void outcomeOf(actor.ask(event, { ...patient, ...id && { id } })).then((it) =>
    outcomes.set(
      event.n,
      typeof it === "object" ? "snapshot" : parseInt(`${it}`) || it,
    )
  );
}

testStores(
  "150 waiting callers are answered in their order, and their node names each tag only a few times",
  async (cluster) => {
    const late = reply((({ context }: Step) => context.n) as never, {
      to: (({ context }: Step) => context.caller) as never,
    });
    const keep = change(({ event }) => ({ n: event.n, caller: event.reply }));
    const { actor } = await cluster.run(
      account(cluster.work(5), [keep, late]),
    );
    using seen = watchQuestions();
    const outcomes = new Map<number, unknown>();
    for (const event of eventsOf("deposit", upTo(150))) {
      askInto(outcomes, actor, event);
      if (event.n > 100) await cluster.advance(2);
    }
    await cluster.advance(5_000);
    assert.deepEqual([...outcomes], upTo(150).map((n) => [n, n]));
    // With all open tags in each question, it was 12,000.
    assert(seen.tags < 750, `${seen.tags} tags`);
  },
);

Deno.test("after the database has gone back to the same seq, the caller of a lost request gets an error", async () => {
  const past = new RewindingStore();
  await using cluster = new Cluster("durable", { link: () => past.unaware() });
  const { actor } = await cluster.run(desk());
  const other = cluster.actorAt(await cluster.startCaller());
  await cluster.meet();
  const outcomes = new Map<number, unknown>();
  for (const event of eventsOf("wait", upTo(40))) {
    askInto(outcomes, event.n % 2 ? actor : other, event);
  }
  await cluster.advance(100);
  using seen = watchQuestions();
  let first: string | undefined;
  seen.delay = (send, from) => (first ??= from, send());
  const { writes } = past;
  askInto(outcomes, actor, { type: "wait", n: 41 });
  await cluster.advance(100);
  // The first node asks again only when the host keeps answers for the other, from the same seq.
  const held: (() => void)[] = [];
  seen.delay = (send, from) => from === first ? held.push(send) : send();
  past.goBack(past.writes - writes);
  askInto(outcomes, other, { type: "wait", n: 42 });
  await cluster.advance(10_000);
  seen.delay = (send) => send();
  held.forEach((send) => send());
  await cluster.advance(1_000);
  assert.deepEqual([...outcomes.keys()], [41]);
});

Deno.test("many waiting callers learn at once that their actor is parked", async () => {
  await using cluster = new Cluster("durable", { connectsDirectly: true });
  const sync = fromPromise(() => Promise.reject(new Error("down")));
  const machine = machineOf(
    {
      initial: "open",
      on: { buy: postpone },
      states: {
        open: { on: { close: "closing" } },
        closing: { invoke: { src: "sync" } },
      },
    },
    { sync },
  );
  const work = { sync: { attempts: 2, pauseMs: 100 } };
  const { actor } = await cluster.run(machine, { work });
  const outcomes = new Map<number, unknown>();
  for (const event of eventsOf("buy", upTo(30))) {
    askInto(outcomes, actor, event);
  }
  await cluster.advance(100);
  actor.send({ type: "close" });
  await cluster.advance(1_000);
  assert.deepEqual([...outcomes.values()], Array(30).fill("parked"));
});

// Crashes park an actor as it is loaded, so the questions of two nodes in that turn may still have the stored cursor.
Deno.test("a parked actor never says that nothing has happened since a cursor", () => {
  const actor = {
    host: { references: {} },
    stored: { owed: upTo(30).map((n) => ({ tag: `${n}` })) },
    heldIfAny: {},
    cursor: "7 stamp",
    isParked: false,
  };
  const late = new LateReplies(actor as never), cursor = late.keepRecent()!;
  assert.deepEqual(late.settledAfter(cursor), []);
  actor.isParked = true;
  assert.equal(late.settledAfter(cursor), undefined);
});

Deno.test("an actor tells all outcomes since a cursor, unless it would keep more appends than it owes requests", () => {
  const append = fc.record({ isAsked: fc.boolean(), count: fc.nat(2) });
  const appends = fc.array(append, { maxLength: 40, size: "max" });
  fc.assert(fc.property(appends, fc.nat(20), (appends, owed) => {
    const recent = new RecentAnswers("0");
    const made = appends.map(({ isAsked, count }, at) => {
      const cursor = isAsked ? recent.giveCursor() : undefined;
      const settled = upTo(count)
        .map((n): Settled => [`${at} ${n}`, { type: "done" }]);
      recent.add(`${at + 1}`, settled, owed);
      return { cursor, settled };
    }).filter(({ cursor, settled }) => cursor || settled.length > 0);
    made.forEach(({ cursor }, at) => {
      if (!cursor) return;
      const since = made.slice(at), all = since.flatMap((it) => it.settled);
      assert.deepEqual(
        recent.after(cursor, []),
        since.length > owed ? undefined : all,
      );
    });
  }));
});

const trialName =
  "under kills, rewinds, deletions and hosts that can't tell, exactly the callers of owed requests still wait";

Deno.test(trialName, async () => {
  await forEachSeed(seedsOf(trialName, { count: 32 }), async (seed) => {
    const past = new RewindingStore();
    let below = (_end: number): number => 1, isCalm = true;
    await using cluster = new Cluster("durable", {
      seed,
      connectsDirectly: true,
      link: () =>
        intercepted(
          past.connection(),
          (call, method) =>
            method === "append" && !isCalm && below(20) === 0
              ? lostAnswer(call)
              : call(),
        ),
    });
    const hosts = [
      await cluster.startHost(desk()),
      await cluster.startHost(desk()),
    ];
    const callers = [await cluster.startCaller(), await cluster.startCaller()];
    const actors = callers.map((node) => cluster.actorAt(node));
    await cluster.meet();
    const { random } = cluster.sim.host("10.0.9.9");
    below = (end) => random.bytes(1)[0]! % end;
    using seen = watchQuestions(() => !isCalm && below(10) === 0);
    // A retry with the same id, from the other node, waits for a tag of the first.
    const outcomes = new Map<number, unknown>(),
      retries = new Map<number, unknown>();
    const asked: number[] = [], retried: number[] = [], unserved: number[] = [];
    const types = ["wait", "buy", "look"];
    /** Requests up to this one may have been lost. */
    let lastLost = 0;

    const ask = async (count: number): Promise<void> => {
      const again: (() => void)[] = [];
      for (const _ of upTo(count)) {
        const n = asked.length + 1, event = { type: types[n % 3]!, n };
        const at = below(2), id = below(8) === 0 ? `id ${n}` : undefined;
        asked.push(n);
        unserved.push(n);
        askInto(outcomes, actors[at]!, event, id);
        if (!id) continue;
        retried.push(n);
        again.push(() => askInto(retries, actors[1 - at]!, event, id));
      }
      await cluster.advance(below(20));
      again.forEach((retry) => retry());
    };
    const compare = async (): Promise<void> => {
      isCalm = true;
      await cluster.advance(40_000);
      const stored = await loadWhole(past.unaware(), `${name}/1`);
      const { machine } = parseRecord(stored!.state) as Step["context"];
      const owed = [
        ...Object.keys(machine?.snapshot.context.kept ?? {}).map(Number),
        ...(machine?.postponed?.[""] ?? []).map(({ event }: Step) => event.n),
      ];
      for (
        const [all, got] of [[asked, outcomes], [retried, retries]] as const
      ) {
        for (const n of all) {
          if (!got.has(n)) assert(owed.includes(n), `${n} waits in vain`);
          else if (n > lastLost) {
            assert(!owed.includes(n), `${n} is still owed`);
            assert.equal(got.get(n), n % 3 === 2 ? "snapshot" : n);
          } else if (typeof got.get(n) === "number") {
            assert.equal(got.get(n), n);
          }
        }
      }
    };

    await ask(90);
    for (const step of upTo(48)) {
      const fault = isCalm ? -1 : below(30);
      if (fault === 0) {
        cluster.kill(hosts.shift()!);
        hosts.push(await cluster.startHost(desk()));
      } else if (fault === 1) {
        past.goBack(Math.min(1 + below(6), past.writes));
        lastLost = asked.length;
      } else if (fault === 2) {
        await cluster.settle(callers[0]!.actor(name, "1").delete());
        lastLost = asked.length;
        await ask(60);
      } else if (fault === 3 || fault === 4) {
        void outcomeOf(actors[0]!.ask({ type: "fail" }));
      }
      const all = upTo(1 + below(3)).flatMap(() =>
        unserved.splice(below(unserved.length), 1)
      );
      // Long answers exceed what the actor keeps.
      const size = !isCalm && below(8) === 0 ? 30_000 : 0;
      actors[below(2)]!.send({ type: "serve", all, size });
      await ask(below(4));
      if (step % 12 > 0) continue;
      await compare();
      isCalm = false;
    }
    assert(seen.recent > 0, "no question has got recent answers");
  });
});
