/**
 * moleculer over TCP, without encryption or discovery. It has no keys, so a service keeps its states in a `Map`.
 *
 * @module
 */
import { installed, role, takeLoads } from "./process.js";
import { functions, plainMachines } from "./work.js";

const { ServiceBroker } = installed("moleculer");
const ports = { caller: 6_001, callee: 6_002 };
const urls = Object.entries(ports).map(([id, at]) => `127.0.0.1:${at}/${id}`);
const broker = new ServiceBroker({
  nodeID: role,
  logger: false,
  transporter: {
    type: "TCP",
    options: { udpDiscovery: false, port: ports[role], urls },
  },
});
const works = Object.keys(functions);
if (role === "callee") works.forEach(host);
await broker.start();
if (role === "caller") await broker.waitForServices(works);

await takeLoads(({ work, style }, key = "named") => {
  const action = `${work}.${style}`;
  return (event) => broker.call(action, { key, event });
});

function host(work) {
  const { context, handlers } = functions[work], { start } = plainMachines();
  const states = new Map(), actors = new Map(), newActor = () => start(work);
  broker.createService({
    name: work,
    actions: {
      functions: ({ params: { key, event } }) =>
        handlers[event.type](states.getOrInsertComputed(key, context), event),
      machine: ({ params: { key, event } }) =>
        actors.getOrInsertComputed(key, newActor)(event),
    },
  });
}
