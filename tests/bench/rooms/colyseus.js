// Colyseus: a schema that tracks its changes, and binary patches at the default rate of 20 Hz.
import { loads, TICK_MS } from "./loads.js";

export async function serve({ load, port }) {
  const { defineRoom, defineServer, Room } = await import("@colyseus/core");
  const { Encoder, schema, t } = await import("@colyseus/schema");
  const { WebSocketTransport } = await import("@colyseus/ws-transport");
  Encoder.BUFFER_SIZE = 512 * 1024;
  // A schema has no dates, so they become strings.
  const initial = () => JSON.parse(JSON.stringify(load.initial()));
  const mapped = (object, change) =>
    Object.fromEntries(
      Object.entries(object).map(([k, v]) => [k, change(v, k)]),
    );
  const records = mapped(
    initial(),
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
      for (const [collection, all] of Object.entries(initial())) {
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

/** By key, the room of the first player. */
const firsts = new Map();

export async function join({ load, port, key, name, changed }) {
  const { Client } = await import("@colyseus/sdk");
  const room = await new Client(`http://127.0.0.1:${port}`).joinOrCreate(
    "game",
    { key, name },
  );
  await new Promise((resolve) => room.onStateChange.once(resolve));
  if (!firsts.has(key)) firsts.set(key, room);
  // Decoding the text for each player would overload their process, which would then send in bursts.
  const decoding = load === loads.text ? firsts.get(key) : room;
  if (decoding !== room) room.serializer.patch = () => {};
  decoding.onStateChange((state) =>
    changed((collection, id) => state[collection].get(id))
  );
  return {
    send: (input) => room.send("input", input),
    state: () => decoding.state.toJSON(),
  };
}
