/**
 * Stands in for a language model, so that the example runs without an account. It looks for a few words, and has fixed
 * answers.
 *
 * @module
 */
import { type LanguageModel, simulateReadableStream } from "ai";

type Model = Extract<LanguageModel, { specificationVersion: "v4" }>;
type Request = Parameters<Model["doStream"]>[0];
type Part = Awaited<ReturnType<Model["doStream"]>>["stream"] extends
  ReadableStream<infer Part> ? Part : never;

function answerTo(
  { prompt, tools }: Request,
): [text: string, toolName?: string, input?: object] {
  const { role, content } = prompt.at(-1)!;
  const said = JSON.stringify(content);
  if (!tools) {
    return [
      "Order 1042 is a cast-iron teapot for €49.00. It was delivered on " +
      "Monday, and the carrier has noted that the parcel was damaged.",
    ];
  }
  if (role === "tool") {
    return [
      said.includes("teapot")
        ? "Your teapot arrived on Monday, but the parcel was damaged. I am sorry! Ask me for a refund if you like."
        : said.includes("was paid")
        ? "Done: €49.00 are on their way back to you. Is there anything else?"
        : "I am sorry, the refund was not approved.",
    ];
  }
  if (/refund|money/i.test(said)) {
    return [
      "Of course. A person has to approve refunds, so I am asking one now.",
      "refund",
      { order: "1042", cents: 4900 },
    ];
  }
  if (/order|where/i.test(said)) {
    return [
      "Let me have that looked up.",
      "research",
      { question: "What has happened to order 1042?" },
    ];
  }
  return [
    "I am a script, not a language model: I know only “order” and " +
    "“refund”. Set MODEL_URL and MODEL to talk to a real one.\n\n" +
    "Meanwhile, try to interrupt me. Reload the page, and this answer goes " +
    "on where it was. Open the address in a second tab, and both show the " +
    "same words. Press Stop, and what I have said so far stays in the " +
    "transcript. Or kill the server and start it again: I then begin this " +
    "answer anew, and you see it only once.",
  ];
}

export const scripted: Model = {
  specificationVersion: "v4",
  provider: "example",
  modelId: "scripted model",
  supportedUrls: {},
  doGenerate: () => Promise.reject(new Error("The script only streams")),
  doStream(request) {
    const [text, toolName, input] = answerTo(request), id = "1";
    const chunks: Part[] = [{ type: "text-start", id }];
    for (const delta of text.split(/(?= )/)) {
      chunks.push({ type: "text-delta", id, delta });
    }
    chunks.push({ type: "text-end", id });
    if (toolName) {
      const call = { toolCallId: id, toolName, input: JSON.stringify(input) };
      chunks.push({ type: "tool-call", ...call });
    }
    chunks.push({
      type: "finish",
      finishReason: { unified: toolName ? "tool-calls" : "stop", raw: "" },
      usage: {
        inputTokens: { total: 0, noCache: 0, cacheRead: 0, cacheWrite: 0 },
        outputTokens: { total: 0, text: 0, reasoning: 0 },
      },
    });
    const stream = simulateReadableStream({ chunks, chunkDelayInMs: 50 });
    return Promise.resolve({ stream });
  },
};
