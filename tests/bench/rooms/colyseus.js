// Colyseus: a schema that tracks its changes, and binary patches at the default rate of 20 Hz.
import { TICK_MS } from "./loads.js";

export async function serve({ load, port }) {
  const { defineRoom, defineServer, Room } = await import("@colyseus/core");
  const { Encoder, schema, t } = await import("@colyseus/schema");
  const { WebSocketTransport } = await import("@colyseus/ws-transport");
  Encoder.BUFFER_SIZE = 128 * 1024;
  const mapped = (object, change) =>
    Object.fromEntries(
      Object.entries(object).map(([k, v]) => [k, change(v, k)]),
    );
  const records = mapped(
    load.initial(),
    (all, name) =>
      schema(mapped(Object.values(all)[0], (value) => t[typeof value]()), name),
  );
  const State = schema(mapped(records, (record) => t.map(record)), "State");
  const rooms = new Map();

  class Game extends Room {
    state = new State();
    patchRate = TICK_MS;
    inputs = [];
    messages = {
      input: (client, input) => {
        this.inputs.push({ ...input, name: client.auth.name });
        if (!load.hasTick) this.step();
      },
    };

    static onAuth(_token, { name }) {
      return Promise.resolve({ name });
    }

    onCreate({ key }) {
      rooms.set(key, this);
      for (const [collection, all] of Object.entries(load.initial())) {
        for (const id in all) {
          this.state[collection].set(id, new records[collection](all[id]));
        }
      }
      if (load.hasTick) {
        this.setTimestep(() => this.inputs.length > 0 && this.step(), TICK_MS);
      }
    }

    step() {
      const read = (collection, id) => this.state[collection].get(id);
      for (
        const [collection, id, fields] of load.step(read, this.inputs.splice(0))
      ) {
        Object.assign(read(collection, id), fields);
      }
    }
  }

  const game = defineRoom(Game).filterBy(["key"]);
  await defineServer({
    rooms: { game },
    transport: new WebSocketTransport(),
    greet: false,
  }).listen(port, "127.0.0.1");
  return { state: (key) => rooms.get(key).state.toJSON() };
}

export async function join({ port, key, name, changed }) {
  const { Client } = await import("@colyseus/sdk");
  const room = await new Client(`http://127.0.0.1:${port}`).joinOrCreate(
    "game",
    { key, name },
  );
  await new Promise((resolve) => room.onStateChange.once(resolve));
  room.onStateChange((state) =>
    changed((collection, id) => state[collection].get(id))
  );
  return {
    send: (input) => room.send("input", input),
    state: () => room.state.toJSON(),
  };
}
