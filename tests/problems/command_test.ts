import assert from "node:assert/strict";
import { assign, createMachine, fromPromise } from "xstate";
import "../../src/http/rest.ts";
import type { HttpClient } from "../../src/ports/http/client.ts";
import { users } from "../http/rest_world.ts";
import { A, durable, Scene } from "./scene.ts";
import { ran, root } from "../cli/client_world.ts";
import { freePort } from "../support/free_port.ts";

const reader = ["--token", users.read_token];
const doctor = [
  "doctor",
  "--no-gossip",
  "--seconds=1",
  `--epmd-port=${freePort()}`,
];
const url = "http://127.0.0.1:8080";
const silent: HttpClient = () => Promise.reject(new Error("ECONNREFUSED"));

Deno.test("problems and the doctor show the table, and fail for a critical problem", async () => {
  const all = new Scene();
  const node = await all.start(A, {
    http: { ...users, port: 8080, local_token: false },
  });
  const send: HttpClient = (request) =>
    all.sim.settle(
      node.http!.fetch(request, { address: "127.0.0.1", port: 50_000 }),
    );
  const problems = (...args: string[]) => ran(["problems", ...args], send);
  assert.deepEqual(await problems(...reader), {
    code: 0,
    out: ["No known problems"],
    err: "This covers one node. Add --all for all connected nodes.",
  });

  const weigh = (): never => {
    throw new Error("unplugged\x1b");
  };
  node.spawn("scale", createMachine({ after: { 100: { actions: weigh } } }));
  await all.sim.advanceAsync(5_000);
  const early = await problems(...root);
  assert.equal(early.code, 0);
  assert.match(
    early.out.join("\n"),
    /^warning: actors\/scale: .*unplugged\\u001b.*\n.*command_test.*xstate.after.100.*\n.* times since .*#code_failed$/m,
  );

  await all.sim.advanceAsync(330_000);
  const late = await problems("--json", ...reader), text = late.out.join("");
  assert.equal(late.code, 4);
  assert.equal(JSON.parse(text)[0].severity, "critical");
  assert.doesNotMatch(text, /command_test/, "only the superuser gets stacks");
  assert.equal((await problems("--token", "wrong")).code, 1);
  assert.equal((await ran(["problems"], silent)).code, 3);

  const named = await ran([...doctor, "--url", url, ...reader], send);
  assert.equal(named.code, 1);
  assert.match(
    named.out.join("\n"),
    /^error +actor_down: .*scale[^]*^hint +code_failed/m,
  );
  const token = users.read_token;
  const unasked = await ran(doctor, send, undefined, [{ url, token }]);
  assert.equal(unasked.code, 0, "scripts use it to check the network");
  assert.match(unasked.out.join("\n"), /^hint +actor_down: .*critical.*scale/m);
});

Deno.test("the doctor minds a silent node only if --url names it", async () => {
  const named = await ran([...doctor, "--url", url], silent);
  assert.equal(named.code, 1);
  assert.match(named.out[0]!, /problems_unknown/);
  const stale = await ran(doctor, silent, undefined, [{ url, token: "old" }]);
  assert.equal(stale.code, 0);
  assert.doesNotMatch(stale.out.join(), /problems_unknown/);
});

Deno.test("problems folds three bugs into a screen, and its JSON has every row", async () => {
  const s = new Scene();
  const http = { ...users, port: 8080, local_token: false };
  const node = await s.start(A, { ...durable(), http });
  const pay = assign(({ event }) => Object(event).card.number);
  const ship = assign(({ event }) => Object(event).address.street);
  const bill = assign(({ event }) => {
    throw new Error(`No rate for customer ${Object(event).n}`);
  });
  for (const [type, actions] of Object.entries({ pay, ship, bill })) {
    node.host(
      type,
      createMachine({ on: { run: { actions: actions as never } } }),
    );
    for (let n = 0; n < 30; n++) {
      const asked = node.actor(type, `${n}`).ask({ type: "run", n });
      await assert.rejects(s.sim.settle(asked));
    }
  }
  const send: HttpClient = (request) =>
    s.sim.settle(
      node.http!.fetch(request, { address: "127.0.0.1", port: 50_000 }),
    );
  for (const user of [root, reader]) {
    const text = (await ran(["problems", ...user], send)).out.join("\n");
    assert(text.split("\n").length <= 16, text);
    assert.match(text, /^warning: actors.pay.0: .*'number'/m);
    assert.match(text, /^warning: actors.ship.0: .*'street'/m);
    assert.match(text, /and 29 more: actors.pay.1, .*--json.*\n +30 times/);
    assert.match(text, /also actors.bill.2: .*customer 2.*\n +and 27 more/);
    assert.match(text, /and 27 more, 27 with other causes: actors.bill.3/);
  }
  const { out } = await ran(["problems", "--json", ...reader], send);
  const rows = JSON.parse(out.join(""));
  assert.equal(rows.length, 90);
  assert.equal(
    Object.keys(rows[0]).join(),
    "kind,severity,subject,text,since_ms,count",
  );
});

Deno.test("problems doesn't fold operations that fail for different reasons", async () => {
  const s = new Scene();
  const http = { ...users, port: 8080, local_token: false };
  const node = await s.start(A, { ...durable(), http });
  const services = { a: "bank", b: "mail", c: "maps", d: "fax", e: "bank" };
  for (const [type, service] of Object.entries(services)) {
    const src = fromPromise(() => Promise.reject(new Error(`No ${service}`)));
    node.host(
      type,
      createMachine({
        initial: "resting",
        on: { wake: ".calling" },
        states: {
          resting: { after: { 20_000: "calling" } },
          calling: { invoke: { src, onError: "resting" } },
        },
      }),
    );
    await s.sim.settle(node.actor(type, "1").ask({ type: "wake" }));
  }
  await s.sim.advanceAsync(450_000);
  const send: HttpClient = (request) =>
    s.sim.settle(
      node.http!.fetch(request, { address: "127.0.0.1", port: 50_000 }),
    );
  const text = (await ran(["problems", ...reader], send)).out.join("\n");
  const headings = [...text.matchAll(/^warning: .*No (\w+)/gm)];
  const shown = headings.map(([, service]) => service).sort();
  assert.deepEqual(shown, ["bank", "fax", "mail", "maps"], text);
});
