// Workflows are called directly, without a queue. DBOS has no keyed objects: an increment is a workflow with one UPDATE.
import { createRequire } from "node:module";
import { runStep, sqlCounters, urlOf } from "../shared.js";

const { DBOS } = createRequire(import.meta.url)("@dbos-inc/dbos-sdk");

export async function start() {
  const { add } = await sqlCounters("dbos");
  const flow = DBOS.registerWorkflow(async (value) => {
    for (const index of [0, 1, 2]) {
      value = await DBOS.runStep(() => runStep(index, value), {
        name: `step${index}`,
      });
    }
    return value;
  }, { name: "flow" });
  const counter = DBOS.registerWorkflow(
    (key) => DBOS.runStep(() => add(key), { name: "add" }),
    { name: "counter" },
  );
  DBOS.setConfig({
    name: "peers",
    systemDatabaseUrl: urlOf("dbos"),
    enableOTLP: false,
    tracingEnabled: false,
    runAdminServer: false,
    logLevel: "warn",
  });
  await DBOS.launch();
  const workflow = (id, value) =>
    DBOS.withNextWorkflowID(id, () => flow(value));
  return { counter: (key) => counter(key), workflow, steps: workflow };
}
