/**
 * Deploys, rolls back, kills and mixes versions of one type, cuts hosts off from the store, and compares lists with a model. The rules:
 *
 * 1. On a host, `list`, `count` and `fromList` give what its `migrate` and `index` make of each actor.
 * 2. With more actors than fit on a page of the indexer, that holds once it has had the time to find a difference.
 * 3. Once all hosts have the same code, a node that hosts nothing gets their results too. It may also see a field that they have removed.
 * 4. No list changes the stored machine of an actor, or its time of change.
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromList } from "rookery/durable";
import { SeededRandom } from "rookery/sim";
import { assign, createMachine } from "xstate";
import { SavingNodes } from "../keyed/saved/nodes.ts";
import { isFullRun, scenario, someOf } from "../support/sim_scenario.ts";

/** The names of the three phases. Version 2 renames two of them, and version 3 swaps two names. */
const phases: Record<string, readonly string[]> = {
  1: ["waiting", "busy", "gone"],
  2: ["resting", "busy", "left"],
  3: ["busy", "resting", "left"],
};

/** Version 3 stores the name in capitals. */
const spelt = (version: string, name: string | null) =>
  name && (version === "3" ? name.toUpperCase() : name.toLowerCase());

const LEASE_MS = 5_000;

const names = ["ann", "bob", "zoë", null];

const functions: readonly (((snapshot: any) => unknown) | undefined)[] = [
  ({ context }) => context.name,
  (e) => e.context.name,
  ({ context }) => context.name?.[0],
  ({ context }) => context.name.length,
  undefined,
];

interface Code {
  readonly version: string;
  readonly read: typeof functions[number];
}

function machineOf(version: string) {
  const [first, second, last] = phases[version] as [string, string, string];
  const on = Object.fromEntries(
    phases[version]!.map((state, at) => [`to${at}`, {
      target: `.stay.${state}`,
      actions: assign({ name: ({ event }: any) => spelt(version, event.name) }),
    }]),
  );
  return createMachine({
    version,
    context: { name: "" },
    type: "parallel",
    on,
    states: {
      stay: {
        initial: first,
        states: { [first]: {}, [second]: {}, [last]: { type: "final" } },
      },
      bill: { initial: "paid", states: { paid: { type: "final" } } },
    },
  } as any);
}

function optionsOf({ version, read }: Code) {
  return {
    index: { ...read && { name: read }, kind: () => "guest" },
    migrate(stored: any, from: string) {
      if (!phases[from]) throw new Error(`Unknown version ${from}`);
      const stay = phases[version]![phases[from].indexOf(stored.value.stay)];
      const context = { name: spelt(version, stored.context.name) };
      return { ...stored, context, value: { ...stored.value, stay } };
    },
  };
}

/** Undefined if the field matches nothing. */
function fieldOf({ version, read }: Code, name: string | null): unknown {
  const context = { name: spelt(version, name) };
  if (name === null && read === functions[3]) return undefined;
  return read && (read({ context }) ?? null);
}

async function trial(seed: number, isSaved: boolean, size: number) {
  const random = new SeededRandom(seed);
  const pick = <Item>(all: readonly Item[]): Item =>
    all[Math.floor(random.next() * all.length)]!;
  await using all = new SavingNodes(seed);
  const actors = new Map<string, { phase: number; name: string | null }>();
  const hosts: { node: any; code: Code; live?: any }[] = [];
  const watched = { state: "stay.busy", limit: 1_000 };

  const deploy = async (code: Code): Promise<void> => {
    const node = await all.withStore();
    const kind = isSaved ? { store: { everyMs: 100 }, idleMs: 1_000 } : {};
    node.host("room", machineOf(code.version), { ...optionsOf(code), ...kind });
    const host: typeof hosts[number] = { node, code };
    hosts.push(host);
    if (size < 100) await check(node, code);
    const board = `board${node.name.replace(/\D/g, "")}`;
    const inMemory = { store: false, idleMs: 1_000 };
    node.host(board, fromList("room", () => watched), inMemory);
    node.actor(board, "a").subscribe((snapshot: any) => host.live = snapshot);
    // The others learn of it from its lease.
    await all.pass(1_500);
  };

  const write = async (keys: readonly string[]): Promise<void> => {
    await all.settle(Promise.all(keys.map(async (key) => {
      const actor = pick(hosts).node.actor("room", key);
      if (actors.get(key)?.phase === 2) {
        return actors.delete(key) && await actor.delete();
      }
      const phase = pick([0, 1, 2]), name = pick(names);
      actors.set(key, { phase, name });
      await actor.ask({ type: `to${phase}`, name });
    })));
    await all.pass(300);
  };

  const rowsOf = (code: Code, { state, status, where }: any) =>
    [...actors].map(([key, { phase, name }]) => {
      const field = fieldOf(code, name);
      return {
        key,
        status: phase === 2 ? "done" : "active",
        state: `bill.paid, stay.${phases[code.version]![phase]}`,
        fields: { ...field !== undefined && { name: field }, kind: "guest" },
      };
    }).filter((row) =>
      row.state.includes(state ?? "") &&
      row.status === (status ?? row.status) &&
      (!where || [where.name].flat().includes(row.fields.name))
    ).sort((a, b) => a.key < b.key ? -1 : 1);

  const plain = (rows: readonly any[]) =>
    rows.map(({ key, status, state, fields }) => (
      { key, status, state: state.split(", ").sort().join(", "), fields }
    )).sort((a, b) => a.key < b.key ? -1 : 1);

  const check = async (node: any, code: Code): Promise<void> => {
    const values = names.map((name) => fieldOf(code, name) ?? null);
    const name = pick([pick(values), [pick(values), pick(values)]]);
    const filter = {
      ...pick([{}, { state: `stay.${pick(phases[code.version]!)}` }]),
      ...pick([{}, {}, { status: pick(["active", "done"]) }]),
      ...code.read && pick([{}, { where: { kind: "guest", name } }]),
    };
    const order = pick([undefined, "newest", "oldest", "changed"]);
    const options = { ...filter, order, fields: true, limit: pick([3, 40]) };
    const expected = rowsOf(code, filter), found: unknown[] = [];
    const count = await all.settle(node.count("room", filter));
    let after: string | undefined;
    do {
      const page: any = await all.settle(
        node.list("room", { ...options, after }),
      );
      found.push(...page.actors);
      after = page.next;
    } while (after !== undefined && found.length <= size);
    const message = JSON.stringify([code.version, `${code.read}`, options]);
    assert.deepEqual(
      [message, count, plain(found)],
      [message, expected.length, expected],
    );
  };

  const stored = () =>
    Promise.all(keys.map(async (key) => {
      const [row] = await all.store.list({
        type: "room",
        ids: [`room/${key}`],
        limit: 1,
      });
      const state = row && (await all.store.load(row.id)).state;
      const { machine, bookkeeping } = JSON.parse(state ?? "{}");
      return [machine, bookkeeping?.version, row?.changedAtMs];
    }));

  const newCode = (): Code => ({
    version: pick([hosts[0]?.code.version ?? "1", pick(["1", "2", "3"])]),
    read: pick(functions),
  });

  const keys = Array.from({ length: size }, (_, n) => `${n}`);
  const codes = [newCode()];
  await deploy(codes[0]!);
  await write(keys);
  const reader = await all.withStore();
  for (let round = 0; round < 10; round++) {
    // Saved keys become idle.
    await all.pass(isSaved ? 2_500 : 0);
    const before = await stored();
    if (hosts.length < pick([2, 2, 3])) {
      codes.push(pick([newCode(), newCode(), pick(codes)]));
      if (pick([true, false, false])) {
        await all.settle(
          Promise.all(hosts.splice(0).map(({ node }) => node.stop())),
        );
      }
      await deploy(codes.at(-1)!);
    } else {
      const [{ node }] = hosts.splice(pick([0, 0, 1]), 1) as [any];
      if (pick([true, false, false])) {
        all.cut.add(node);
        all.sim.network.host(node.name.split("@")[1]).kill();
        await all.pass(LEASE_MS * 3);
      } else await all.settle(node.stop());
      await all.pass(pick([0, 600]));
    }
    if (pick([true, false, false, false])) {
      const { node } = pick(hosts);
      all.cut.add(node);
      await all.pass(pick([100, 1_500]));
      all.cut.delete(node);
      await all.pass(LEASE_MS);
    }
    if (size > 100) await all.pass(3_000);
    for (const { node, code } of hosts) await check(node, code);
    assert.deepEqual(await stored(), before);

    await write([...new Set([pick(keys), pick(keys), pick(keys)])]);
    if (size > 100) await all.pass(4_000);
    for (const { node, code } of hosts) await check(node, code);
    await all.pass(1_000);
    for (const { code, live } of hosts) {
      assert.deepEqual(
        [live.value, plain(live.context.actors)],
        ["live", rowsOf(code, watched)],
      );
    }
    const { code } = hosts[0]!;
    if (hosts.length === 1 && code.read) await check(reader, code);
  }
}

for (const isSaved of someOf("deployed lists", [false, true])) {
  for (const size of isFullRun ? [8, 130] : [8]) {
    const kind = isSaved ? "saved" : "durable";
    scenario(
      `lists of ${size} ${kind} actors follow the code through deployments`,
      (seed) => trial(seed, isSaved, size),
      { count: size < 100 ? 24 : 6 },
    );
  }
}
