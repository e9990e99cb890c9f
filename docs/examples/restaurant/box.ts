// One role of the restaurant, on a box of the LAN.
import process from "node:process";
import type { TillName } from "./machines.ts";
import { serveWaiter, startKitchen, startPrinter, startTill } from "./roles.ts";

const role = process.argv[2] ?? "";
const secret = process.env.SECRET;
if (!secret || !/^(kitchen|printer|till\d+)$/.test(role)) {
  console.error("Set SECRET, and name a role: kitchen, printer, till1, till2…");
  process.exit(2);
}

const site = { secret, network: process.env.NETWORK ?? "all" };
if (role === "kitchen") await startKitchen(site);
else if (role === "printer") await startPrinter(site);
else {
  const till = role as TillName;
  await serveWaiter(await startTill(till, site), till);
}
