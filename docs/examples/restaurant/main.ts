// The whole restaurant on one computer.
import { waitForNodes } from "rookery";
import { serveWaiter, startKitchen, startPrinter, startTill } from "./roles.ts";

const site = { secret: crypto.randomUUID(), network: "127.0.0.1" };
const kitchen = await startKitchen(site);
const printer = await startPrinter(site);
const till = await startTill("till1", site);
await waitForNodes(till, 2);

await serveWaiter(till, "till1");
await till.stop();
await kitchen.stop();
await printer.close();
