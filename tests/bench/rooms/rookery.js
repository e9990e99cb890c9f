// Rookery: the room is an actor by key, without a store. With the role "host", a node only runs the rooms, and with
// "pages" it only serves them.
import { once } from "node:events";
import { createServer } from "node:http";
import { WebSocketServer } from "ws";
import { TICK_MS } from "./loads.js";

export async function serve(
  { load, port, epmdPort, library, role, options, isCompressed, isFrozen },
) {
  const rookery = await import(library), { v } = rookery;
  const node = await rookery.startNode({
    topologies: {},
    ...role && {
      name: `${role}@127.0.0.1`,
      distribution: { cookie: "rooms", epmd_port: epmdPort },
    },
  });
  if (role === "pages") await node.connect("host@127.0.0.1");
  else {
    node.host("room", roomOf(load, rookery), {
      store: false,
      idleMs: 600_000,
      ...isFrozen && { freeze: true },
    });
  }
  let server;
  if (role !== "host") {
    const api = rookery.serve(
      node,
      {
        room: {
          events: ["input"],
          accepts: v.object({
            type: v.literal("input"),
            a: v.number(),
            b: v.number(),
            seq: v.number(),
          }),
          authorize: ({ caller }) => ({ add: { name: caller } }),
          presence: ({ caller }) => caller,
          view: ({ context }) => context.world,
        },
      },
      { identify: (request) => request.headers.get("x-player"), ...options },
    );
    // Waits until this node knows the host.
    await node.actor("room", "r0").snapshot();
    server = createServer({ keepAliveTimeout: 600_000 }, api.listener);
    if (options.socket) {
      new WebSocketServer({
        server,
        path: "/api/socket",
        maxPayload: 131_072,
        perMessageDeflate: isCompressed ? { threshold: 0 } : false,
      })
        .on("connection", api.accept);
    }
    await once(server.listen(port, "127.0.0.1"), "listening");
  }
  return {
    server,
    state: async (key) =>
      (await node.actor("room", key).snapshot()).context.world,
  };
}

function roomOf(load, { assign, createMachine }) {
  const step = assign(({ context: { world, inputs } }) => {
    const next = { ...world }, read = (collection, id) => world[collection][id];
    for (const [collection, id, fields] of load.step(read, inputs)) {
      if (next[collection] === world[collection]) {
        next[collection] = { ...world[collection] };
      }
      next[collection][id] = { ...next[collection][id], ...fields };
    }
    return { world: next, inputs: [] };
  });
  // Waiting inputs are outside the view, so that only a tick changes what pages get.
  const keep = assign({
    inputs: (
      { context, event: { name, a, b, seq } },
    ) => [...context.inputs, { name, a, b, seq }],
  });
  return createMachine({
    context: () => ({ world: load.initial(), inputs: [], present: [] }),
    on: {
      "rookery.presence": {
        actions: assign({ present: ({ event }) => event.present }),
      },
    },
    initial: "still",
    states: {
      still: {
        on: {
          input: load.hasTick
            ? { target: "running", actions: keep }
            : { actions: [keep, step] },
        },
      },
      running: {
        on: { input: { actions: keep } },
        after: {
          [TICK_MS]: [
            {
              guard: ({ context }) => context.inputs.length > 0,
              target: "running",
              reenter: true,
              actions: step,
            },
            { target: "still" },
          ],
        },
      },
    },
  });
}

export async function join({ port, key, name, changed, library }) {
  const { connect } = await import(library);
  const room = connect(`http://127.0.0.1:${port}/api`, {
    headers: { "x-player": name },
  }).actor("room", key);
  await new Promise((resolve, error) =>
    room.subscribe({
      next: (snapshot) =>
        resolve(changed((collection, id) => snapshot[collection][id])),
      error,
    })
  );
  return {
    send: (input) => room.send({ type: "input", ...input }),
    state() {
      const { status: _status, possibleEvents: _events, ...world } = room
        .getSnapshot();
      return world;
    },
  };
}
