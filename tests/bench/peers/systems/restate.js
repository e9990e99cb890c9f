// One server, which syncs its log by default. Calls use node:http, which costs less than fetch.
//
// At its start, the server asks GitHub for the latest release, and no setting prevents that (`check_if_latest_version` in
// its server/src/main.rs). So it only starts where there is no network but loopback.
import process from "node:process";
import { spawn } from "node:child_process";
import { Agent, request } from "node:http";
import { createServer } from "node:http2";
import { createRequire } from "node:module";
import { networkInterfaces } from "node:os";
import { runStep, whenUp } from "../shared.js";

const agent = new Agent({ keepAlive: true });
const post = (port, path, body) =>
  new Promise((resolve, reject) => {
    const headers = { "content-type": "application/json" };
    request(
      { host: "127.0.0.1", port, path, method: "POST", agent, headers },
      (response) => {
        let text = "";
        response.on("data", (chunk) => text += chunk);
        response.on("end", () =>
          response.statusCode < 300
            ? resolve(JSON.parse(text))
            : reject(new Error(text)));
      },
    ).on("error", reject).end(JSON.stringify(body));
  });

export async function start() {
  if (Object.keys(networkInterfaces()).join() !== "lo") {
    throw new Error("Restate needs a namespace without network. Use run.sh");
  }
  const partitions = process.env.PARTITIONS; // the default is 24
  process.env.RESTATE_LOGGING = "WARN";
  const restate = createRequire(import.meta.url)("@restatedev/restate-sdk");
  spawn(
    `node_modules/@restatedev/restate-server-linux-${process.arch}/bin/restate-server`,
    [
      "--no-logo",
      "--log-filter=warn",
      "--listen-mode=tcp",
      "--bind-ip=127.0.0.1",
      "--advertised-host=127.0.0.1",
      `--base-dir=${process.env.DATA}/restate`,
      ...partitions ? [`--default-num-partitions=${partitions}`] : [],
    ],
    {
      stdio: "inherit",
      env: {
        ...process.env,
        RESTATE_DISABLE_TELEMETRY: "true",
        DO_NOT_TRACK: "1",
      },
    },
  );
  const flow = restate.workflow({
    name: "flow",
    handlers: {
      async run(context, value) {
        for (const index of [0, 1, 2]) {
          value = await context.run(
            `step${index}`,
            () => runStep(index, value),
          );
        }
        return value;
      },
    },
  });
  const counter = restate.object({
    name: "counter",
    handlers: {
      async add(context, by) {
        const n = (await context.get("n") ?? 0) + by;
        context.set("n", n);
        return n;
      },
    },
  });
  createServer(restate.createEndpointHandler({ services: [flow, counter] }))
    .listen(9080, "127.0.0.1");
  await whenUp(() =>
    post(9070, "/deployments", { uri: "http://127.0.0.1:9080" })
  );
  // Reaches each partition.
  for (let key = 0; key < 100; key++) {
    await whenUp(() => post(8080, `/counter/up${key}/add`, 1));
  }
  return {
    counter: (key) => post(8080, `/counter/${key}/add`, 1),
    workflow: (id, value) => post(8080, `/flow/${id}/run`, value),
  };
}
