/**
 * The examples and commands of each release, on today's code.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import config from "../../deno.json" with { type: "json" };
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { type Host, loneHost, type RunningProcess } from "../support/netns.ts";
import { programAt, programs, releases, writePrograms } from "./releases.ts";
// Fetches their packages: where the programs run, there is no network.
import "../../src/cli/program.ts";
import "rookery/compat";
import "pg";
import "../../docs/examples/agent/model.ts";

const root = new URL("../../", import.meta.url);
const ignore = needs("ip");

let cwd: string;

Deno.test.beforeAll(async () => {
  cwd = await Deno.makeTempDir();
  const imports: Record<string, string> = { ...config.imports };
  for (const [name, path] of Object.entries(config.exports)) {
    imports[name.replace(".", "rookery")] = new URL(path, root).href;
  }
  await write("deno.json", JSON.stringify({ imports }));
  await write("deno.lock", await Deno.readTextFile(new URL("deno.lock", root)));
  writePrograms(cwd);
  // Deno changes the lock file for a project that links to Rookery's folder, and needs the network for that.
  await write("first.ts", 'import "rookery";');
  const { success, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "--quiet", "first.ts"],
    cwd,
  }).output();
  assert(success, new TextDecoder().decode(stderr));
});
Deno.test.afterAll(() => Deno.remove(cwd, { recursive: true }));

async function write(path: string, text: string): Promise<void> {
  await Deno.writeTextFile(`${cwd}/${path}`, text);
}

function run(host: Host, ...args: string[]): RunningProcess {
  const env = { CLUSTER_SECRET: "secret", CLUSTER_COOKIE: "biscuit" };
  return host.spawn([Deno.execPath(), "run", "-A", ...args], {
    cwd,
    env,
    input: true,
  });
}

function rookery(host: Host, ...args: string[]): RunningProcess {
  return run(host, fileURLToPath(new URL("main.ts", root)), ...args);
}

/** Runs programs in one process, which is much cheaper than one for each. They start at once, in this order. */
async function runTogether(
  host: Host,
  ...paths: string[]
): Promise<RunningProcess> {
  const main = `${crypto.randomUUID()}.ts`;
  await write(main, paths.map((path) => `import "./${path}";`).join("\n"));
  return run(host, main);
}

Deno.test(
  "released examples that end by themselves succeed",
  { ignore },
  async () => {
    const lines = programs.filter(({ language }) => language === "ts")
      .map(({ path }) => `await import("./${path}");`);
    assert(lines.length > 80);
    await write("all.ts", `${lines.join("\n")}\nconsole.log("All ended");`);
    await using host = await loneHost();
    await run(host, "all.ts").waitFor(/^All ended$/, 180_000);
    // Their class has the name of one in an earlier example.
    for (
      const path of [
        "7b9f72ef/docs/reference/actors_199.ts",
        "a3806991/docs/reference/actors_306.ts",
      ]
    ) {
      assert((await run(host, path).status).success, path);
    }
  },
);

Deno.test(
  "the first release's examples, and its command with --compat, print a peer",
  { ignore },
  async () => {
    await using host = await loneHost();
    const examples = await runTogether(
      host,
      "3f5eb5b1/README_61.ts",
      "3f5eb5b1/mod_6.ts",
    );
    const common = ["--announce", "--json", "--no-http", "--name"];
    const old = rookery(
      host,
      ...common,
      "old@127.0.0.1",
      "--compat",
      "--secret",
      "between us",
    );
    rookery(host, ...common, "open@127.0.0.1");
    await old.waitFor(/"event":"peer_heard".*"node":"desk@/);
    const peers = [await examples.waitFor(/@/), await examples.waitFor(/@/)];
    assert.deepEqual(peers.map((line) => line.split("@")[0]).sort(), [
      "old",
      "open",
    ]);
  },
);

Deno.test(
  "the doctor prints what, and with --compat its earlier levels and codes",
  { ignore },
  async () => {
    await using host = await loneHost();
    const doctor = ["doctor", "--json", "--seconds", "1"];
    for (
      const [args, level, code] of [
        [doctor, "error", "loopback_only"],
        [[...doctor, "--compat"], "fault", "only_loopback"],
        [["--compat", ...doctor], "fault", "only_loopback"],
      ] as const
    ) {
      const process = rookery(host, ...args);
      assert.equal((await process.status).code, 1);
      const findings = process.lines.map((line) => JSON.parse(line));
      assert.partialDeepStrictEqual(findings, [{ level, code }]);
      for (const { what, message } of findings) assert.equal(what, message);
    }
  },
);

/** Plays the Elixir side of the examples: has the stock, and prints the price of tea. */
const shop = `
  import { startNode } from "rookery";
  import { atom, format, tuple } from "rookery/etf";
  import { fromTransition } from "xstate";
  const node = await startNode({ name: "shop@127.0.0.1", topologies: {}, distribution: { cookie: "biscuit" } });
  node.erlang.spawn("Elixir.Shop.Stock", fromTransition((_, { reply }) => reply(3), 0));
  setInterval(() => {
    for (const name of Deno.args) {
      node.erlang.actor("prices@" + name).call(tuple(atom("quote"), "tea"))
        .then(format, String).then((answer) => console.log(name, answer));
    }
  }, 500);`;

Deno.test("the released price services answer", { ignore }, async () => {
  await using host = await loneHost();
  await write("shop.ts", shop);
  run(host, "3f5eb5b1/docs/beam_68.ts", "first@127.0.0.1");
  run(host, "64a7c458/examples/elixir/prices.ts");
  const caller = run(host, "shop.ts", "first@127.0.0.1", "prices@127.0.0.1");
  await caller.waitFor(/^first@127.0.0.1 \{ok, ?250\}$/);
  await caller.waitFor(/^prices@127.0.0.1 250$/);
});

/** Sends jobs into an overlay. Its arguments are the key, and the port for clients. */
const office = `
  import { startNode } from "rookery";
  const [symmetric_key, port] = Deno.args;
  const multicast = { ip: "239.255.1.1", local_port: Number(port) };
  const node = await startNode({ topologies: {}, overlays: { office: { port: 6666, symmetric_key, multicast } } });
  setInterval(() => node.overlays.publish("office", "job", [{ id: 1, type: "string", value: "invoice.pdf" }]), 500);
  console.log("The overlay runs");`;

const longKey = "32 random characters, not a word";

for (
  const [member, ...sender] of [
    ["3f5eb5b1/docs/overlays_97.ts", "office.ts", longKey, "6668"],
    ["3f5eb5b1/docs/overlays_132.ts", "office.ts", longKey, "6667"],
    ["3f5eb5b1/src/overlay_client_45.ts", "office.ts", "between us", "6667"],
    [
      "64a7c458/examples/printer/printer.ts",
      "64a7c458/examples/printer/office.ts",
    ],
    [
      "1d90da6a/examples/printer/printer.ts",
      "1d90da6a/examples/printer/office.ts",
    ],
  ] as const
) {
  Deno.test(`${member} gets a job`, { ignore }, async () => {
    await using host = await loneHost();
    await write("office.ts", office);
    await run(host, ...sender).waitFor(/The overlay runs/);
    await run(host, member).waitFor(/invoice.pdf/);
  });
}

/** `at` gives the path of one of the example's files. */
type Check = (
  host: Host,
  at: (file: string) => string,
  release: string,
) => Promise<void>;

/** By the example's folder. */
const checks: Record<string, Check> = {
  async counter(host, at) {
    await run(host, at("host.ts")).waitFor(/The counter runs/);
    await run(host, at("caller.ts")).waitFor(/^5$/);
  },
  async jobs(host, at, release) {
    // The counter's line shows that the process has loaded.
    const counter = programAt(release, "examples/counter/host.ts");
    const servers = await runTogether(host, counter, at("worker.ts"));
    await servers.waitFor(/The counter runs/);
    await run(host, at("giver.ts")).waitFor(/^2 × 2 = 4$/);
  },
  async chat(host, at) {
    const chat = run(host, at("chat.ts"), "ada");
    await chat.waitFor(/^Online: ada@/);
    await chat.writeLine("hi");
    await chat.waitFor(/^ada: hi$/);
  },
  async order(host, at, release) {
    await run(host, at("shop.ts"), release).waitFor(/^Order \w+ is paid/);
  },
};

for (const release of releases) {
  for (const [name, check] of Object.entries(checks)) {
    const folder = `examples/${name}/`;
    // A release has only the programs that differ from those of the release before.
    if (!programs.some(({ path }) => path.startsWith(`${release}/${folder}`))) {
      continue;
    }
    Deno.test(
      `the ${name} example of ${release} works`,
      { ignore },
      async () => {
        await using host = await loneHost();
        await check(host, (file) => programAt(release, folder + file), release);
      },
    );
  }
}

/** Calls the server of the expenses example, as its guide does. */
const clerk = (release: string) => `
  import "./${release}/examples/expenses/server.ts";
  const url = "http://127.0.0.1:3000/expenses";
  const body = JSON.stringify({ employee: "tom", manager: "mia", purpose: "train", cents: 4900 });
  await fetch(url + "/${release}", { method: "PUT", body });
  const { actors } = await (await fetch(url + "?manager=mia")).json();
  await fetch(url + "/" + actors[0].key + "/approve", { method: "POST" });
  console.log(await (await fetch(url + "/${release}/result")).text());`;

for (const release of ["1d90da6a", "7b9f72ef"]) {
  Deno.test(`the expenses server of ${release} pays`, { ignore }, async () => {
    await using host = await loneHost();
    await write("clerk.ts", clerk(release));
    await run(host, "clerk.ts").waitFor(/^\{"isPaid":true\}$/);
  });
}

/** Has the agent ask its child about an order, and prints the conversation. */
const customer = (release: string) => `
  import { node } from "./${release}/examples/agent/api.ts";
  const chat = node.actor("chat", "${release}");
  await chat.ask({ type: "say", text: "Where is my order?" });
  for await (const { value } of chat.log("messages").follow()) console.log(JSON.stringify(value));`;

Deno.test(
  "the first programs and the agent of 7b9f72ef work",
  { ignore },
  async () => {
    await using host = await loneHost();
    const at = "7b9f72ef/examples";
    await write("customer.ts", customer("7b9f72ef"));
    const programs = await runTogether(
      host,
      `${at}/discovery/node.ts`,
      `${at}/first/typed.ts`,
      "customer.ts",
    );
    await programs.waitFor(/ runs\. /);
    await programs.waitFor(/"assistant".*teapot/);
    await eventually(() =>
      Promise.resolve(assert.match(programs.lines.join("\n"), /^paid$/m))
    );
    for (const state of [/^open$/, /^paid$/]) {
      const program = run(host, `${at}/first/durable.ts`);
      await program.waitFor(state);
      await program.status;
    }
  },
);

/** Enters a room of the game, and prints what the lobby knows. */
const player = (release: string) => `
  import { node } from "./${release}/examples/game/api.ts";
  await node.actor("room", "hall").ask({ type: "rookery.presence", present: ["ada"] });
  const { context } = await node.actor("room", "hall").ask({ type: "move", direction: "up", name: "ada" });
  await node.actor("lobby", "main").waitFor(({ context }) => JSON.stringify(context.rooms).includes("hall"));
  console.log("In the hall:", context.players.map(({ name }) => name).join());`;

Deno.test(
  "the rooms, the game and the agent of 74dd3755 work",
  { ignore },
  async () => {
    await using host = await loneHost();
    const rooms = run(host, "74dd3755/examples/first/keyed.ts");
    await rooms.waitFor(/^2$/);
    assert((await rooms.status).success);
    await write("player.ts", player("74dd3755"));
    await run(host, "player.ts").waitFor(/^In the hall: ada$/);
    await write("customer.ts", customer("74dd3755"));
    await run(host, "customer.ts").waitFor(/"assistant".*teapot/);
  },
);

/** Adds a note to a board and opens the door as their clients do, and prints what they see. */
const visitor = `
  import { connect } from "rookery/client";
  import { api as doors } from "./bfd22e3f/examples/bun/api.ts";
  import { api as boards, node } from "./bfd22e3f/examples/whiteboard/api.ts";
  const clientOf = (api) => {
    const { addr } = Deno.serve({ hostname: "127.0.0.1", port: 0 }, api);
    return connect("http://127.0.0.1:" + addr.port + "/api", { headers: { "x-user": "name=ada" } });
  };
  const { value } = await clientOf(doors).actor("door", "front").ask({ type: "open" });
  const { notes } = await clientOf(boards).actor("board", "plans").ask({ type: "add", id: crypto.randomUUID(), x: 1, y: 2, colour: "pink" });
  await node.stop();
  console.log(value, Object.keys(notes).length);
  Deno.exit();`;

Deno.test(
  "the moving order, the whiteboard, the game and the agent of bfd22e3f work",
  { ignore },
  async () => {
    await using host = await loneHost();
    await write("visitor.ts", visitor);
    for (
      const [path, line] of [
        ["bfd22e3f/examples/first/moving.ts", /^paid$/],
        ["visitor.ts", /^ajar 1$/],
        ["visitor.ts", /^ajar 2$/],
      ] as const
    ) {
      const program = run(host, path);
      await program.waitFor(line);
      assert((await program.status).success);
    }
    await write("player.ts", player("bfd22e3f"));
    await run(host, "player.ts").waitFor(/^In the hall: ada$/);
    await write("customer.ts", customer("bfd22e3f"));
    await run(host, "customer.ts").waitFor(/"assistant".*teapot/);
  },
);

/** Renders a list as a server does, bids for a lot, and prints what became of both. */
const bidder = `
  import { startNode } from "rookery";
  import { catalog } from "./6d8e0c79/examples/auction/server/catalog.ts";
  import { lot } from "./6d8e0c79/examples/auction/server/lot.ts";
  import { payment } from "./6d8e0c79/examples/auction/server/payment.ts";
  import { snapshotFor } from "./6d8e0c79/examples/frameworks/snapshot.ts";
  const { items: [title] } = await snapshotFor(new Request("http://localhost/"), "1");
  const node = await startNode({ topologies: {}, durable: { store: "auction.db" } });
  node.host("lot", lot, { store: { everyMs: 1000 }, input: (key) => key });
  node.host("catalog", catalog, { singleton: "main" });
  node.host("payment", payment);
  await node.actor("lot", "1").ask({ type: "offer", title, startCents: 100, seconds: 600, by: "ada" });
  const { context } = await node.actor("lot", "1").ask({ type: "bid", cents: 500, by: "bob" });
  await node.actor("catalog", "main").waitFor(({ context }) => JSON.stringify(context.rows).includes(title));
  console.log(title, context.bids[0].cents);`;

Deno.test(
  "the overlay, the list and the auction of 6d8e0c79 work",
  { ignore },
  async () => {
    await using host = await loneHost();
    await run(host, "6d8e0c79/examples/first/overlay.ts").waitFor(/^hello$/);
    await write("bidder.ts", bidder);
    await run(host, "bidder.ts").waitFor(/^Tea 500$/);
  },
);

Deno.test(
  "the overlay and the restaurant of 0723c01b work",
  { ignore },
  async () => {
    await using host = await loneHost();
    await run(host, "0723c01b/examples/first/overlay.ts").waitFor(/^hello$/);
    const restaurant = run(host, "0723c01b/examples/restaurant/main.ts");
    await restaurant.waitFor(/^Type "order/, 60_000);
    await restaurant.writeLine("order 4 tea");
    await restaurant.waitFor(/^Printed tea for table 4$/);
  },
);

Deno.test("the town of ae44b8c5 works", { ignore }, async () => {
  await using host = await loneHost();
  await run(host, "ae44b8c5/examples/first/town.ts").waitFor(/^hello from /);
});

Deno.test("the till of 88846910 pays the order", { ignore }, async () => {
  await using host = await loneHost();
  await run(host, "88846910/examples/first/shop.ts").waitFor(/order is open/);
  await run(host, "88846910/examples/first/till.ts").waitFor(/^paid$/);
});

Deno.test("the bank and the services of 40aa9fc1 run", { ignore }, async () => {
  await using host = await loneHost();
  const bank = run(host, "40aa9fc1/examples/bank/main.ts");
  await bank.waitFor(/^account-\d\/ann has 9500 cents$/, 60_000);
  assert((await bank.status).success);
  for (
    const [line, path, ...args] of [
      [/^Hosting shard 0$/, "bank/host.ts", "0"],
      [/ runs\. Press Ctrl\+C/, "discovery/node.ts"],
      [/^The service runs/, "elixir/prices.ts"],
    ] as const
  ) await run(host, `40aa9fc1/examples/${path}`, ...args).waitFor(line);
});
