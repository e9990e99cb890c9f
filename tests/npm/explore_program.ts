/**
 * Searches with `explore` that any test runner can run. It imports nothing from the tests, so that a project can have a copy.
 *
 * @module
 */
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { effectId } from "rookery/durable";
import { explore, type StartCluster } from "rookery/sim";
import { createMachine, fromPromise } from "xstate";

/** Compares with the assertions of a test runner. */
type Equal = (actual: number, expected: number) => void;

interface Shop {
  /** Makes a new idempotency key for each attempt. */
  readonly hasBug: boolean;
  /** These get the number of charges. */
  readonly inBank?: (count: number) => void;
  readonly atEnd?: (count: number) => void;
}

function search({ hasBug, inBank, atEnd }: Shop): Promise<void> {
  async function test(start: StartCluster): Promise<void> {
    const charges = new Set<string>();
    const cluster = await start({
      async shop({ world, store, call }) {
        const charge = fromPromise(({ self }) => {
          const key = hasBug ? crypto.randomUUID() : effectId(self);
          return call("bank", () => {
            charges.add(key);
            inBank?.(charges.size);
          });
        });
        const order = createMachine(
          {
            initial: "paying",
            states: {
              paying: {
                invoke: { src: "charge", onDone: "over", onError: "over" },
              },
              over: {},
            },
          },
          { actors: { charge } },
        );
        const node = await startNode(
          { topologies: {}, durable: { store } },
          world,
        );
        node.host("order", order, {
          work: { charge: { attempts: 4, pauseMs: 10 } },
        });
        return node;
      },
    });
    await cluster.request((node) => node.actor("order", "42").create());
    await cluster.eventually(() => atEnd?.(charges.size));
  }
  const options = { faults: ["drop"], limitMs: 5_000 } as const;
  return explore(
    test,
    hasBug ? options : {
      ...options,
      runs: 2,
      replay: "seed 1; drop this 1000ms after call bank #1",
    },
  );
}

const story = /Failed after one fault[^]*FAULT.*after call bank #1[^]*Replay/;

export async function findsBugAndPassesTwin(equal: Equal): Promise<void> {
  const atEnd = (count: number): void => equal(count, 1);
  await assert.rejects(search({ hasBug: true, atEnd }), story);
  await search({ hasBug: false, atEnd });
}

/** The order's `onError` handles the failed assertion, so only `explore` can report it. */
export async function reportsAssertionInFake(equal: Equal): Promise<void> {
  await assert.rejects(
    search({ hasBug: true, inBank: (count) => equal(count, 1) }),
    story,
  );
}

/** Call it under fake timers. */
export async function worksOrRefuses(equal: Equal): Promise<void> {
  await search({ hasBug: false, atEnd: (count) => equal(count, 1) })
    .catch((error) => {
      assert.match(error.message, /^explore can't run .*fake timers/);
    });
}
