/**
 * The programs in docs/examples keep their promises under faults.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { ExploreHost } from "rookery/sim";
import { alarm } from "../../../docs/examples/building/shared/machines.ts";
import {
  type Edit,
  load,
  pairOf,
  retryIfParked,
  startOn,
  type Untyped,
} from "./program.ts";
import { assertFails, search, type Test } from "./search.ts";

const silent = { log(): void {}, warn(): void {}, error(): void {} };

/** The fakes for a program that posts to `BANK_URL`. The bank keeps one request for each idempotency key. */
function bankOf(
  { call }: ExploreHost,
  charges: Map<string, unknown>,
): Record<"process" | "fetch", unknown> {
  return {
    process: { env: { BANK_URL: "https://bank.example" } },
    async fetch(_url: string, { headers, body }: Untyped): Promise<Response> {
      const key = headers["idempotency-key"];
      assert(key, "The request has no idempotency key");
      await call("bank", () => charges.set(key, JSON.parse(body)).size);
      return new Response();
    },
  };
}

async function shop(...edits: Edit[]): Promise<Test> {
  const program = await load("examples/order/shop.ts", {
    until: "const [id]",
    edits,
    fakes: ["console"],
  });
  return async (start) => {
    let printed = "";
    const console = { log: (line: string) => printed += line };
    const cluster = await start(pairOf(program, () => ({ console })));
    await cluster.request((node) =>
      node.actor("order", "42").ask({ type: "pay" }, { id: "pay" })
    );
    await cluster.eventually(async ({ a }) => {
      assert.equal((await a.actor("order", "42").snapshot()).value, "shipped");
      assert.match(printed, /ships order 42/, "Nothing was shipped");
    });
  };
}

Deno.test("order: a paid order ships, also after a kill that would skip an action", async () => {
  const replay = "seed 1; kill this 1000ms after write order/42 #2";
  await search(await shop(), { replay });
  const action =
    'entry: () => console.log("ships order 42"), always: "shipped"';
  await assertFails(
    await shop([/invoke: \{[^]*?\},/, action]),
    replay,
    "Nothing was shipped",
  );
});

Deno.test("expenses: an approved expense is paid once", async () => {
  const machine = await load("examples/expenses/expense.ts", {
    fakes: ["process", "fetch"],
    result: "{ expense, Declined }",
  });
  const program = await load("examples/expenses/node.ts", {
    fakes: ["expense", "Declined"],
  });
  const claim = { employee: "tom", manager: "mia", purpose: "train", cents: 5 };
  await search(async (start) => {
    const payments = new Map<string, unknown>();
    const cluster = await start(
      pairOf(program, (host) => machine(bankOf(host, payments))),
    );
    await cluster.request((node) => node.actor("expense", "17").create(claim));
    await cluster.request((node) =>
      node.actor("expense", "17").enqueue({ type: "approve" })
    );
    await cluster.eventually(async ({ a }) => {
      await retryIfParked(a.actor("expense", "17"));
      const { value } = await a.actor("expense", "17").snapshot();
      assert.deepEqual([value, payments.size], ["paid", 1]);
    });
  });
});

for (const kind of ["saved", "durable"]) {
  const promise = kind === "saved"
    ? "is charged once"
    : "charges its best bidder";
  Deno.test(`auction: a ${kind} lot ${promise}`, async () => {
    const payment = await load("examples/auction/server/payment.ts", {
      fakes: ["process", "fetch"],
      result: "{ payment, bankVia, fetch }",
    });
    const api = await load("examples/auction/server/api.ts", {
      // The README tells users to remove this option.
      edits: kind === "durable" ? [["store: { everyMs: 1000 },", ""]] : [],
      fakes: ["payment", "bankVia", "fetch"],
      result: "mount",
    });
    await search(async (start) => {
      const charges = new Map<string, unknown>();
      async function server(host: ExploreHost): Promise<Untyped> {
        const node = await startOn(host)({ distribution: {}, durable: {} });
        const mount = await api(await payment(bankOf(host, charges)));
        mount(node);
        return node;
      }
      const cluster = await start({ a: server, b: server });
      cluster.always(() => void assert(charges.size <= 1));
      const ask = (event: Untyped): Promise<unknown> =>
        cluster.request((node) =>
          node.actor("lot", "vase").ask(event, { id: event.by })
        );
      await ask({
        type: "offer",
        by: "seller",
        title: "Vase",
        startCents: 1,
        seconds: 4,
      });
      const confirmed: object[] = [];
      for (
        const bid of [{ by: "first", cents: 100 }, { by: "second", cents: 200 }]
      ) {
        await cluster.sleep(1_800);
        await ask({ type: "bid", ...bid }).then(
          () => confirmed.unshift(bid),
          (error) => assert.match(error.message, /This lot is closed/),
        );
      }
      await cluster.eventually(async ({ a }) => {
        const { value, context } = await a.actor("lot", "vase").snapshot();
        assert.notEqual(value, "open");
        if (value === "sold") assert.equal(charges.size, 1);
        // The README warns that a saved lot can lose bids, and show another winner than the one who paid.
        if (kind === "saved") return;
        assert.deepEqual(context.bids, confirmed);
        assert.deepEqual([...charges.values()], confirmed.slice(0, 1));
      });
    });
  });
}

/** Stands in for the agent's model, whose script uses real timers. It asks for research, and then for a refund. */
function modelOf({ call }: ExploreHost): object {
  async function* stream(): AsyncGenerator<string> {
    yield await call("model", () => "Yes");
  }
  return {
    lookUp: () => call("model", () => "It was damaged"),
    reply(transcript: readonly { role: string }[]): object {
      const used = transcript.filter(({ role }) => role === "tool").length;
      const tool = ["research", "refund"][used];
      const result = {
        text: "Yes",
        call: tool && { tool, input: { question: "Why?" } },
      };
      return { pieces: stream(), result: () => result };
    },
  };
}

Deno.test("agent: each message is stored once, and an approved refund has one id", async () => {
  const chat = await load("examples/agent/chat.ts", {
    fakes: ["reply", "console"],
    result: "chat",
  });
  const researcher = await load("examples/agent/researcher.ts", {
    fakes: ["lookUp", "console"],
    result: "researcher",
  });
  const program = await load("examples/agent/api.ts", {
    fakes: ["chat", "researcher"],
  });
  await search(async (start) => {
    const refunds = new Set<unknown>();
    const console = {
      log: (...words: unknown[]) => refunds.add(words.at(-1)),
      error: silent.error,
    };
    const cluster = await start(pairOf(program, async (host) => {
      const fakes = { ...modelOf(host), console };
      return { chat: await chat(fakes), researcher: await researcher(fakes) };
    }));
    await cluster.request(async (node) => {
      const actor = node.actor("chat", "1");
      await actor.ask({ type: "say", text: "A refund, please" }, { id: "say" });
      const { value } = await actor.waitFor(({ value }: Untyped) =>
        value === "approving" || value === "idle"
      );
      if (value === "approving") {
        await actor.ask({ type: "approve" }, { id: "approve" });
      }
    });
    await cluster.eventually(async ({ a }) => {
      const entries = await a.actor("chat", "1").log("messages").read();
      const roles = entries.map(({ value }: Untyped) => value.role).join(" ");
      // An outage can use up the three attempts. The chat then ends with a note.
      assert.match(
        roles,
        /^user(( assistant tool){2} assistant|( assistant tool){0,2} note)$/,
      );
      assert.equal(refunds.size, Number(entries.length === 6));
      assert.equal(await a.count("researcher"), 0);
    });
  });
});

Deno.test("game: all nodes agree on a room, and the lobby lists it", async () => {
  const room = await load("examples/game/room.ts", {
    // Only a browser's subscription makes a player present.
    edits: [[
      "players: []",
      'players: [{ name: "ada", x: 0, y: 0, coins: 0, steps: 0 }]',
    ]],
    result: "{ room }",
  });
  const program = await load("examples/game/api.ts", {
    until: "export const api",
    fakes: ["room"],
  });
  await search(async (start) => {
    const cluster = await start(pairOf(program, () => room({})));
    const move = { type: "move", direction: "up", name: "ada" };
    for (const id of ["first", "second"]) {
      await cluster.request((node) =>
        node.actor("room", "1").ask(move, { id })
      );
    }
    await cluster.eventually(async ({ a, b }) => {
      const { context } = await a.actor("room", "1").snapshot();
      assert.deepEqual(
        (await b.actor("room", "1").snapshot()).context,
        context,
      );
      for (const node of [a, b]) {
        const lobby = await node.actor("lobby", "main").snapshot();
        assert.deepEqual(lobby.context.rooms, [{ room: "1", players: 1 }]);
      }
    });
  });
});

Deno.test("whiteboard: a note that was saved stays, and all nodes agree on the board", async () => {
  const program = await load("examples/whiteboard/api.ts", {
    until: "export const api",
  });
  await search(async (start) => {
    const cluster = await start(pairOf(program));
    const add = (id: string): Promise<unknown> =>
      cluster.request((node) =>
        node.actor("board", "1").ask({
          type: "add",
          id,
          x: 0,
          y: 0,
          colour: "pink",
          by: "ada",
        })
      );
    await add("first");
    await cluster.sleep(2_000);
    const saved = await cluster.request((node) =>
      node.count("board", { where: { notes: 1 } })
    );
    await add("second");
    await cluster.eventually(async ({ a, b }) => {
      const { notes } = (await a.actor("board", "1").snapshot()).context;
      assert.deepEqual(
        (await b.actor("board", "1").snapshot()).context.notes,
        notes,
      );
      if (saved === 1) assert("first" in notes);
    });
  });
});

Deno.test("first/keyed: a room moves with its state when its node stops", async () => {
  const program = await load("examples/first/keyed.ts", {
    until: "const [a, b]",
    result: "start()",
  });
  await search(async (start) => {
    let restarts = -2;
    const cluster = await start(pairOf((fakes) => {
      restarts++;
      return program(fakes);
    }));
    for (const id of ["first", "second"]) {
      await cluster.request((node) =>
        node.actor("room", "42").ask({ type: "move" }, { id })
      );
    }
    await cluster.eventually(async ({ a }) => {
      const { moves } = (await a.actor("room", "42").snapshot()).context;
      // The guide warns that the last node to stop has nowhere to move its actors.
      assert(restarts > 1 ? moves <= 2 : moves === 2, `It has ${moves} moves`);
    });
  }, { faults: ["redeploy"] });
});

Deno.test("jobs: if one worker dies, another does its job", async () => {
  const program = (slots: number) =>
    load("examples/jobs/job.ts", {
      fakes: ["console", "setTimeout"],
      result: `await startWith(${slots})`,
    });
  const [worker, giver] = [await program(2), await program(0)];
  await search(async (start) => {
    const fakes = ({ world: { clock } }: ExploreHost) => ({
      console: silent,
      setTimeout: clock.setTimeout.bind(clock),
    });
    const cluster = await start({
      ...pairOf(worker, fakes),
      giver: (host) => giver({ startNode: startOn(host), ...fakes(host) }),
    });
    await cluster.request((node) => node.actor("job", "3").create(3), {
      on: "giver",
    });
    await cluster.eventually(async ({ giver }) => {
      assert.equal((await giver.actor("job", "3").snapshot()).output, "9");
    });
  }, { faults: ["kill"] });
});

// The building has a store on each box, but the nodes of `explore` share one. building_test.ts has the real files.
Deno.test("building: door events reach the journal and the alarm once, and in order", async () => {
  const machines = await load("examples/building/machines.ts", {
    fakes: ["record"],
    result: "{ outbox, journal }",
  });
  const { outbox, journal } = await machines({ record(): void {} });
  const box =
    (types: object) => async (host: ExploreHost): Promise<Untyped> => {
      const node = await startOn(host)({ distribution: {}, durable: {} });
      for (const [type, machine] of Object.entries(types)) {
        node.host(type, machine);
      }
      return node;
    };
  await search(async (start) => {
    const cluster = await start({
      door: box({ outbox }),
      hub: box({ journal, alarm }),
    });
    for (const value of [1, 2, 3]) {
      await cluster.request(
        (node) =>
          node.actor("outbox", "main").ask(
            { type: "door", value },
            { id: `${value}` },
          ),
        { on: "door" },
      );
    }
    await cluster.eventually(async ({ hub }) => {
      const entries = await hub.actor("journal", "main").log("all").read();
      assert.deepEqual(entries.map(({ value }: Untyped) => value.value), [
        1,
        2,
        3,
      ]);
      const { context } = await hub.actor("alarm", "main").snapshot();
      assert.deepEqual(context.seen, [1, 2, 3]);
    });
  });
});
