// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import type { NodeEvent } from "rookery";
import { Try } from "../../src/protocol/messaging/lanes.ts";
import { eventually } from "../support/eventually.ts";
import { alarmsIn, testDatabases } from "./databases.ts";
import { crashedAtMs, minuteMs } from "./stored/bank.ts";
import { startBare } from "./stored/outcomes/shop.ts";
import {
  type Depot,
  hostDepot,
  hostLabels,
  hostParcels,
  serveDepot,
  times,
} from "./stored/workers/depot.ts";

const patient = { timeoutMs: 60_000 };

testDatabases("stored/workers", async (t, source, before) => {
  const events: NodeEvent[] = [], ran: string[] = [];
  await using node = await startBare(
    source,
    crashedAtMs + 2 * minuteMs,
    (event) => events.push(event),
  ) as unknown as Depot;
  hostParcels(node, "kg");
  hostLabels(node);
  hostDepot(node, {
    isOpen: (key) => key !== "late" && key !== "sale",
    perform: (key, step) => ran.push(`${key} ${step}`) && step,
  }, 100);
  const ranFor = (key: string) => ran.filter((it) => it.startsWith(`${key} `));

  await t.step(
    "a handler's times, entries and creations are kept",
    async () => {
      const parcel = node.actor("parcel", "2000");
      const { context } = await parcel.snapshot(patient);
      const shown = (time: unknown) => `${time!.constructor.name} ${time}`;
      assert.deepEqual(context.times.map(shown), times().map(shown));
      const entries = await (parcel as any).log("weights").read(patient);
      assert.deepEqual(entries.map(({ value }: any) => value), [2_000]);
      for (const grams of [2_000, 3_000]) {
        const label: any = await node.actor("label", `${grams}`).snapshot(
          patient,
        );
        assert.deepEqual(label.context, { grams });
      }
    },
  );

  await t.step(
    "a search doesn't trust the values of another index",
    async () => {
      const { actors } = await node.list("parcel", { where: { weight: 3 } });
      assert.deepEqual(actors.map(({ key }) => key), ["3000"]);
    },
  );

  await t.step(
    "limited work runs once, and so does a waiting retry",
    async () => {
      for (const key of ["1", "2", "3", "4"]) {
        assert.equal(await node.actor("truck", key).result(patient), "drive");
      }
      const route = await node.actor("route", "1").result(patient);
      assert.deepEqual(route, ["plan", "toll"]);
      assert.equal(ran.filter((it) => /drive|plan|toll/.test(it)).length, 6);
    },
  );

  await t.step(
    "a retry accepts an early end, but books no refund",
    async () => {
      const late = node.actor("order", "late");
      await late.retry(patient);
      assert.equal(await late.result(patient), "too late");
      const refunded = node.actor("order", "refunded");
      await refunded.retry(patient);
      await assert.rejects(refunded.result(patient), /sold out/);
      assert.deepEqual(ranFor("refunded"), []);
    },
  );

  await t.step("a detour doesn't hide a begun step", async () => {
    const sell = { type: "sell", key: "sale" } as const;
    await assert.rejects(
      node.actor("shelf", "sale").ask(sell, { id: "1", ...patient }),
      /without calling "charge"/,
    );
  });

  await t.step("a change to a step's copy of the context fails", async () => {
    await eventually(() => assert.match(JSON.stringify(events), /\\"pick\\"/));
    assert.deepEqual(ranFor("box"), ["box pack"]);
  });

  // These requests aren't stored data, so adapt them if the protocol of pages changes.
  const repeat = async (name: string, user: string, change?: object) => {
    const api = serveDepot(node, user), [url, init] = JSON.parse(before[name]!);
    const body = JSON.stringify({ ...JSON.parse(init.body), ...change });
    const response = await api(new Request(url, { ...init, body }));
    return await response.text().finally(() => api.close());
  };

  await t.step("only its author or its page gets a reply again", async () => {
    const elsewhere = { place: undefined };
    assert.match(await repeat("page", "ada", elsewhere), /"reply":1\b/);
    assert.match(await repeat("page", "bob", elsewhere), /"processed"/);
    assert.match(await repeat("page", "bob"), /"reply":1\b/);
    assert.deepEqual(ranFor("page"), []);
  });

  await t.step(
    "a page's refused event runs only if its program repeats it",
    async () => {
      await node.actor("ramp", "1").waitFor(
        ({ context }) => context.loaded.length === 2,
        patient,
      );
      const { place } = JSON.parse(JSON.parse(before.hasty!)[1].body);
      assert.match(await repeat("hasty", "ada"), /"status":503/);
      const byHand = { place: { ...place, attempt: Try.BY_HAND } };
      assert.match(await repeat("hasty", "ada", byHand), /"reply":3\b/);
    },
  );

  for (const type of ["dock", "savedDock"] as const) {
    await t.step(`${type}: only a retry runs a refused ask`, async () => {
      const dock = node.actor(type, "full");
      const load = (key: string) =>
        dock.ask({ type: "load", key }, { id: key, ...patient });
      const loaded = async () => (await dock.snapshot(patient)).context.loaded;
      await load("next");
      const busy = before[type]!.split(","), had = await loaded();
      assert.deepEqual(busy.filter((key) => had.includes(key)), []);
      // The host of the saved actor might have refused it after the last save.
      assert.equal(had.includes("59"), type === "dock");
      const keys = Array.from({ length: 60 }, (_, n) => `${n}`);
      // The ask that a saved actor was working on has failed with its host.
      const all = await Promise.allSettled(keys.map(load));
      const failed = all.filter(({ status }) => status === "rejected");
      assert.equal(failed.length, type === "dock" ? 0 : 1);
      assert.deepEqual((await loaded()).toSorted(), [...keys, "next"].sort());
    });
  }

  await t.step("the node reports no failure of the store", () => {
    const alarms = /^store_(rewound|failed)/;
    assert.deepEqual(alarmsIn(events, alarms), []);
  });
});
