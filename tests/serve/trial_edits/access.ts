/**
 * Rules 7 and 8: a page edits offline, and its login or `authorize` has changed when it is back.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { optimistic } from "rookery/client";
import type { Trial } from "../trial/rules.ts";
import type { Cluster } from "./cluster.ts";
import { visitorOf } from "./pages.ts";

const troubles = ["none", "database", "expiry", "other user"] as const;

export async function changeAccess(
  trial: Trial,
  cluster: Cluster,
): Promise<void> {
  const { random, pass, check, sim } = trial, { logins, hooks } = cluster;
  const { client, actor, tunnel } = visitorOf(trial, cluster, "v");
  const store: any = optimistic(actor, () => ({}));
  store.subscribe({});
  let user = "v";
  for (let round = 0; round < 3; round++) {
    await pass(6_000);
    const trouble = troubles[random(troubles.length)], quota = 1 + random(4);
    const ids = Array.from({ length: 6 }, (_, n) => `v${round}.${n}`);
    const countedIn = ({ context }: any): string[] =>
      context.done.filter((id: string) => ids.includes(id));
    let isDown = trouble === "database";
    hooks.authorize = async ({ snapshot }) => {
      await trial.sleep(random(50));
      if (isDown) throw new Error("The database is down");
      return countedIn(await snapshot()).length < quota;
    };
    tunnel(5_000);
    const outcomes = ids.map((id) =>
      store.send({ type: "put", id }).then(() => "ok", ({ code }: any) => code)
    );
    if (trouble === "other user") user += "'";
    logins.set("v", trouble === "expiry" ? "" : user);
    await pass(15_000 + random(trouble === "expiry" ? 60_000 : 15_000));
    isDown = false;
    logins.set("v", user);
    const codes = await sim.settle(Promise.all(outcomes));
    const counted = countedIn(await sim.settle(cluster.room.snapshot()));
    const due = trouble === "other user" ? [] : ids.slice(0, quota);
    const refusal = trouble === "other user" ? "closed" : "forbidden";
    check(counted.length <= quota, `8: ${counted} exceed a quota of ${quota}`);
    check(
      `${counted}` === `${due}` &&
        codes.every((code, at) => code === (at < due.length ? "ok" : refusal)),
      `7: after "${trouble}", ${counted} have counted, with the outcomes ${codes}`,
    );
  }
  hooks.authorize = undefined;
  client.close();
  await pass(0);
}
