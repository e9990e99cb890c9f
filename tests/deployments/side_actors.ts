/**
 * Two more types that each random release hosts, and their models. Both depend on the name of the release's field.
 *
 * - `job` is durable, and takes that field from its input. It exists only if its first context fits its schema.
 * - `alarm` has one timer, whose event has that name. The timer rings or is reported. A durable alarm also keeps it then.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { postpone } from "rookery";
import * as v from "valibot";
import { assign, createMachine, raise, sendTo } from "xstate";
import { findRefused } from "../../src/durable/operate/refused.ts";
import { saved, type SavingNodes } from "../keyed/saved/nodes.ts";
import type { Release } from "./releases.ts";

function alarmOf(field: string): unknown {
  const delay = ({ event }: any) => event.delay;
  const set = { actions: raise({ type: field }, { delay }) };
  const ring = { actions: assign({ rung: (it: any) => it.context.rung + 1 }) };
  const context = { rung: 0 }, on = { set, [field]: ring };
  const child = createMachine({ context, on } as any);
  return createMachine({
    version: "1",
    context,
    invoke: { id: "child", src: "child" },
    initial: "open",
    on: {
      ...on,
      setChild: {
        actions: (sendTo as any)("child", ({ event }: any) => ({
          type: "set",
          delay: event.delay,
        })),
      },
    },
    states: {
      open: { on: { setClosed: { ...set, target: "closed" } } },
      closed: { on: { [field]: postpone }, after: { 6_000: "open" } },
    },
  } as any, { actors: { child } });
}

export class SideActors {
  readonly #all: SavingNodes;
  readonly #isSaved: boolean;
  readonly #random;
  /** The keys of the alarms whose timer was acknowledged. */
  readonly #alarms: string[] = [];
  /** For each creation: its key, its input's field, and its outcome. */
  readonly #jobs: [string, string, any][] = [];
  #keys = 0;

  constructor(all: SavingNodes, isSaved: boolean) {
    this.#all = all;
    this.#isSaved = isSaved;
    this.#random = all.sim.random.fork("side actors");
  }

  host(node: any, { field }: Release): void {
    node.host("alarm", alarmOf(field), this.#isSaved ? saved : {});
    const context = ({ input }: any) => ({ field, size: input[field] });
    node.host("job", createMachine({ context }), {
      context: v.object({ size: v.number(`no ${field}.`) }),
      requireCreate: true,
    });
  }

  /** Creates a job with the input of a random release, and sets an alarm. */
  call(node: any, releases: readonly Release[]): Promise<unknown> {
    const below = (n: number): number => Math.floor(this.#random.next() * n);
    const key = `${this.#keys++}`,
      { field } = releases[below(releases.length)]!;
    const type = ["set", "setChild", "setClosed"][below(3)];
    const note = (outcome: unknown) => this.#jobs.push([key, field, outcome]);
    return Promise.all([
      node.actor("job", key).create({ [field]: 1 }).then(note, note),
      node.actor("alarm", key).ask({ type, delay: below(5_000) }).then(
        () => this.#alarms.push(key),
        ({ code }: any) => assert.match(code, /timeout|stopped|no/),
      ),
    ]);
  }

  /** `node` is the only host. */
  async check(node: any): Promise<void> {
    const all = this.#all;
    for (const [key, field, outcome] of this.#jobs) {
      const row = await all.store.load(`job/${key}`);
      const context = row && JSON.parse(row.state).machine?.snapshot.context;
      const expected = /schema:.* no (\w+)\./s.exec(outcome.message)?.[1];
      if (context || !(outcome instanceof Error)) {
        assert.deepEqual([context, expected], [{ field, size: 1 }, undefined]);
      } else if (expected) assert.notEqual(expected, field);
      else assert.match(Object(outcome).code, /timeout|stopped|no/);
    }
    const load = (key: string) =>
      all.settle(node.actor("alarm", key).snapshot());
    // The timers of a saved actor may wait for its next call.
    for (const key of this.#alarms) await load(key);
    await all.pass(12_000);
    const drops = all.seen("message_dropped")
      .filter(({ reason }) => reason === "no state handles it");
    for (const key of this.#alarms) {
      const id = `alarm/${key}`, { state } = await all.store.load(id);
      const rung = state.match(/"rung":[1-9]/g)?.length ?? 0;
      const isReported = drops.some(({ to }) => `${to}/`.startsWith(`${id}/`));
      const dropped = this.#isSaved
        ? Number(isReported)
        : (await findRefused(all.store, id)).length;
      assert.equal(rung + dropped, 1, `${id} has rung ${rung} times`);
      assert.ok(rung || isReported, `${id} wasn't reported`);
    }
  }
}
