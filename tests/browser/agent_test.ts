import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import {
  type AddressInfo,
  connect,
  createServer as listen,
  type Socket,
} from "node:net";
import { json } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import type { Page } from "playwright-core";
import { connect as clientOf } from "rookery/client";
import { overflowPx, violations } from "../support/browser/accessibility.ts";
import { launchChromium, noBrowser } from "../support/browser/browser.ts";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { needs } from "../support/needs.ts";
import { patienceMs } from "../support/node_process.ts";
import { PostgresServer } from "../support/postgres.ts";
import { resize } from "../support/browser/page.ts";
import { oldBrowser } from "../support/browser/old_browser.ts";
import { replicated } from "../support/browser/replicas.ts";
import { inSoak } from "../support/soak.ts";

const main = fileURLToPath(
  new URL("../../docs/examples/agent/main.ts", import.meta.url),
);

const longLease = fileURLToPath(
  new URL("../support/browser/long_lease.ts", import.meta.url),
);

Deno.test({
  name:
    "the agent starts on SQLite with a scripted model, asks its sub-agent, and refunds after an approval",
  ignore: noBrowser,
}, async () => {
  await using made = new AsyncDisposableStack();
  const cwd = made.adopt(
    await Deno.makeTempDir(),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const { port } = await startReplica(made, { cwd });
  const page = await open(made, port);
  await page.getByRole("status").getByText("scripted model").waitFor();
  await look(page, "welcome");
  await page.getByRole("button", { name: "Where is my order?" }).click();
  await page.getByText("the carrier has noted").waitFor();
  await say(page, "<i>Refund</i> it, please");
  await page.getByText("€49.00 for order 1042").waitFor();
  await page.reload();
  await page.getByText("<i>Refund</i> it").waitFor();
  await look(page, "approval");
  await page.getByRole("button", { name: "Approve" }).click();
  await page.locator("p:not(.busy)", { hasText: "anything else?" }).waitFor();
  assert.equal(await page.getByText("The refund was paid").count(), 1);
  assert.ok(Deno.statSync(`${cwd}/agent.db`).isFile);
});

Deno.test(
  inSoak({
    name: "the agent on two replicas and an OpenAI-compatible model",
    ignore: needs("chromium", "postgres"),
  }, replicated.includes("agent")),
  async (test) => {
    await using made = new AsyncDisposableStack();
    const database = await made.use(await PostgresServer.start()).newSchema();
    const model = await mockModel(made);
    const replicas = new Map<
      string,
      Awaited<ReturnType<typeof startReplica>>
    >();
    const add = async (name: string): Promise<void> => {
      const env = {
        DATABASE_URL: database,
        MODEL_URL: model.url,
        MODEL: "mock",
        MODEL_API_KEY: name,
      };
      replicas.set(name, await startReplica(made, { env }));
    };
    await Promise.all([add("a"), add("b")]);
    /** New connections go to the first of these that takes them. */
    const ports = () => [...replicas.values()].map(({ port }) => port);
    const port = await balancer(made, ports);
    const page = await open(made, port);
    const shows = (...texts: string[]): Promise<void> =>
      eventually(async () => {
        const shown = await page.getByRole("log").locator("p")
          .allTextContents();
        assert.deepEqual(shown.slice(-texts.length), texts);
      });

    await test.step("a reload loses no token", async () => {
      await say(page, "first");
      const answer = await model.next();
      answer.say("One ", "two ");
      await shows("first", "One two ");
      await page.reload();
      answer.say("three ");
      await shows("first", "One two three ");
      answer.end("four.");
      await shows("first", "One two three four.");
    });

    await test.step("stop ends the request to the model, and keeps what was said", async () => {
      await say(page, "second");
      const answer = await model.next();
      assert.deepEqual(answer.said, ["first", "One two three four.", "second"]);
      answer.say("Half");
      await shows("second", "Half");
      await page.getByRole("button", { name: "Stop" }).click();
      await answer.closed;
      await shows("second", "Half", "Stopped");
    });

    await test.step("stop ends the sub-agent too", async () => {
      await say(page, "third");
      (await model.next()).call("research", { question: "Where is it?" });
      const research = await model.next();
      assert.deepEqual(research.said, ["Where is it?"]);
      await shows("third", "A sub-agent is looking into it");
      await page.getByRole("button", { name: "Stop" }).click();
      await research.closed;
      await shows("third", "Stopped");
    });

    await test.step("an answer that breaks off, or calls a tool wrongly, is replaced by the next attempt", async () => {
      await say(page, "fourth");
      const answer = await model.next();
      answer.say("Broken");
      await shows("fourth", "Broken");
      answer.fail();
      (await model.next()).call("refund", { cents: "all" });
      (await model.next()).end("Whole.");
      await shows("fourth", "Whole.");
    });

    await test.step("SIGTERM lets the answer finish", async () => {
      await say(page, "fifth");
      const answer = await model.next();
      answer.say("Before, ");
      await shows("fifth", "Before, ");
      const { child, port } = replicas.get(answer.replica)!;
      child.kill("SIGTERM");
      await eventually(() => assert.rejects(reach(port)));
      answer.say("during, ");
      await shows("fifth", "Before, during, ");
      answer.end("after.");
      assert.equal((await child.status).code, 0);
      replicas.delete(answer.replica);
      await add("c");
      await shows("fifth", "Before, during, after.");
    });

    await test.step("after kill -9, the page shows one clean answer", async () => {
      await say(page, "sixth");
      const lost = await model.next();
      assert.equal(lost.said.at(-1), "sixth");
      lost.say("A first ", "attempt ");
      await shows("sixth", "A first attempt ");
      replicas.get(lost.replica)!.child.kill("SIGKILL");
      const answer = await model.next();
      answer.say("A clean ");
      await shows("sixth", "A clean ");
      answer.end("answer.");
      await page.getByRole("button", { name: "Send" }).waitFor();
      await shows(
        "fifth",
        "Before, during, after.",
        "sixth",
        "A clean answer.",
      );
    });

    await test.step("a long transcript loads its end, and the rest on demand", async () => {
      const client = clientOf(`http://127.0.0.1:${port}/api`);
      made.defer(() => client.close());
      const key = new URL(page.url()).searchParams.get("chat")!;
      const chat = client.actor("chat", key);
      for (let turn = 1; turn <= 20; turn++) {
        await chat.waitFor(({ value }) => value === "idle");
        await chat.ask({ type: "say", text: `question ${turn}` });
        (await model.next()).end(`answer ${turn}`);
      }
      await shows("question 20", "answer 20");
      const first = page.getByText("first", { exact: true });
      assert.equal(await first.count(), 1);
      await page.reload();
      await shows("question 20", "answer 20");
      assert.equal(await first.count(), 0);
      await page.getByRole("button", { name: "Show earlier" }).click();
      await first.waitFor();
    });
  },
);

async function startReplica(
  made: AsyncDisposableStack,
  { cwd, env }: Deno.CommandOptions,
) {
  const port = freePort();
  // The example must not find a model or a database in the environment of the test.
  const { MODEL_URL: _, DATABASE_URL: __, ...inherited } = Deno.env.toObject();
  const child = new Deno.Command(Deno.execPath(), {
    // The mock expects each request once, so a stall must not make a replica lose its work.
    args: ["run", "-A", "--preload", longLease, main],
    cwd,
    clearEnv: true,
    env: { ...inherited, ...env, PORT: `${port}` },
  }).spawn();
  let hasEnded = false;
  const ended = child.status.then(() => void (hasEnded = true));
  // SIGTERM would wait for the answers of a failed test.
  made.defer(() => (hasEnded || child.kill("SIGKILL"), ended));
  await eventually(() => reach(port));
  return { child, port };
}

async function reach(port: number): Promise<void> {
  await (await fetch(`http://127.0.0.1:${port}`)).text();
}

async function open(made: AsyncDisposableStack, port: number): Promise<Page> {
  const page = await made.use(await launchChromium()).newPage();
  await page.addInitScript(oldBrowser);
  const errors: Error[] = [];
  made.defer(() => assert.deepEqual(errors, []));
  page.on("pageerror", (error) => errors.push(error));
  page.setDefaultTimeout(patienceMs);
  await page.goto(`http://127.0.0.1:${port}`);
  return page;
}

async function say(page: Page, text: string): Promise<void> {
  await page.getByLabel("Message").fill(text);
  await page.getByRole("button", { name: "Send" }).click();
}

/** Checks the page on a desk and on a dark phone. With `ROOKERY_SCREENSHOTS=folder`, saves its pictures. */
async function look(page: Page, name: string): Promise<void> {
  const folder = Deno.env.get("ROOKERY_SCREENSHOTS");
  for (
    const [colorScheme, width] of [["dark", 390], ["light", 1_100]] as const
  ) {
    await page.emulateMedia({ colorScheme });
    await resize(page, width, 780);
    assert.deepEqual(await violations(page, name), []);
    assert.equal(await overflowPx(page), 0);
    if (folder) {
      await page.screenshot({ path: `${folder}/${name}-${colorScheme}.png` });
    }
  }
}

/** Passes each connection to the first port that takes it. Returns its own port. */
async function balancer(
  made: AsyncDisposableStack,
  ports: () => readonly number[],
): Promise<number> {
  // A page connects again while `made` is being disposed of, when that takes no further entries.
  const fronts: Socket[] = [];
  const server = listen(async (front) => {
    front.on("error", () => front.destroy());
    fronts.push(front);
    for (const port of ports()) {
      const back = connect(port, "127.0.0.1");
      if (!await once(back, "connect").catch(() => false)) continue;
      back.on("error", () => front.destroy());
      front.on("close", () => back.destroy());
      return void front.pipe(back).pipe(front);
    }
    front.destroy();
  });
  made.defer(() => {
    server.close();
    for (const front of fronts) front.destroy();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

/** Serves the streaming chat API of OpenAI. The test writes each answer. */
async function mockModel(made: AsyncDisposableStack) {
  const waiting: ReturnType<typeof answerIn>[] = [];
  const server = createServer(async (request, response) => {
    assert.equal(request.url, "/v1/chat/completions");
    const { messages } = await json(request) as {
      messages: { role: string; content: string }[];
    };
    waiting.push(answerIn(
      response,
      request.headers.authorization!.replace("Bearer ", ""),
      messages.filter(({ role }) => role !== "system")
        .map(({ content }) => content),
    ));
    server.emit("asked");
  });
  made.defer(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1`,
    async next() {
      while (waiting.length === 0) {
        await once(server, "asked", {
          signal: AbortSignal.timeout(patienceMs),
        });
      }
      return waiting.shift()!;
    },
  };
}

function answerIn(response: ServerResponse, replica: string, said: string[]) {
  response.writeHead(200, { "content-type": "text/event-stream" });
  const write = (delta: object, finish_reason?: string): void => {
    const chunk = { choices: [{ index: 0, delta, finish_reason }] };
    response.write(`data: ${JSON.stringify(chunk)}\n\n`);
    if (finish_reason) response.end("data: [DONE]\n\n");
  };
  return {
    replica,
    said,
    closed: once(response, "close"),
    say: (...texts: string[]) => texts.forEach((content) => write({ content })),
    end: (content: string) => write({ content }, "stop"),
    fail: () => response.end(),
    call(name: string, input: object): void {
      const called = { name, arguments: JSON.stringify(input) };
      const call = { index: 0, id: "1", type: "function", function: called };
      write({ tool_calls: [call] }, "tool_calls");
    },
  };
}
