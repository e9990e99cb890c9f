/**
 * Fills an empty store with postponed events, owed replies and kept ids, and exits without stopping its node. See
 * ../../README.md.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import { eventually } from "../../../support/eventually.ts";
import { crashedAtMs, minuteMs } from "../bank.ts";
import { startOffice } from "./office.ts";

let attempts = 0;
const node = await startOffice(Deno.args[0]!, crashedAtMs, () => {
  attempts++;
  // The stack of an error would put the paths of this computer into the history.
  return Promise.reject("no line");
});

/** The test continues three minutes after the crash: between these two deadlines, and before that of the page's id. */
const patient = { timeoutMs: 60 * minuteMs },
  impatient = { timeoutMs: 2 * minuteMs };

const exposed = {
  events: ["visit"],
  authorize: () => true,
  view: () => ({}),
} as const;
const api = serve(
  node,
  { desk: exposed, savedDesk: exposed },
  { batches: true, identify: () => "ada" },
);
const page = connect("http://localhost/api", {
  fetch: (url, init) => api(new Request(url, init)),
});

// These asks are never answered, so nothing awaits them. If one rejects, the program fails.
for (const type of ["desk", "savedDesk", "lobby"] as const) {
  const actor = node.actor(type, "1");
  const visit = (name: string) => ({ type: "visit", name } as const);
  actor.send(visit("sent"));
  void actor.ask(visit("with id"), { id: "visit", ...impatient });
  void actor.ask(visit("patient"), patient);
  void actor.ask(visit("impatient"), impatient);
  actor.send(visit("sent later"));
  await sleep(1_000);
  // A saved actor has no `enqueue`, and the lobby isn't served.
  if (type !== "savedDesk") await actor.enqueue(visit("enqueued"));
  await sleep(1_000);
  if (type !== "lobby") {
    void page.actor(type, "1").ask(visit("page"), { id: "page", ...patient });
  }
  await sleep(1_000);
}

void node.actor("usher", "1").ask(
  { type: "visit", name: "guest" },
  { id: "visit", ...patient },
);

const kitchen = node.actor("kitchen", "1");
for (const dish of ["soup", "salad", "tea", "cake"]) {
  void kitchen.ask({ type: "order", dish }, { id: dish, ...patient });
}
void kitchen.ask({ type: "order", dish: "water" }, patient);
await kitchen.ask({ type: "finish", dish: "tea" });
await kitchen.ask({ type: "promise", dish: "cake" });

const till = node.actor("till", "1");
await till.ask({ type: "pay" }, { id: "no reply" });
await till.ask({ type: "buy", receipt: "thanks" }, { id: "short reply" });
await till.ask(
  { type: "buy", receipt: "x".repeat(1_100) },
  { id: "long reply" },
);

// An actor with over 1,000 kept ids leaves their replies to the cleaner when it is deleted. The program ends before that runs.
const closed = node.actor("till", "closed");
await closed.ask({ type: "buy", receipt: "secret" }, { id: "secret" });
for (let round = 0; round < 20; round++) {
  await Promise.all(Array.from(
    { length: 50 },
    (_, at) => closed.ask({ type: "pay" }, { id: `${round} ${at}` }),
  ));
}
await closed.delete();

// The timer exists only in the pause after a repeated attempt, so the program ends in such a pause.
const hotline = node.actor("hotline", "1");
hotline.send({ type: "visit", name: "first" });
hotline.send({ type: "visit", name: "second" });
await eventually(() => assert(attempts >= 3));
await hotline.waitFor((snapshot) => snapshot.matches("offline"));
console.log("{}");
Deno.exit();
