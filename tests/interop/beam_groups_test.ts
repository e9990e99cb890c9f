/**
 * Groups of OTP's `pg` with members on BEAM and Rookery nodes.
 *
 * @module
 */
import { Beam } from "../support/beam/beam.ts";
import { PlainNode } from "../support/beam/rookery_node.ts";
import { needs } from "../support/needs.ts";
import { segment } from "../support/netns.ts";
import { assertNoCrash, connectedPair } from "./beam_pair.ts";

const ignore = needs("ip", "erl", "elixir");

Deno.test({
  name:
    "a group has the same members on BEAM and Rookery nodes after members join, leave and die",
  ignore,
}, async () => {
  await using lan = await segment(3);
  const started = await Promise.all([
    Beam.start(lan.host(1), { name: "a" }),
    Beam.start(lan.host(2), { name: "b" }),
    PlainNode.start(lan.host(0)),
  ]);
  await using a = started[0];
  await using b = started[1];
  await using rookery = started[2];
  for (const beam of [a, b]) {
    await beam.eval(`
      :pg.start(:pg)
      Inbox.start(:early)
      :pg.join("room", Process.whereis(:early))`);
  }
  // These members join before the nodes connect.
  await rookery.run(({ node, actors, shared }) => {
    const actor = node.erlang.spawn("early", actors.inbox("early"));
    shared.set("early", actor);
    node.erlang.groups().join("room", actor);
  });
  await a.eval(`Node.connect(:"${b.node}")`);
  for (const beam of [a, b]) {
    await beam.eval(`Node.connect(:"${rookery.node}")`);
  }
  await waitForMembersOn([a.node, b.node, rookery.node]);

  // One process joins twice, and leaves once.
  await a.eval(
    `:pg.join("room", [Process.whereis(:early), Inbox.start(:late)])`,
  );
  await waitForMembersOn([a.node, a.node, a.node, b.node, rookery.node]);
  await a.eval(`:pg.leave("room", Process.whereis(:early))`);
  await rookery.run(({ node, actors, shared }) => {
    const late = node.erlang.spawn("late", actors.inbox("late"), {
      restart: "temporary",
    });
    shared.set("late", late);
    node.erlang.groups().join("room", late);
  });
  await waitForMembersOn([a.node, a.node, b.node, rookery.node, rookery.node]);

  // Each side sends messages to the members on other nodes.
  await a.eval(
    `for pid <- :pg.get_members("room"), node(pid) == :"${rookery.node}", do: send(pid, :from_elixir)`,
  );
  await rookery.nextMessage("early", /^info from_elixir$/);
  await rookery.nextMessage("late", /^info from_elixir$/);
  await rookery.run(({ node, etf }) => {
    for (const pid of node.erlang.groups().members("room")) {
      if (pid.node !== node.name) {
        node.erlang.actor(pid).send(etf.atom("from_ours"));
      }
    }
  });
  for (
    const [beam, name] of [[a, "early"], [a, "late"], [b, "early"]] as const
  ) {
    await beam.nextMessage(name, /^:from_ours$/);
  }

  // Members die on both sides, then a node.
  await rookery.run(({ shared }) =>
    (shared.get("late") as { stop(): void }).stop()
  );
  await waitForMembersOn([a.node, a.node, b.node, rookery.node]);
  await a.eval("Process.exit(Process.whereis(:late), :kill)");
  await waitForMembersOn([a.node, b.node, rookery.node]);
  await b.kill();
  await waitForMembersOn([a.node, rookery.node], [a]);
  await rookery.run(({ node, shared }) => {
    node.erlang.groups().leave(
      "room",
      shared.get("early") as Parameters<
        ReturnType<typeof node.erlang.groups>["leave"]
      >[1],
    );
  });
  await waitForMembersOn([a.node], [a]);
  assertNoCrash(rookery);

  /** Waits until all running nodes know exactly one member for each of these names. */
  async function waitForMembersOn(nodes: readonly string[], beams = [a, b]) {
    const wanted = nodes.toSorted();
    await Promise.all([
      ...beams.map((beam) =>
        beam.until(
          `:pg.get_members("room") |> Enum.map(&to_string(node(&1))) |> Enum.sort() |> Enum.join(" ")`,
          JSON.stringify(wanted.join(" ")),
        )
      ),
      rookery.run(async ({ node }, wanted) => {
        const nodesOf = () =>
          node.erlang.groups().members("room").map((pid) => pid.node).toSorted()
            .join(
              " ",
            );
        for (let round = 0; nodesOf() !== wanted; round++) {
          if (round === 1_000) {
            throw new Error(`Members on ${nodesOf()}, not ${wanted}`);
          }
          await new Promise((done) => setTimeout(done, 10));
        }
      }, wanted.join(" ")),
    ]);
  }
});

Deno.test({
  name:
    "after reconnecting, a BEAM node knows the current group members, including restarted ones",
  ignore,
}, async () => {
  await using pair = await connectedPair();
  const { beam, rookery, nodeAtom } = pair;
  await beam.eval(":pg.start(:pg)");
  await rookery.run(({ node, actors, etf }) => {
    const intensity = { restarts: 10, withinMs: 1_000 };
    const options = { groups: [etf.atom("room")], intensity };
    for (const name of ["steady", "shaky"]) {
      const actor = node.erlang.spawn(
        name,
        actors.counter(() => actor.pid),
        options,
      );
    }
  });
  for (let round = 0; round < 10; round++) {
    await beam.until(
      ":pg.get_members(:room) |> Enum.map(&GenServer.call(&1, :count))",
      "[0, 0]",
    );
    await beam.eval(`Node.disconnect(${nodeAtom})`);
    await rookery.run(({ node, etf }) => {
      const crash = etf.tuple(etf.atom("crash"), "out of cheese");
      node.erlang.actor(`shaky@${node.name}`).cast(crash);
    });
    for (let i = 0; i < 3; i++) {
      await beam.eval(
        `Node.disconnect(${nodeAtom}); Node.connect(${nodeAtom})`,
      );
    }
  }
  assertNoCrash(rookery);
});
