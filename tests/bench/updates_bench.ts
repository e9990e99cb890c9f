/**
 * What an update costs for several kinds of state, and what viewers keep. Two nodes run in this process. The viewers are
 * stand-ins for sockets, so their time in the kernel hides nothing. It takes about half a minute.
 *
 * @module
 */
import { setImmediate } from "node:timers/promises";
import process from "node:process";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { type Node, startNode } from "rookery";
import { serve } from "rookery/serve";
import { assign, createMachine } from "xstate";
import { Peer } from "../../src/protocol/messaging/peer.ts";
import { REVISION } from "../../src/protocol/served.ts";
import { freePort } from "../support/free_port.ts";
import { median, type Row } from "./table.ts";

const VIEWERS = 20, ROUNDS = 9, EDITS = 40;

interface Room extends Disposable {
  /** Viewers join one by one. */
  join(count: number): Promise<void>;
  /** Makes {@linkcode EDITS}. Returns the CPU time of one, and its bytes for a viewer. */
  edit(): Promise<{ readonly ms: number; readonly bytes: number }>;
}

const notes = (length: number, more = (_id: number): unknown => 0): object[] =>
  Array.from(
    { length },
    (_, id) => ({
      id,
      x: -1,
      text: `The text of the note number ${id}`,
      more: more(id),
    }),
  );

const moved = (all: object[], x: number): object[] =>
  all.with(x, { ...all[x], x });

export async function run(): Promise<readonly Row[]> {
  const distribution = { cookie: "updates", epmd_port: freePort() };
  const start = (name: string): Promise<Node> =>
    startNode({
      name: `${name}@127.0.0.1`,
      topologies: {},
      warnings: false,
      distribution,
    });
  await using host = await start("host");
  await using front = await start("front");
  await front.connect(host.name);
  const rows = [
    await heap(host),
    await keystroke(host),
    await mapEdit(host, front),
  ];
  for (const length of [500, 5_000]) {
    for (const server of [host, front]) {
      rows.push(...await kinds(host, server, length));
    }
  }
  return rows;
}

async function heap(node: Node): Promise<Row> {
  setFlagsFromString("--expose-gc");
  const usedMb = (): number => {
    runInNewContext("gc")();
    return process.memoryUsage().heapUsed / 1e6;
  };
  using room = roomOf(node, node, notes(500), moved);
  const before = usedMb();
  await room.join(2_000);
  return {
    name: "updates, heap for 2,000 viewers of 500 notes",
    value: usedMb() - before,
    unit: "MB",
  };
}

async function keystroke(node: Node): Promise<Row> {
  const typed = (text: string, n: number): string =>
    `${text.slice(0, 50_000 + n)}x${text.slice(50_000 + n)}`;
  using room = roomOf(node, node, "word ".repeat(20_000), typed);
  await room.join(VIEWERS);
  const { bytes } = await room.edit();
  return {
    name: "updates, a keystroke in 100 kB, for a viewer",
    value: bytes,
    unit: "B",
  };
}

async function mapEdit(host: Node, front: Node): Promise<Row> {
  using room = roomOf(
    host,
    front,
    new Map(notes(5_000).entries()),
    (all, x) => new Map(all).set(x, { ...all.get(x), x }),
  );
  await room.join(VIEWERS);
  const { receive } = Peer.prototype;
  let bytes = 0;
  Peer.prototype.receive = function (message, isMarked) {
    bytes += JSON.stringify(message).length;
    return receive.call(this, message, isMarked);
  };
  await room.edit().finally(() => Peer.prototype.receive = receive);
  return {
    name: "updates, an edit in a Map of 5,000, between nodes",
    value: bytes / EDITS,
    unit: "B",
  };
}

async function kinds(
  host: Node,
  server: Node,
  length: number,
): Promise<readonly Row[]> {
  using made = new DisposableStack();
  const fields = {
    numbers: (id: number) => id,
    dates: (id: number) => new Date(id),
    undefined: () => undefined,
  };
  const all = Object.entries(fields).map(([kind, more]) => ({
    kind,
    room: made.use(roomOf(host, server, notes(length, more), moved)),
    times: [] as number[],
  }));
  for (const { room } of all) await room.join(VIEWERS);
  for (let round = 0; round < ROUNDS; round++) {
    for (const { room, times } of all) times.push((await room.edit()).ms);
  }
  const base = all[0]!.times, where = server === host ? "same" : "other";
  return all.map(({ kind, times }) => {
    const name = `updates, an edit in ${length} notes, ${where} node: ${kind}`;
    return times === base ? { name, value: median(times), unit: "ms" } : {
      name: `${name} / numbers`,
      value: median(times.map((ms, at) => ms / base[at]!)),
      unit: "",
    };
  });
}

function roomOf<Data>(
  host: Node,
  server: Node,
  data: Data,
  edited: (data: Data, n: number) => Data,
): Room {
  const type = `room-${crypto.randomUUID().slice(0, 8)}`;
  let edits = 0, viewers = 0, bytes = 0, missing = 0, wake = (): void => {};
  const machine = createMachine({
    context: { data: data as unknown },
    on: {
      edit: {
        actions: assign({
          data: ({ context }) => edited(context.data as Data, edits++),
        }),
      },
    },
  });
  host.host(type, machine, { store: false });
  const view = ({ context }: { context: object }): object => context;
  const api = serve(
    server,
    { [type]: { events: [], authorize: () => true, view } } as never,
    {
      socket: true,
      identify: (request: Request) => request.headers.get("user"),
      limits: { updateMs: 0 },
    },
  );
  const updates = async (count: number): Promise<void> => {
    missing = count;
    await new Promise<void>((resolve) => wake = resolve);
    await setImmediate();
  };
  const stream = [1, "stream", {
    revision: REVISION,
    subscriptions: [{ type, key: "1" }],
  }];
  const connect = (): void => {
    const send = (text: string): void => {
      bytes += text.length;
      if (text[0] !== "[") {
        // The greeting, its confirmation, or a ping.
        const answer =
          { '"': '{"revision":4}', "{": JSON.stringify(stream) }[text[0]!] ??
            text;
        queueMicrotask(() => socket.message(answer));
      } else if (!text.includes('"chunk"') && --missing === 0) wake();
    };
    const request = new Request("http://localhost/api/socket", {
      headers: { user: `user-${viewers++}` },
    });
    const socket = api.accept({ send, close: () => socket.close() }, request);
  };
  return {
    async join(count) {
      for (let n = 0; n < count; n++) {
        connect();
        await updates(1);
      }
    },
    async edit() {
      const before = process.cpuUsage();
      bytes = 0;
      for (let n = 0; n < EDITS; n++) {
        host.actor(type, "1").send({ type: "edit" });
        await updates(viewers);
      }
      const { user, system } = process.cpuUsage(before);
      return {
        ms: (user + system) / 1_000 / EDITS,
        bytes: bytes / EDITS / viewers,
      };
    },
    [Symbol.dispose]: () => void api.close(),
  };
}
