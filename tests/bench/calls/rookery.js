/**
 * Rookery with its defaults, which include TLS.
 *
 * @module
 */
import { fromTransition } from "xstate";
import { fromHandlers, reply, startNode } from "../../../mod.ts";
import { databaseUrl, role, takeLoads } from "./process.js";
import { functions, machinesOf, plainMachines } from "./work.js";

const node = await startNode({
  name: `${role}@127.0.0.1`,
  topologies: {},
  warnings: false,
  ...role !== "both" && { distribution: { cookie: "only for this benchmark" } },
  ...role === "callee" && databaseUrl && { durable: { store: databaseUrl } },
});
if (role === "caller") await node.connect("callee@127.0.0.1");
else host();

await takeLoads(({ work, style }, key) => {
  if (style === "step") return planned(work);
  const name = `${work}_${style}`;
  const actor = key ? node.actor(name, key) : node.actor(`named_${name}`);
  return (event) => actor.ask(event);
});

function host() {
  for (const [work, machine] of Object.entries(machinesOf(reply))) {
    const logics = { machine, functions: handlersOf(functions[work]) };
    for (const [style, logic] of Object.entries(logics)) {
      node.spawn(`named_${work}_${style}`, logic);
      node.host(`${work}_${style}`, logic, { store: false });
    }
    if (databaseUrl) node.host(`${work}_stored`, machine);
  }
  const reducer = fromTransition((count, event) => {
    event.reply(count + event.n);
    return count + event.n;
  }, 0);
  node.spawn("named_counter_reducer", reducer);
}

function handlersOf({ context, handlers }) {
  const adapted = Object.entries(handlers).map((
    [type, run],
  ) => [type, ({ context }, event) => run(context, event)]);
  return fromHandlers({ context, handlers: Object.fromEntries(adapted) });
}

/** Only the step: once a node has run a machine, the plain actors of that machine follow plans, too. */
function planned(work) {
  const { machines, start } = plainMachines();
  node.spawn(`planned_${work}`, machines[work]);
  return start(work);
}
