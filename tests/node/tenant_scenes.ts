/**
 * Turns a scene on the stage of `tenant_stage.ts` into a test for each kind of actor.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any -- one machine serves as every kind of actor
import assert from "node:assert/strict";
import { Stage } from "./tenant_stage.ts";
import { type Kind, tenant } from "./tenants.ts";

/** Places, separated by commas, by what they see. "own+start" means that each of the two occurs. Other places aren't checked. */
export type Expected = Readonly<Record<string, string>>;

export const hosted: readonly Kind[] = ["keyed", "saved", "durable"];
export const stored: readonly Kind[] = ["saved", "durable"];
export const cluster = { distribution: { cookie: "test" } };
export const ofEvent = "guard, assign, action, async action";
export const ofTimer = "timer, action, promise, result";

/** Plays a scene, and checks that each expected place was reached and has seen exactly what is expected. */
export function scene(
  name: string,
  ofKinds: readonly Kind[],
  expected: Expected | ((kind: Kind) => Expected),
  play: (stage: Stage) => Promise<unknown>,
  { isReal = false } = {},
): void {
  for (const kind of ofKinds) {
    Deno.test(`${kind}: ${name}`, async () => {
      await using stage = new Stage(kind, isReal);
      await tenant.run("stranger", play, stage);
      const wanted = Object.entries(
        typeof expected === "function" ? expected(kind) : expected,
      )
        .flatMap(([verdict, places]) =>
          places.split(", ").map((place) => [place, verdict] as const)
        );
      const seen = wanted.map((
        [place],
      ) => [place, [...stage.verdicts.get(place) ?? []].sort().join("+")]);
      assert.deepEqual(Object.fromEntries(seen), Object.fromEntries(wanted));
    });
  }
}

/** Starts a second node, and stops the first, so that its keys move. Another tenant's request does both. */
export async function moveOn(stage: Stage, leaver: any): Promise<any> {
  const node = await stage.start(cluster);
  await stage.settle(tenant.run("dan", () => node.connect(leaver.name)));
  stage.verdicts.clear();
  stage.host(node, {}, "2");
  await stage.wait(500);
  await stage.settle(tenant.run("dan", () => leaver.stop()));
  return node;
}
