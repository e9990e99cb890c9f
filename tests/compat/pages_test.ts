/**
 * Clients, servers and hosts of earlier releases, together with today's.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Node } from "rookery";
import type { ClientError } from "rookery/client";
import { isFullRun } from "../support/sim_scenario.ts";
import { fifthRelease, needsRelease, released } from "./checkout.ts";
import { mixedReleases } from "./mixed.ts";
import {
  loadVersions,
  type ServerKind,
  servers,
  Site,
  type Version,
} from "./pages.ts";

const releases = await Promise.all(
  mixedReleases(fifthRelease).map(
    async (release) => {
      const ignore = needsRelease(release);
      return {
        release,
        ignore,
        versions: ignore ? undefined! : await loadVersions(release),
      };
    },
  ),
);
const both: readonly Version[] = ["old", "new"];
const kinds = Object.keys(servers) as ServerKind[];
const upTo = (length: number) => Array.from({ length }, (_, at) => at + 1);

type Page = ReturnType<Site["page"]>;

interface View {
  readonly inputs: string[];
  readonly notes: object;
}

/** Subscribes to an actor, and sends it numbered inputs. */
function player({ client, user }: Page, ...name: [type: string, key?: string]) {
  const actor = client.actor(...name as [string, string]);
  const took: number[] = [], outcomes: Promise<ClientError | void>[] = [];
  actor.subscribe({ error() {} });
  actor.on("took", (event) => void took.push(Number(Reflect.get(event, "n"))));
  return {
    user,
    actor,
    took,
    outcomes,
    view: () => actor.getSnapshot() as unknown as View,
    input(fields = {}): void {
      outcomes.push(
        actor.send({ type: "input", n: outcomes.length + 1, ...fields }).catch((
          error,
        ) => error),
      );
    },
  };
}

type Player = ReturnType<typeof player>;

/** The numbers of a user's inputs that the actor has processed, in its order. */
function numbersOf(user: string, { inputs }: View): number[] {
  return inputs.filter((input) => input.startsWith(`${user} `)).map((input) =>
    Number(input.split(" ")[1])
  );
}

/** Lets each player send 25 inputs a second while `work` runs. */
async function whilePlaying(
  site: Site,
  players: readonly Player[],
  work: () => Promise<unknown>,
): Promise<void> {
  const { clock } = site.sim.host("10.0.0.250");
  let timer: object | undefined;
  const play = () => {
    for (const one of players) one.input();
    timer = clock.setTimeout(play, 40);
  };
  play();
  await work().finally(() => clock.clearTimeout(timer));
}

/** Checks that each input has counted once and in order, that each page has the room's state, and that nobody has left. */
async function checkWhole(
  site: Site,
  players: readonly Player[],
  node: Node,
): Promise<void> {
  for (const { outcomes } of players) {
    assert.deepEqual(
      (await site.sim.settle(Promise.all(outcomes))).filter(Boolean),
      [],
    );
  }
  await site.sim.advanceAsync(20_000);
  const { context } = await site.sim.settle(node.actor("room", "1").snapshot());
  for (const { user, outcomes, view } of players) {
    assert.deepEqual(numbersOf(user, context), upTo(outcomes.length));
    assert.deepEqual([view().inputs, view().notes], [
      context.inputs,
      context.notes,
    ]);
  }
  const users = players.map(({ user }) => user).sort();
  assert.deepEqual(
    site.lists.slice(users.length - 1).filter(({ length }) =>
      length < users.length
    ),
    [],
  );
  assert.deepEqual(site.lists.at(-1)!.toSorted(), users);
}

const hosts = releases.flatMap((one) => both.map((host) => ({ ...one, host })));

for (const { release, ignore, versions, host } of hosts) {
  for (const kind of kinds) {
    Deno.test(
      `old and new pages reach each kind of actor: server ${kind}, host ${host}, release ${release}`,
      { ignore },
      async () => {
        await using site = new Site(versions);
        await site.host(host, true);
        site.inUse = [await site.server(kind)];
        await site.sim.advanceAsync(3_000);
        const pages = both.map((version) => site.page(version, version));
        for (
          const name of [["room", "1"], ["stored", "1"], ["spawned"]] as [
            string,
            string?,
          ][]
        ) {
          const players = pages.map((page) => player(page, ...name));
          await site.sim.advanceAsync(2_000);
          for (const n of upTo(12)) {
            for (const one of players) {
              one.input(n === 5 && { isForbidden: true });
            }
            await site.sim.advanceAsync(n % 3 * 15);
          }
          for (const { outcomes } of players) {
            const codes = (await site.sim.settle(Promise.all(outcomes))).map((
              error,
            ) => error?.code);
            assert.deepEqual(
              codes,
              upTo(12).map((n) => n === 5 ? "forbidden" : undefined),
            );
          }
          await site.sim.advanceAsync(1_000);
          for (const { actor, user, view, took } of players) {
            assert.equal(
              await site.sim.settle(actor.ask({ type: "count" })),
              22,
            );
            assert.deepEqual(
              numbersOf(user, view()),
              upTo(12).filter((n) => n !== 5),
            );
            assert.deepEqual(view().notes, { a: { x: 12 }, b: { x: 0 } });
            assert.deepEqual(
              took,
              view().inputs.map((input) => Number(input.split(" ")[1])),
            );
          }
        }
        const newPaths = (page: Page) =>
          ["events", "socket"].filter((path) => page.paths.has(path));
        const offered = {
          old: [],
          plain: [],
          batches: ["events"],
          socket: ["socket"],
        }[site.inUse[0]!.kind];
        assert.deepEqual(pages.map(newPaths), [
          versions.oldHasSockets ? offered : [],
          offered,
        ]);

        // Pages of 0.3.0 answer no keep-alives, and its servers ask for none.
        for (const { statuses } of pages) statuses.length = 0;
        await site.sim.advanceAsync(90_000);
        assert.deepEqual(pages.map(({ statuses }) => statuses), [[], []]);
        assert.deepEqual(site.lists.at(-1)!.toSorted(), ["new", "old"]);
        assert(site.lists.length <= 2, JSON.stringify(site.lists));
        assert.deepEqual(site.errors, []);
      },
    );
  }
}

/** For the tests in which servers change. An ordinary run has only the latest release's own host. */
const someHosts = hosts.filter(({ release, host }) =>
  isFullRun || (release === released && host === "old")
);

for (const { release, ignore, versions, host } of someHosts) {
  Deno.test(
    `pages lose nothing while each kind of server replaces each other one: host ${host}, release ${release}`,
    { ignore },
    async () => {
      await using site = new Site(versions);
      const node = await site.host(host);
      site.inUse = [await site.server("old")];
      await site.sim.advanceAsync(3_000);
      const players = both.map((version) =>
        player(site.page(version, version), "room", "1")
      );
      await site.sim.advanceAsync(1_000);
      const order =
        "socket old batches old plain socket batches plain batches socket plain old"
          .split(" ") as ServerKind[];
      for (const kind of order) {
        const before = site.inUse[0]!, after = await site.server(kind);
        await site.sim.advanceAsync(1_000);
        await whilePlaying(site, players, async () => {
          site.inUse = [before, after];
          await site.sim.advanceAsync(400);
          site.inUse = [after];
          await site.sim.settle(before.node.stop());
          await site.sim.advanceAsync(600);
        });
      }
      await checkWhole(site, players, node);
    },
  );

  Deno.test(
    `pages lose nothing behind a balancer with every kind of server: host ${host}, release ${release}`,
    { ignore },
    async () => {
      await using site = new Site(versions);
      const node = await site.host(host);
      for (const kind of kinds) site.inUse.push(await site.server(kind));
      await site.sim.advanceAsync(3_000);
      // The streams of the new pages reach each kind of server.
      const players: Player[] = [];
      for (
        const [version, at] of [
          ["old", 3],
          ["new", 0],
          ["new", 1],
          ["new", 2],
          ["new", 3],
        ] as const
      ) {
        const all = site.inUse;
        site.inUse = [all[at]!];
        players.push(
          player(site.page(version, `${version}${at}`), "room", "1"),
        );
        await site.sim.advanceAsync(1_000);
        site.inUse = all;
      }
      await whilePlaying(site, players, () => site.sim.advanceAsync(1_500));
      await site.sim.advanceAsync(40_000);
      await checkWhole(site, players, node);
    },
  );

  for (const kind of ["batches", "socket"] as const) {
    Deno.test(
      `events whose answers are lost count at most once after a rollback: server ${kind}, host ${host}, release ${release}`,
      { ignore },
      async () => {
        await using site = new Site(versions);
        const node = await site.host(host),
          before = await site.server(kind),
          after = await site.server("old");
        site.inUse = [before];
        await site.sim.advanceAsync(3_000);
        const one = player(site.page("new", "ann"), "room", "1");
        await site.sim.advanceAsync(1_000);
        await whilePlaying(site, [one], async () => {
          await site.sim.advanceAsync(200);
          site.losesAnswers = true;
          await site.sim.advanceAsync(200);
          site.inUse = [after];
          await site.sim.settle(before.node.stop());
          site.losesAnswers = false;
          await site.sim.advanceAsync(400);
        });
        await site.sim.settle(Promise.all(one.outcomes));
        one.input();
        const outcomes = await site.sim.settle(Promise.all(one.outcomes));
        const numbers = numbersOf(
          "ann",
          (await site.sim.settle(node.actor("room", "1").snapshot())).context,
        );
        assert.deepEqual(
          numbers,
          upTo(outcomes.length).filter((n) => numbers.includes(n)),
        );
        for (const [at, error] of outcomes.entries()) {
          if (!error?.isUncertain) {
            assert.equal(
              numbers.includes(at + 1),
              !error,
              `input ${at + 1}: ${error}`,
            );
          }
        }
        assert.equal(outcomes.at(-1), undefined);
      },
    );
  }
}

for (const { release, ignore, versions } of releases) {
  for (const kind of kinds) {
    Deno.test(
      `pages lose nothing while their room moves between old and new hosts: server ${kind}, release ${release}`,
      { ignore },
      async () => {
        await using site = new Site(versions);
        let node = await site.host("old");
        site.inUse = [await site.server(kind)];
        await site.sim.advanceAsync(3_000);
        const players = both.map((version) =>
          player(site.page(version, version), "room", "1")
        );
        await site.sim.advanceAsync(1_000);
        for (const version of ["new", "old", "new"] as const) {
          await whilePlaying(site, players, async () => {
            const before = node;
            node = await site.host(version);
            await site.sim.advanceAsync(500);
            await site.sim.settle(before.stop());
            await site.sim.advanceAsync(500);
          });
        }
        await checkWhole(site, players, node);
      },
    );
  }
}

for (const { release, ignore, versions, host } of someHosts) {
  Deno.test(
    `pages keep a large view through asks, changing subscriptions and draining servers: host ${host}, release ${release}`,
    { ignore },
    async () => {
      await using site = new Site(versions);
      const node = await site.host(host), { sim } = site;
      site.inUse = [await site.server("socket")];
      await sim.advanceAsync(3_000);
      const pages = both.map((version) => site.page(version, version));
      const players = pages.map((page) => player(page, "room", "1"));
      for (
        const kind of [
          "old",
          "plain",
          "old",
          "batches",
          "old",
          "socket",
        ] as const
      ) {
        const before = site.inUse[0]!, after = await site.server(kind);
        const long = { type: "input", user: upTo(5_000).join("🐦"), n: 0 };
        await sim.settle(node.actor("room", "1").ask(long));
        for (const inUse of [[before, after], [after]]) {
          site.inUse = inUse;
          if (!inUse.includes(before)) before.api.close();
          await sim.advanceAsync(6_000);
          for (const [at, { actor, outcomes }] of players.entries()) {
            const { unsubscribe } = pages[at]!.client.actor("missing", "1")
              .subscribe({});
            const n = outcomes.push(Promise.resolve());
            const answer = await sim.settle(actor.ask({ type: "input", n }));
            const { context } = await sim.settle(
              node.actor("room", "1").snapshot(),
            );
            assert.deepEqual((answer as View).inputs, context.inputs);
            unsubscribe();
          }
        }
      }
      await checkWhole(site, players, node);
      assert.deepEqual(site.errors, []);
    },
  );
}
