/**
 * The tests of the template `auction`. install_test.ts runs them, so that the package is built once.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  chromiumOn,
  look,
  startBalancer,
} from "../support/browser/example_host.ts";
import { eventually } from "../support/eventually.ts";
import { needs, whereIs } from "../support/needs.ts";
import { loneHost, type RunningProcess } from "../support/netns.ts";
import { PostgresServer } from "../support/postgres.ts";
import {
  bid,
  createProject,
  expectBids,
  logIn,
  openLot,
  type Project,
  run,
  sell,
  visit,
} from "./auction_project.ts";

/** Prints one charge for each idempotency key. */
const bankProgram = `const keys = new Set();
require("node:http").createServer(async (request, response) => {
  const charge = await require("node:stream/consumers").text(request);
  const key = request.headers["idempotency-key"];
  if (!keys.has(key)) console.log(charge);
  keys.add(key);
  response.end();
}).listen(4000, "127.0.0.1", () => console.log("listening"))`;

/** `installed` resolves to a folder in which the tarball is installed. `deploys` adds the long test of a deployment. */
export function testAuction(
  installed: () => Promise<string>,
  newFolder: () => Promise<string>,
  deploys: boolean,
): void {
  let creating: Promise<Project> | undefined;
  const create = async (): Promise<Project> =>
    createProject(await installed(), await newFolder());
  const test = (
    name: string,
    programs: readonly string[],
    body: (project: Project) => Promise<void>,
  ): void =>
    Deno.test({
      name: `auction: ${name}`,
      ignore: needs("git", "npm", "bun", "node26", ...programs),
    }, async () => await body(await (creating ??= create())));

  test("its tests and its type check pass", [], async (project) => {
    assert.match(await run(project, "npm", "test"), /Tests +\d+ passed/);
    await run(project, "npm", "run", "check");
  });
  test(
    "the catalog follows changes, components and machines reload, and lots keep their bids",
    [
      "ip",
      "chromium",
    ],
    develop,
  );
  if (!deploys) return;
  test(
    "two nodes close each lot and charge each winner once, through a rolling restart and a database outage",
    ["ip", "chromium", "curl", "postgres"],
    deploy,
  );
}

async function develop(project: Project): Promise<void> {
  await using made = new AsyncDisposableStack();
  const edit = async (
    path: string,
    from: string,
    to: string,
  ): Promise<void> => {
    const file = `${project.cwd}/${path}`, text = await Deno.readTextFile(file);
    made.defer(() => Deno.writeTextFile(file, text));
    await Deno.writeTextFile(file, text.replace(from, to));
  };
  await using host = await loneHost();
  await using browser = await chromiumOn(host, made);
  const server = host.spawn(["npm", "run", "dev"], project);
  await server.waitFor(/^Inspector: http:.*:3100\/#token=/);
  await server.waitFor(/^Open http:/);
  const errors: Error[] = [];
  const page = await visit(browser, errors, "Seller");
  const visitor = await visit(browser, errors);
  await visitor.getByText("Nothing is for sale yet.").waitFor();
  await sell(page, "Vase", 3600);
  await visitor.getByRole("link", { name: "Vase $10.00" }).waitFor();
  await visitor.getByRole("heading", { name: "Lots (1 open)" }).waitFor();
  await page.getByRole("button", { name: "Log out" }).click();
  await logIn(page, "Buyer");
  await bid(page, 12);
  await visitor.getByRole("link", { name: "Vase $12.00" }).waitFor();
  await page.getByLabel("Title").fill("Draft");

  await edit("src/Lot.svelte", "Offered by", "From");
  await page.getByText("From Seller").waitFor();
  await edit("server/lot.ts", "Refusal(reason)", "Refusal(`No. ${reason}`)");
  await server.waitFor(/^Reloaded the machines/);
  await bid(page, 5);
  await page.getByText("No. Bid at least $13.00.").waitFor();
  await expectBids(page, ["Buyer $12.00"]);
  assert.equal(await page.getByLabel("Title").inputValue(), "Draft");
  await sell(page, "Lamp", 1);
  await visitor.getByRole("link", { name: "Lamp $10.00 unsold" }).waitFor();

  await page.goto("http://127.0.0.1:3000/#unknown");
  await page.getByText("This lot doesn't exist.").waitFor();
  await page.goto("http://127.0.0.1:3000/#not/a/key");
  await page.getByText("This lot is unavailable.").waitFor();
  assert.deepEqual(errors, []);
}

async function deploy({ cwd }: Project): Promise<void> {
  await using made = new AsyncDisposableStack();
  const postgres = made.use(await PostgresServer.start());
  const host = made.use(await loneHost());
  const node26 = whereIs("node26")!, ports = ["3001", "3002"];
  const env = {
    DATABASE_URL: await postgres.newSchema(postgres.folder),
    BANK_URL: "http://127.0.0.1:4000",
    COOKIE: "biscuit",
    PEERS: ports.map((port) => `auction-${port}@127.0.0.1`).join(),
  };
  const ready = (port: string): Promise<string> =>
    host.run([
      ...["curl", "--fail", "--silent", "--noproxy", "*"],
      ...["--retry", "60", "--retry-delay", "1"],
      `http://127.0.0.1:${port}/readyz`,
    ]);
  const start = async (PORT: string): Promise<RunningProcess> => {
    const node = host.spawn([node26, "server/main.ts"], {
      cwd,
      env: { ...env, PORT },
    });
    await node.waitFor(/^Open http:/);
    await ready(PORT);
    return node;
  };
  const stop = async (node: RunningProcess): Promise<void> => {
    node.kill("SIGTERM");
    assert.equal((await node.status).code, 0);
  };
  const bank = host.spawn([node26, "--eval", bankProgram]);
  await bank.waitFor(/^listening$/);
  const nodes = await Promise.all(ports.map(start));
  await startBalancer(host, ports);
  const browser = made.use(await chromiumOn(host, made));

  const errors: Error[] = [], name = "<b>Ω</b> & a+b; 2";
  const visitor = await visit(browser, errors);
  const buyer = await visit(browser, errors, name);
  const ask = async (by: string, key: string, event: object): Promise<void> =>
    void await host.run([
      ...["curl", "--fail-with-body", "--silent", "--noproxy", "*"],
      ...["--cookie", `name=${encodeURIComponent(by)}`],
      ...["--json", JSON.stringify({ type: "lot", key, event })],
      "http://127.0.0.1:3000/api/ask",
    ]);
  const offer = (key: string, seconds: number): Promise<void> =>
    ask("Seller", key, {
      type: "offer",
      title: key,
      startCents: 1000,
      seconds,
    });
  const charges: string[] = [];
  /** Starts a lot with one bid for each duration. */
  const auctionOff = async (...durations: number[]): Promise<void> => {
    for (const seconds of durations) {
      const key = `Print-${charges.length}`, cents = 2000 + charges.length;
      await offer(key, seconds);
      await ask(name, key, { type: "bid", cents });
      charges.push(JSON.stringify({ by: name, cents }));
    }
  };

  await offer("Vase", 3600);
  await offer("Lamp", 1);
  for (const page of [visitor, buyer]) await openLot(page, "Vase");
  await visitor.getByText("Log in to bid.").waitFor();
  const bids: string[] = [];
  const raise = async (): Promise<void> => {
    await bid(buyer, 10 + bids.length);
    bids.unshift(`${name} $${10 + bids.length}.00`);
    for (const page of [visitor, buyer]) await expectBids(page, bids);
  };
  await raise();

  // Some lots close during a restart, and others move with their timers.
  for (const [at, port] of ports.entries()) {
    await auctionOff(12, 8, 6, 5);
    await Promise.all([stop(nodes[at]!), raise()]);
    nodes[at] = await start(port);
    await raise();
  }

  await auctionOff(8, 8, 8, 8);
  const lastLot = `Print-${charges.length - 1}`;
  await postgres.stop();
  try {
    await raise();
    await buyer.goto(`http://127.0.0.1:3000/#${lastLot}`);
    await buyer.getByText("You won. Payment is pending.").waitFor();
    await visitor.getByText("This list may be out of date.").waitFor();
    await Promise.all(ports.map(ready));
    assert(!bank.lines.includes(charges.at(-1)!), "paid without the database");
  } finally {
    await postgres.resume();
  }

  await buyer.getByText("You won. Payment is complete.").waitFor();
  await visitor.locator("nav .sold").nth(charges.length - 1).waitFor();
  await openLot(buyer, "Vase");
  await bid(buyer, 3);
  await buyer.getByText(`Bid at least $${10 + bids.length}.00.`).waitFor();
  await look(buyer, "auction-buyer");
  await visitor.getByRole("link", { name: "Lamp $10.00 unsold" }).waitFor();
  await look(visitor, "auction-visitor");
  const expectCharges = (): void =>
    assert.deepEqual(bank.lines.slice(1).sort(), charges);
  await eventually(() => Promise.try(expectCharges));

  // Without any server, a bid shows at once, and waits for the next one.
  await Promise.all(nodes.map(stop));
  await buyer.getByText("Reconnecting…").waitFor();
  await bid(buyer, 99);
  bids.unshift(`${name} $99.00`);
  await expectBids(buyer, bids);
  await buyer.getByText("sending…").waitFor();
  const last = await start(ports[0]!);
  await buyer.getByText("sending…").waitFor({ state: "detached" });
  for (const page of [visitor, buyer]) await expectBids(page, bids);
  await stop(last);
  expectCharges();
  assert.deepEqual(errors, []);
}
