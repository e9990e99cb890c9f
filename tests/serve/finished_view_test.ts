// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { optimistic, prerendered } from "rookery/client";
import { served } from "./world.ts";

const stores: Record<string, (actor: any) => any> = {
  plain: (actor) => actor,
  optimistic: (actor) => optimistic(actor, () => ({})),
  prerendered: (actor) => prerendered(actor, undefined),
};

for (const [name, storeOf] of Object.entries(stores)) {
  Deno.test(`${name}: a component's view of a finished actor follows a change of user`, async () => {
    let user = "ann", shown: string | undefined;
    await using world: any = await served(
      {},
      {
        authorize: ({ request }: any) => request.headers.get("user") === "ann",
        view: () => ({}),
      },
    );
    const client = world.client(() => user),
      actor = client.actor("account", "1");
    // This is how Vue subscribes.
    const noop = (): void => {};
    const subscription = storeOf(actor).subscribe({
      next: (view: any) => shown = view?.status,
      error: noop,
      complete: noop,
    });
    await world.settle(actor.send({ type: "close" }));
    for (const next of ["bob", "ann", "ann"]) {
      await world.pass(1_000);
      assert.equal(shown, user === "ann" ? "done" : undefined);
      user = next, client.reconnect();
      assert.equal(shown, undefined);
    }
    await world.pass(1_000);
    subscription.unsubscribe();
    client.reconnect();
    assert.equal(shown, "done");
  });
}
