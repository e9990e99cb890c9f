/** One sale, repeated with crashes, outages, lost answers and races. A failure prints what happened. */
import { startNode } from "rookery";
import { explore, type StartCluster } from "rookery/sim";
import { expect, test, vi } from "vitest";
import { type Actors, mount } from "../server/api.ts";

const offer = { by: "seller", title: "Vase", startCents: 1000, seconds: 3 };
const bid = { by: "buyer", cents: 1500 };

async function startAuction(start: StartCluster) {
  // Like a real bank, this one charges once for each idempotency key.
  const charges = new Map<string, unknown>();
  function bank({ headers, body }: RequestInit = {}): void {
    const key = new Headers(headers).get("idempotency-key");
    charges.set(key ?? crypto.randomUUID(), JSON.parse(String(body)));
  }

  const cluster = await start({
    async server({ world, store, call }) {
      const settings = { topologies: {}, durable: { store } };
      const node = await startNode<Actors>(settings, world);
      mount(node, async (_url, request) => {
        await call("bank", () => bank(request));
        return new Response();
      });
      return node;
    },
  });
  cluster.always(() => {
    expect(charges.size).toBeLessThanOrEqual(1);
  });
  return { cluster, charges };
}

async function sellVase(start: StartCluster): Promise<void> {
  const { cluster, charges } = await startAuction(start);
  await cluster.request(async (node) => {
    const lot = node.actor("lot", "vase");
    await lot.ask({ type: "offer", ...offer }, { id: "offer" });
    await lot.ask({ type: "bid", ...bid }, { id: "bid" });
  }).catch((error) => expect(error.message).toContain("This lot is closed."));

  await cluster.eventually(async ({ server }) => {
    const { value } = await server.actor("lot", "vase").snapshot();
    expect(value).not.toBe("open");
    // A fault can make the bid late, and a crash can lose it: see "Production" in the README.
    if (value === "sold") expect([...charges.values()]).toEqual([bid]);
  });
}

async function bidAtOnce(start: StartCluster): Promise<void> {
  const { cluster, charges } = await startAuction(start);
  await cluster.request((node) =>
    node.actor("lot", "vase").ask({ type: "offer", ...offer })
  );

  // The lower bid is refused if the higher one overtakes it.
  const best = { by: "rival", cents: 2000 };
  await Promise.allSettled(
    [bid, best].map((each) =>
      cluster.request((node) =>
        node.actor("lot", "vase").ask({ type: "bid", ...each })
      )
    ),
  );

  await cluster.eventually(() => {
    expect([...charges.values()]).toEqual([best]);
  });
}

// More runs try more faults. Raise the timeout with them.
test("a sold lot is charged once, under faults", async () => {
  vi.stubEnv("BANK_URL", "https://bank.example");
  await explore(sellVase, { runs: 25 });
}, 300_000);

// Only `jitter` reorders requests, and a search gets it only if it lists it.
test("the best bid wins, in whichever order the bids arrive", async () => {
  vi.stubEnv("BANK_URL", "https://bank.example");
  await explore(bidAtOnce, { faults: ["jitter"], runs: 10 });
}, 300_000);
