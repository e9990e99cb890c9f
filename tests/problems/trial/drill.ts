/**
 * The rules of a drill. In an incident, also amid noise:
 *
 * 1. The log names subject and cause in time, although nobody reads the table.
 * 2. The table names them too, without secret or payload. Six minutes later, a problem is critical exactly if it should page.
 *    A problem that pages must still have its subject and cause in the table.
 * 3. At most 11 minutes after the repair, the problem is gone.
 *
 * A healthy scene never has a critical problem. `ROOKERY_SEED=1` plays all scenes.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  inFullRun,
  isFullRun,
  sceneSeed,
  seedOf,
} from "../../support/sim_scenario.ts";
import { A, B, C, Scene } from "../scene.ts";

const givenSeed = Deno.env.get("ROOKERY_SEED");
export const seed: number = sceneSeed;

/** A line of these tests in a stack. In the bundles for Node and Bun, their code can be in any file. */
const ownPlace = /tests\/problems\/.*\.ts:\d|rookery-bundles-.*\.js:\d/;

/** A scene takes a second, so an ordinary run plays an eighth of them. The gate picks others for each version. */
export function sometimes(
  name: string,
  oneIn = 8,
): ReturnType<typeof inFullRun> {
  return inFullRun(
    name,
    isFullRun || givenSeed !== undefined || seedOf(name) % oneIn === 0,
  );
}

/** `isBroken` is set between these. */
interface Fault {
  begin?(): unknown;
  repair?(): unknown;
}

export interface Incident {
  /** All must match the `fieldsOf` one problem. */
  readonly says: readonly RegExp[];
  readonly hasPlace?: boolean;
  readonly withinS: number;
  /** The kind that becomes critical. */
  readonly pages: string | false;
  build(scene: Scene): Promise<Fault | void>;
}

/** Lets time pass, and checks all nodes meanwhile. */
export type Watch = (seconds: number) => Promise<void>;

export function incidents(all: Readonly<Record<string, Incident>>): void {
  for (const [name, incident] of Object.entries(all)) {
    Deno.test(sometimes(name), async () => {
      await rehearse(incident, true);
      if (isFullRun) await rehearse(incident, false);
    });
  }
}

export function healthy(
  all: Readonly<Record<string, (scene: Scene, watch: Watch) => Promise<void>>>,
): void {
  for (const [name, play] of Object.entries(all)) {
    Deno.test(sometimes(`no page: ${name}`), async () => {
      const s = new Scene(seed);
      await play(s, async (seconds) => {
        for (let left = seconds; left > 0; left -= 30) {
          await s.pass(Math.min(30, left));
          for (const member of s.members) {
            const { critical, rows } = await s.look(member);
            assert.deepEqual(critical, [], rows.join("\n"));
          }
        }
      });
    });
  }
}

export function cut({ sim: { network } }: Scene): Fault {
  return {
    begin: () => network.partition([[A], [B, C]]),
    repair: () => network.heal(),
  };
}

async function rehearse(
  { says, hasPlace, withinS, pages, build }: Incident,
  isNoisy: boolean,
): Promise<void> {
  const s = new Scene(seed), fault = await build(s);
  const matches = (text: string): boolean =>
    says.every((part) => part.test(text.split("\n")[0]!));
  const told = (what: string): string =>
    [what, ...s.log.filter((it) => !/game|guest/.test(it))].join("\n");
  if (isNoisy) await s.noise();
  await s.pass(30);
  s.members[0]!.logged.length = 0;
  s.isBroken = true;
  await fault?.begin?.();
  await s.pass(withinS);
  const entries = s.log.filter(matches);
  assert(entries.length > 0, told("The log lacks it"));
  if (hasPlace) assert.match(entries.join(), ownPlace);
  assert((await s.look()).rows.some(matches), told("The table lacks it"));
  s.isLoud = false;
  for (const seconds of [0, 120, 180, 60]) {
    await s.pass(seconds);
    const { critical, rows } = await s.look();
    assert.doesNotMatch(rows.join(), /HUSH|\.ts:\d/);
    if (!pages) assert.deepEqual(critical, [], told(`${critical} pages`));
  }
  if (pages) {
    const { critical, rows } = await s.look();
    assert(critical.includes(pages), told(`Critical: ${critical}`));
    assert(rows.some(matches), told("The table lacks it when it pages"));
  }
  s.isBroken = false;
  await fault?.repair?.();
  for (const seconds of [60, 260, 100, 240]) {
    await s.pass(seconds);
    const { critical, rows } = await s.look();
    if (critical.length === 0 && !rows.some(matches)) return;
  }
  assert.fail(told("It outlasts the repair"));
}
