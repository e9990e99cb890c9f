/** What operators see of an overloaded actor, and what REST and the CLI answer. */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers, problemsOf } from "rookery";
import { MemoryStore } from "rookery/durable";
import { Overloads } from "../../src/problems/detectors/overloads.ts";
import { Problems } from "../../src/problems/table.ts";
import { asked, root } from "../cli/client_world.ts";
import { as, RestWorld, users } from "../http/rest_world.ts";
import { someOf } from "../support/sim_scenario.ts";
import { addressOf, type Kind, kinds, outcomeOf } from "./cluster.ts";

const stores = {
  memory: { store: false },
  saved: { store: { everyMs: 1_000 } },
  durable: {},
};

/** A node whose actor `hot` needs a second for each `work`. */
async function shopOn(kind: Kind) {
  const world = await RestWorld.start(
    users,
    undefined,
    undefined,
    {},
    { durable: { store: new MemoryStore() }, warnings: false },
  );
  const { clock } = world.sim, node: any = world.node;
  const shop = fromHandlers({
    context: {},
    work: {
      work: ({ step }) =>
        step(
          "wait",
          () => new Promise<void>((end) => clock.setTimeout(end, 1_000)),
        ),
    },
  });
  const gate = fromHandlers({
    context: {},
    work: { pass: () => hot.ask({ type: "work" }, { timeoutMs: 10_000 }) },
  });
  if (kind === "named") node.spawn("hot", shop);
  else node.host("shop", shop, stores[kind]);
  node.spawn("gate", gate);
  const hot: any = node.actor(...addressOf(kind, "hot"));
  /** Offers four asks a second for so long, from now on. */
  const rush = (seconds: number): void => {
    for (let ms = 0; ms < 1_000 * seconds; ms += 250) {
      const ask = () =>
        outcomeOf(hot.ask({ type: "work" }, { timeoutMs: 10_000 }));
      clock.setTimeout(ask, ms);
    }
  };
  const pass = (seconds: number) => world.sim.advanceAsync(1_000 * seconds);
  const problems = async () =>
    (await world.done(problemsOf(node)))
      .filter((it) => it.kind === "actor_overloaded");
  return { world, rush, pass, problems };
}

for (const kind of someOf("operators see an overload", kinds)) {
  const name = addressOf(kind, "hot").join("/");
  const rates =
    "overloaded: it takes [01]\\.\\d events a second, and refuses [23]\\.\\d asks a second as busy";

  Deno.test(`a burst of overload shows in the problems, the metrics and top, and pages nobody (${kind})`, async () => {
    const { world, rush, pass, problems } = await shopOn(kind);
    await using _ = world;
    rush(45);
    await pass(8);
    assert.deepEqual(await problems(), []);
    await pass(27);
    const [problem, ...others] = await problems();
    assert.deepEqual(others, []);
    assert.equal(problem!.subject, kind === "named" ? "actors/hot" : name);
    assert.equal(problem!.severity, "warning");
    assert.match(problem!.text, new RegExp(rates));

    const { out } = await asked(world, "top", ...root);
    assert.match(
      out.join("\n"),
      new RegExp(`^${name} on \\S+ is ${rates}$`, "m"),
    );

    if (kind !== "named") {
      const { err } = await asked(world, "top", "shop", ...root);
      assert.match(err, new RegExp(`^warning: ${name} on \\S+ is ${rates}$`));
    }

    await pass(15);
    const { text } = await world.ask("GET", "/metrics", { as: as.scraper });
    const counted = (outcome: string) =>
      Number(
        new RegExp(
          `^rookery_overload_events_total{actor="actors/${
            name.split("/")[0]
          }",outcome="${outcome}"} (\\d+)`,
          "m",
        ).exec(text)?.[1],
      );
    assert.equal(counted("refused"), (await problems())[0]!.count);
    assert.ok(counted("served") > 25 && counted("served") < 45, text);
    await pass(60);
    assert.deepEqual(await problems(), []);
    assert.doesNotMatch(
      (await asked(world, "top", ...root)).out.join(),
      /overloaded/,
    );
    const severities = world.events.flatMap((it) =>
      "problem" in it ? it.problem.severity : []
    );
    assert.deepEqual(new Set(severities), new Set(["warning"]));
  });

  Deno.test(`REST and the CLI name an overload as the cause, and only for the asks that it concerns (${kind})`, async () => {
    const { world, rush, pass } = await shopOn(kind);
    await using _ = world;
    rush(60);
    await pass(25);
    const post = (operation: string, timeoutMs: number, headers = {}) =>
      world.ask(
        "POST",
        `/v1/actors/${
          kind === "named" ? `hot/${operation}?` : `shop/${operation}?key=hot&`
        }timeout_ms=${timeoutMs}`,
        { as: as.root, json: { type: "work" }, headers },
      );
    // A few patient events fill the room that a flooded actor keeps.
    const fill = () => {
      for (const _ of "abcde") {
        (world.node as any).actor(...addressOf(kind, "hot")).send({
          type: "work",
        });
      }
    };
    fill();
    const refused = await post("ask", 10_000);
    assert.equal(refused.status, 503);
    assert.equal(refused.headers.get("retry-after"), "1");
    assert.match(refused.json.detail, /is busy: it gets more asks than/);

    const key = kind === "named" ? ["hot"] : ["shop", "--key", "hot"];
    const { code, err } = await asked(
      world,
      "ask",
      ...key,
      "work",
      "--timeout-ms",
      "10000",
      ...root,
    );
    assert.equal(code, 1);
    assert.match(err, new RegExp(`${name} is busy: .* hasn't processed`));

    const nested = await world.ask("POST", "/v1/actors/gate/ask", {
      as: as.root,
      json: { type: "pass" },
    });
    assert.match(nested.json.detail, /is busy/);
    assert.equal(nested.status, 422);
    assert.equal(nested.headers.get("retry-after"), null);

    const sent = await post("send", 10_000, { "idempotency-key": "1" });
    assert.ok(sent.status < 300, sent.text);
    fill();
    assert.equal((await post("ask", 60_000)).status, 200);
  });
}

/** Plays seconds in which an actor serves 10 events and refuses as many as `refusedAt` says. */
function played(seconds: number, refusedAt: (second: number) => number) {
  let nowMs = 0;
  const log: string[] = [], severities = new Set<string>();
  const table = new Problems(() => nowMs, (line) => void log.push(line));
  const overloads = new Overloads(() => nowMs, (it) => table.raise(it));
  for (let second = 0; second < seconds; second++) {
    const refused = refusedAt(second);
    for (let tenth = 0; tenth < 10; tenth++, nowMs += 100) {
      for (let n = 0; n < refused / 10; n++) overloads.refused("shop/1");
      if (refused > 0) overloads.served("shop/1");
    }
    overloads.flush();
    for (const { severity } of table.list()) severities.add(severity);
  }
  return { log, severities, table, overloads };
}

Deno.test("an overload that lasts for five minutes is critical, has its present figures, and is logged once", () => {
  const { log, table } = played(320, (second) => second < 300 ? 40 : 90);
  assert.equal(log.length, 1);
  const [{ severity, text }] = table.list() as any;
  assert.equal(severity, "critical");
  assert.match(text, /takes 10 events a second, and refuses 9[0-2] asks/);
});

Deno.test("a burst in each minute never becomes critical", () => {
  const { severities } = played(900, (second) => second % 60 < 15 ? 40 : 0);
  assert.deepEqual(severities, new Set(["warning"]));
});

Deno.test("a single refusal is reported, and then forgotten", () => {
  let nowMs = 0;
  const subjects: unknown[] = [];
  const overloads = new Overloads(() => nowMs, (it) => subjects.push(it.about));
  overloads.refused("a@host");
  assert.deepEqual(overloads.list().map((it) => it.actor), ["a@host"]);
  nowMs = 6_000;
  assert.deepEqual(overloads.list(), []);
  overloads.flush();
  overloads.flush();
  assert.deepEqual(subjects, [{ part: "node", name: "a@host" }]);
});

Deno.test("each refusal is counted once, also across a pause, and answers alone raise nothing", () => {
  let nowMs = 0;
  const counts: unknown[] = [];
  const overloads = new Overloads(() => nowMs, (it) => counts.push(it.count));
  overloads.refused("shop/1");
  overloads.refused("shop/1");
  nowMs = 6_000;
  overloads.refused("shop/1");
  for (nowMs = 7_000; nowMs < 10_000; nowMs += 1_000) {
    overloads.served("shop/1");
  }
  assert.deepEqual(counts, [2, 1]);
});
