/**
 * Opens pages in Firefox as Debian has it, over WebDriver BiDi. Playwright needs its own build of Firefox.
 *
 * @module
 */
import assert from "node:assert/strict";
import { needs, whereIs } from "../needs.ts";

/** Whether to skip tests that need Firefox. */
export const noFirefox: boolean = needs("firefox-esr");

/** Time limit for each command. */
const answerMsMax = 180_000;

interface Answer {
  readonly id?: number;
  readonly type: "success" | "error" | "event";
  readonly method?: string;
  readonly message?: string;
  // deno-lint-ignore no-explicit-any -- each command has its own result
  readonly result?: any;
  readonly params?: { readonly level?: string; readonly text?: string };
}

export interface FirefoxPage extends AsyncDisposable {
  /** Errors in the console. */
  readonly errors: readonly string[];
  /** Evaluates an expression in the page, and resolves to its text. */
  evaluate(expression: string): Promise<string>;
  /** Opens another tab in front of the page, which is empty without an address. */
  hide(address?: string): Promise<void>;
}

export async function openFirefox(address: string): Promise<FirefoxPage> {
  const profile = await Deno.makeTempDir({ prefix: "rookery-firefox-" });
  const process = new Deno.Command(whereIs("firefox-esr")!, {
    args: [
      ...["--headless", "--no-remote", "--profile", profile],
      ...["--remote-debugging-port", "0", "--width", "1280", "--height", "800"],
    ],
    env: { HOME: profile, MOZ_DISABLE_CONTENT_SANDBOX: "1" },
    stdout: "null",
    stderr: "piped",
  }).spawn();
  const socket = new WebSocket(`${await addressIn(process.stderr)}/session`);
  // Firefox would block on a full pipe. Its child processes can keep the pipe open after it has ended.
  const overdue = new AbortController();
  const drained = process.stderr.pipeTo(new WritableStream(), {
    signal: overdue.signal,
  });
  await new Promise((resolve) => socket.onopen = resolve);

  const waiting = new Map<number, (answer: Answer) => void>();
  const errors: string[] = [];
  socket.onmessage = ({ data }) => {
    const answer: Answer = JSON.parse(data);
    if (answer.id !== undefined) return waiting.get(answer.id)?.(answer);
    const { level, text } = answer.params ?? {};
    if (level === "error") errors.push(text!);
  };
  const send = async (method: string, params: object) => {
    const id = waiting.size + 1;
    const answered = new Promise<Answer>((resolve) => waiting.set(id, resolve));
    socket.send(JSON.stringify({ id, method, params }));
    const limit = setTimeout(() => {
      const message = `no answer to ${JSON.stringify(params)}`;
      waiting.get(id)!({ type: "error", message });
    }, answerMsMax);
    const { type, result, message } = await answered;
    clearTimeout(limit);
    assert.equal(type, "success", `${method}: ${message}`);
    return result;
  };

  await send("session.new", { capabilities: {} });
  await send("session.subscribe", { events: ["log.entryAdded"] });
  const { contexts: [{ context }] } = await send("browsingContext.getTree", {});
  await send("browsingContext.navigate", {
    context,
    url: address,
    wait: "complete",
  });
  return {
    errors,
    async hide(url) {
      const tab = await send("browsingContext.create", { type: "tab" });
      if (url) {
        await send("browsingContext.navigate", {
          context: tab.context,
          url,
          wait: "none",
        });
      }
    },
    async evaluate(expression) {
      const { result, exceptionDetails } = await send("script.evaluate", {
        expression,
        awaitPromise: true,
        target: { context },
      });
      assert(result, exceptionDetails?.text);
      return result.value;
    },
    async [Symbol.asyncDispose]() {
      const closed = new Promise((resolve) => socket.onclose = resolve);
      const limit = setTimeout(() => {
        overdue.abort(new Error("Firefox or one of its processes didn't end"));
        process.kill("SIGKILL");
      }, answerMsMax);
      await send("browser.close", {}).catch(() => {});
      await Promise.all([closed, process.status, drained]);
      clearTimeout(limit);
      await Deno.remove(profile, { recursive: true });
    },
  };
}

/** The address that Firefox prints. Leaves the rest of the output unread. */
async function addressIn(output: ReadableStream<Uint8Array>): Promise<string> {
  const decoder = new TextDecoder();
  let text = "";
  for await (const bytes of output.values({ preventCancel: true })) {
    text += decoder.decode(bytes, { stream: true });
    const address = /ws:\/\/127\.0\.0\.1:\d+/.exec(text)?.[0];
    if (address) return address;
  }
  assert.fail(`Firefox ended: ${text}`);
}
