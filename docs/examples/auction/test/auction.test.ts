/** The API as browsers use it, with fake timers and a fake bank. */
import { type Node, startNode } from "rookery";
import { connect } from "rookery/client";
import { MemoryStore } from "rookery/durable";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { type Actors, type Api, mount } from "../server/api.ts";

const bank = vi.fn((_url: string, _init: RequestInit) =>
  Promise.resolve(new Response())
);
let store: MemoryStore, node: Node<Actors>, api: Api;

async function start(): Promise<void> {
  node = await startNode<Actors>({ topologies: {}, durable: { store } });
  api = mount(node);
}

/** A client of this user, or of a visitor. */
function as(name = "") {
  return connect<Api>("http://localhost/api", {
    headers: { cookie: `name=${name}` },
    fetch: (url, init) => api(new Request(url, init)),
  });
}

function bid(name: string, cents: number): Promise<void> {
  return as(name).actor("lot", "vase").send({ type: "bid", cents });
}

beforeEach(async () => {
  vi.useFakeTimers();
  vi.stubEnv("BANK_URL", "https://bank.example");
  vi.stubGlobal("fetch", bank.mockReset());
  store = new MemoryStore();
  await start();
  await as("seller").actor("lot", "vase")
    .send({ type: "offer", title: "Vase", startCents: 1000, seconds: 120 });
});

afterEach(async () => {
  await node.stop();
  vi.useRealTimers();
});

test("a bid is refused with its reason", async () => {
  await bid("first", 1000);
  await expect(bid("second", 1099)).rejects.toThrow("Bid at least $11.00.");
  await expect(bid("seller", 2000)).rejects.toThrow("your own lot");
  await vi.advanceTimersByTimeAsync(119_999);
  await bid("second", 1100);
  await vi.advanceTimersByTimeAsync(1);
  await expect(bid("first", 2000)).rejects.toThrow("This lot is closed.");
});

test("a visitor can watch, but not bid", async () => {
  await expect(bid("", 1000)).rejects.toMatchObject({ code: "forbidden" });
  await vi.advanceTimersByTimeAsync(110_000);
  const closed = as().actor("catalog", "closed");
  expect((await closed.snapshot()).rows).toEqual([]);
  await vi.advanceTimersByTimeAsync(14_000);
  const { rows } = await closed.snapshot();
  expect(rows).toMatchObject([{ title: "Vase", state: "unsold" }]);
  expect(bank).not.toHaveBeenCalled();
});

test("the winner pays once, although the server restarts and nobody watches", async () => {
  await bid("first", 1000);
  await bid("second", 1500);
  await node.stop();
  await start();
  await vi.advanceTimersByTimeAsync(130_000);
  expect(bank.mock.calls.map(([, { body }]) => body))
    .toEqual(['{"by":"second","cents":1500}']);
  await expect(as("second").actor("payment", "vase").snapshot())
    .resolves.toMatchObject({ value: "paid" });
  await expect(as("first").actor("payment", "vase").snapshot())
    .rejects.toMatchObject({ code: "forbidden" });
});

test("a failed charge is retried with the same idempotency key", async () => {
  bank.mockResolvedValueOnce(new Response("Try later", { status: 503 }));
  await bid("first", 1000);
  await vi.advanceTimersByTimeAsync(130_000);
  const keys = bank.mock.calls
    .map(([, { headers }]) => new Headers(headers).get("idempotency-key"));
  expect(keys).toEqual([expect.any(String), keys[0]]);
});
