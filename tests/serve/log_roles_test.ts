/**
 * A client keeps only what its present user and role may see: 101 entries for the staff, and 100 for others.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  followTranscript,
  type Transcript,
} from "../../docs/examples/agent/transcript.ts";
import { desk, sizeOf, today } from "./desk.ts";

Deno.test("a long log that was closed at a change of role resumes in the new one", async () => {
  await using world = await desk();
  await world.write("message", 1_000);
  await world.write("note");
  await world.write("message", 20);
  for (const isStaff of [true, false, true]) {
    await world.setStaff(isStaff);
    await world.pass(40_000);
    const close = await world.open(world.log);
    assert.equal(sizeOf(world.log), isStaff ? 1_122 : 1_120);
    close();
  }
});

Deno.test("a log that was offline at a change of role resumes in the new one", async () => {
  await using world = await desk();
  await world.open(world.log);
  world.tab.network = "down";
  await world.setStaff(false);
  await world.pass(40_000);
  world.tab.network = "up";
  await world.pass(6_000);
  assert.equal(sizeOf(world.log), 100);
});

Deno.test("a log learns of a new role whose notice was lost with a replaced stream", async () => {
  await using world = await desk();
  await world.open(world.log);
  world.tab.network = "silent";
  await world.setStaff(false);
  world.tab.network = "up";
  await world.open(world.other);
  assert.equal(sizeOf(world.log), 100);
});

Deno.test("a change of subscriptions reads no log again, and a break reads it once without reloading it", async () => {
  await using world = await desk();
  const { log, counts } = world;
  await world.setStaff(true);
  let close = await world.open(log);
  await world.pass(40_000);
  const entries = log.getSnapshot(), marked = 16;
  const viewedBy = async (work: () => Promise<unknown>): Promise<number> => {
    counts.viewed = 0;
    await work();
    return counts.viewed;
  };
  const reopen = async () => close = await world.open(log);
  assert.equal(await viewedBy(() => world.open(world.other)), marked);
  close();
  assert.equal(await viewedBy(reopen), marked);
  close();
  await world.pass();
  assert.equal(await viewedBy(reopen), marked + 101);
  world.tab.network = "down";
  await world.open(world.ticket);
  world.tab.network = "up";
  assert.equal(await viewedBy(world.pass), marked + 101);
  assert.equal(log.getSnapshot(), entries);
});

Deno.test("a window that has moved during a break keeps the entries that are still in it", async () => {
  await using world = await desk();
  const log = world.ticket.log("messages", { last: 40 });
  (await world.open(log))();
  const kept = log.getSnapshot()[5];
  await world.write("message", 5);
  await world.open(log);
  assert.equal(log.getSnapshot()[0], kept);
});

Deno.test("a new role reaches all logs of a stream, and the view of a finished actor", async () => {
  await using world = await desk();
  const logs = [world.log, world.ticket.log("messages", { last: 200 })];
  await world.sim.settle(
    world.node.actor("ticket", "1").ask({ type: "close" }),
  );
  for (const source of [...logs, world.ticket]) await world.open(source);
  await world.setStaff(false);
  assert.deepEqual(logs.map(sizeOf), [100, 100]);
  assert.equal(world.ticket.getSnapshot()?.isStaff, false);
});

for (const change of ["a new role", "a logout", "another user"]) {
  Deno.test(`${change} clears logs and snapshots without subscribers`, async () => {
    await using world = await desk();
    await world.open(world.other);
    for (const source of [world.log, world.ticket]) {
      (await world.open(source))();
    }
    await world.pass();
    assert.equal(sizeOf(world.log), 101);
    if (change === "a new role") await world.setStaff(false);
    else {
      world.tab.user = change === "a logout" ? "" : "bob";
      await world.open(world.client.actor("ticket", "3"));
    }
    assert.equal(sizeOf(world.log), 0);
    assert.equal(world.ticket.getSnapshot(), undefined);
  });
}

Deno.test("the next user's snapshot never stands beside the earlier user's entries", async () => {
  await using world = await desk();
  await world.write("note");
  await world.write("last");
  await world.open(world.log);
  const loop = world.log.follow({ after: 100 });
  await world.sim.settle(loop.next());
  world.tab.user = "bob";
  const size = world.ticket.snapshot().then(() => sizeOf(world.log));
  assert.equal(await world.sim.settle(size), 0);
  await world.pass();
  assert.equal(sizeOf(world.log), 101);
  assert.equal((await world.sim.settle(loop.next())).value?.value, "last");
});

Deno.test("the example's transcript scrolls back past hidden entries, keeps its rows, and follows the role", async () => {
  await using world = await desk();
  await world.setStaff(false);
  await world.write("note", 200);
  let shown!: Transcript<string>;
  const transcript = followTranscript<string>(
    (last) => world.ticket.log("messages", { last }),
    (latest) => shown = latest,
  );
  const shows = async (rows: number, hasEarlier: boolean): Promise<void> => {
    await world.pass();
    assert.deepEqual(
      [shown.entries.length, shown.hasEarlier, shown.error],
      [rows, hasEarlier, undefined],
    );
  };
  await shows(40, true);
  for (let round = 1; round <= 10; round++) {
    await world.write("message", 9);
    await world.write("note");
    await shows(40 + 9 * round, true);
  }
  transcript.loadEarlier();
  await shows(170, true);
  transcript.loadEarlier();
  await shows(190, false);
  await world.setStaff(true);
  await shows(401, false);
  await world.setStaff(false);
  await shows(190, false);
  transcript.stop();
  assert.equal(world.client.connection.getSnapshot().status, "idle");
});

Deno.test("the earlier user's stream ends when the answer to a call names another user", async () => {
  await using world = await desk();
  await world.open(world.ticket);
  const next = world.log.follow({ after: 101 }).next();
  await world.pass();
  world.tab.user = "bob";
  await world.sim.settle(world.other.snapshot());
  await world.write("note");
  await world.write("last");
  assert.deepEqual(
    [world.ticket.getSnapshot()?.isStaff, (await next).value?.value],
    [false, "last"],
  );
});

Deno.test("a client stays closed if a finished actor's subscriber closes it at a logout", async () => {
  await using world = await desk();
  const { client, ticket } = world;
  await world.sim.settle(
    world.node.actor("ticket", "1").ask({ type: "close" }),
  );
  ticket.subscribe(() => {
    if (!ticket.getSnapshot()) client.close();
  });
  await world.pass();
  world.tab.user = "";
  await world.open(world.other);
  assert.equal(client.connection.getSnapshot().status, "closed");
});

Deno.test("a logout refuses the connection, also beside a finished actor", async () => {
  await using world = await desk();
  await world.sim.settle(
    world.node.actor("ticket", "1").ask({ type: "close" }),
  );
  await world.open(world.ticket);
  world.tab.user = "";
  await world.open(world.other);
  assert.equal(world.client.connection.getSnapshot().status, "refused");
  assert.equal(world.ticket.getSnapshot(), undefined);
});

Deno.test("a log is checked after its computer has slept, although no timer has noticed", async () => {
  await using world = await desk();
  await world.open(world.log);
  // The server has forgotten the call of `reauthorize` by then.
  world.staff.delete("ann");
  world.tab.sleptMs = 3_600_000;
  await world.open(world.other);
  assert.equal(sizeOf(world.log), 100);
});

Deno.test("a visitor whose id changes with each request keeps a quiet log behind a balancer", async () => {
  await using world = await desk(today, today, true);
  let requests = 0;
  // The limit ends a loop of requests in which no time passes.
  const get = (): string => `visitor ${Math.min(++requests, 50)}`;
  Object.defineProperty(world.tab, "user", { get });
  await world.open(world.log);
  await world.pass(10_000);
  const entries = world.log.getSnapshot();
  await world.pass(15_000);
  assert.ok(requests < 20, `${requests} requests`);
  assert.equal(entries.length, 100);
  assert.ok(world.log.getSnapshot() === entries, "the log was reloaded");
});

Deno.test("a visitor whose id changes with each request can call from a log's subscriber, and log in", async () => {
  await using world = await desk();
  let requests = 0, name: string | undefined = undefined;
  // The limit ends a loop of requests in which no time passes.
  const get = (): string => name ?? `visitor ${Math.min(++requests, 50)}`;
  Object.defineProperty(world.tab, "user", { get });
  world.log.subscribe(() => world.other.snapshot());
  await world.pass();
  assert.ok(requests < 10, `${requests} requests`);
  const entries = world.log.getSnapshot(), before = requests;
  await world.sim.settle(world.other.snapshot());
  await world.pass();
  assert.equal(requests, before + 1);
  assert.ok(world.log.getSnapshot() === entries, "the log was reloaded");
  name = "ann";
  await world.sim.settle(world.other.snapshot());
  await world.sim.settle(world.other.snapshot());
  await world.pass();
  assert.equal(sizeOf(world.log), 101);
});

Deno.test("two users who take turns with one call each never get the other's snapshot", async () => {
  await using world = await desk();
  const actors = [world.ticket, world.other];
  for (const user of ["ann", "bob", "ann", "bob"]) {
    world.tab.user = user;
    const [own, others] = actors.reverse();
    await world.sim.settle(own!.snapshot());
    assert.equal(others!.getSnapshot(), undefined);
  }
});

for (const gap of ["offline", "without a stream"]) {
  Deno.test(`finished actors follow a role that changed while the client was ${gap}`, async () => {
    await using world = await desk();
    const internal = world.client.actor("ticket", "internal");
    for (const key of ["1", "internal"]) {
      await world.sim.settle(
        world.node.actor("ticket", key).ask({ type: "close" }),
      );
      await world.open(world.client.actor("ticket", key));
    }
    if (gap === "offline") await world.open(world.other);
    world.tab.network = "down";
    await world.setStaff(false);
    world.tab.network = "up";
    await world.open(world.other);
    await world.pass(6_000);
    assert.equal(world.ticket.getSnapshot()?.isStaff, false);
    assert.equal(internal.getSnapshot(), undefined);
  });
}

Deno.test("a break doesn't disturb the subscriber of a finished actor, even of a deleted one", async () => {
  await using world = await desk();
  const ticket = world.node.actor("ticket", "1");
  await world.sim.settle(ticket.ask({ type: "close" }));
  let calls = 0;
  world.ticket.subscribe(() => calls++);
  await world.pass();
  for (const isDeleted of [false, true]) {
    if (isDeleted) await world.sim.settle(ticket.delete());
    (await world.open(world.other))();
    assert.deepEqual([calls, world.ticket.getSnapshot()?.status], [1, "done"]);
    assert.equal(world.client.connection.getSnapshot().status, "idle");
  }
});

Deno.test("a finished actor follows a role that changed in the second of two quick breaks", async () => {
  await using world = await desk();
  await world.sim.settle(
    world.node.actor("ticket", "1").ask({ type: "close" }),
  );
  for (const source of [world.ticket, world.other]) await world.open(source);
  for (const isStaff of [true, false]) {
    world.tab.network = "down";
    await world.setStaff(isStaff);
    world.tab.network = "up";
    await world.pass(6_000);
    assert.equal(world.ticket.getSnapshot()?.isStaff, isStaff);
  }
});
