/**
 * Builds the subtree of a node with a store.
 *
 *     durable         one_for_one
 *     ├── store       whether the store works
 *     ├── lease       renews this process's lease, and revokes those that have run out
 *     ├── poller      fetches messages and changes
 *     ├── scanner     wakes actors that are due
 *     ├── dispatcher  starts work that waits for limits
 *     ├── indexer     fills new fields in for existing actors
 *     └── cleaner     deletes old actors and receipts
 *
 * @module
 */
import { fromCallback } from "xstate";
import { dutyMachine } from "../../actors/durable/duty.ts";
import { storeMachine } from "../../actors/durable/store.ts";
import { type ChildSpec, supervisor } from "../otp/mod.ts";
import type { Duty } from "./duty.ts";
import type { Replica } from "./replica.ts";
import type { StoreHealth } from "./store/health.ts";

export function durableChild({ access, duties }: Replica): ChildSpec {
  const children = [
    storeChild(access.health),
    ...Object.entries(duties).map(([id, duty]) => dutyChild(id, duty)),
  ];
  return {
    id: "durable",
    logic: supervisor({ id: "durable", strategy: "one_for_one", children }),
  };
}

function storeChild(known: StoreHealth): ChildSpec {
  const health = fromCallback(({ sendBack }) => {
    const report = (): void =>
      sendBack(
        known.isFailing
          ? { type: "store.failed", reason: known.reason }
          : { type: "store.ready" },
      );
    if (known.isKnown) report();
    return known.listen(report);
  });
  return { id: "store", logic: storeMachine.provide({ actors: { health } }) };
}

function dutyChild(id: string, duty: Duty): ChildSpec {
  const rounds = fromCallback(({ receive, sendBack }) => {
    const stopped = new AbortController();
    const wake = duty.wake = (): void => sendBack({ type: "duty.wake" });
    receive(async () =>
      sendBack({ type: "round.ended", round: await duty.run(stopped.signal) })
    );
    return () => {
      stopped.abort();
      if (duty.wake === wake) duty.wake = () => {};
    };
  });
  return { id, logic: dutyMachine.provide({ actors: { rounds } }) };
}
