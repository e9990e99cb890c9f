// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { deposit, served } from "./world.ts";

/** Ann's page, whose next request arrives, but loses its answer. Later ones fail until `world.back` names a cookie. */
async function cutOff(options: object) {
  const world = await served(options);
  let cookie = "ann", link = "up";
  const client = world.client();
  world.network = async (request, pass) => {
    if (link === "down") throw new TypeError("offline");
    request.headers.set("user", cookie);
    const response = await pass();
    if (link === "up") return response;
    link = "down";
    await response.text();
    throw new TypeError("offline");
  };
  await world.settle(client.actor("account", "1").snapshot());
  link = "breaks";
  return Object.assign(world, {
    page: client,
    back: (user: string) => void ([cookie, link] = [user, "up"]),
    cents: async () => (await world.settle(world.own.snapshot())).context.cents,
  });
}

const outcomeOf = (call: Promise<unknown>): Promise<any> =>
  call.then(() => "ok", (error) => error);

for (const options of [{}, { batches: true }]) {
  for (const operation of ["ask", "send"] as const) {
    for (const next of ["ann", "bob"]) {
      Deno.test(`a retry of Ann's ${operation} with the cookie of ${next} counts once, with ${JSON.stringify(options)}`, async () => {
        await using world = await cutOff(options);
        const actor = world.page.actor("account", "1");
        const call = outcomeOf(actor[operation](deposit));
        await world.pass(5_000);
        world.back(next);
        const outcome = await world.settle(call);
        if (next === "ann") assert.equal(outcome, "ok");
        else {
          assert.deepEqual(
            [outcome.code, outcome.isUncertain],
            ["closed", true],
          );
          const again = outcomeOf(
            actor[operation](deposit, { id: outcome.id }),
          );
          assert.equal((await world.settle(again)).code, "closed");
        }
        assert.equal(await world.cents(), 5);
        await world.settle(actor.send(deposit));
        assert.equal(await world.cents(), 10);
      });
    }
  }
}

Deno.test("a retry of create doesn't run as the next user", async () => {
  await using world = await cutOff({});
  const call = outcomeOf(world.page.actor("account", "2").create({}));
  await world.pass(5_000);
  world.back("bob");
  const { code, isUncertain } = await world.settle(call);
  assert.deepEqual([code, isUncertain], ["closed", true]);
});
