/**
 * The calls of the model, with the AI SDK. Nothing here knows of Rookery.
 *
 * @module
 */
import process from "node:process";
import { createOpenAICompatible } from "@ai-sdk/openai-compatible";
import { type LanguageModel, type ModelMessage, streamText, tool } from "ai";
import { z } from "zod";
import { scripted } from "./scripted_model.ts";

export type Call =
  | { tool: "refund"; input: { order: string; cents: number } }
  | { tool: "research"; input: { question: string } };

/** An entry of the transcript. The model doesn't see notes. */
export type Message =
  | { role: "user" | "assistant" | "note"; text: string }
  | { role: "tool"; call: Call; text: string };

export interface Reply {
  text: string;
  call?: Call;
}

const { MODEL_URL, MODEL, MODEL_API_KEY } = process.env;
if (MODEL_URL && !MODEL) throw new Error("With MODEL_URL, set MODEL too");

export const model: Exclude<LanguageModel, string> = MODEL_URL
  ? createOpenAICompatible({
    name: "model",
    baseURL: MODEL_URL,
    apiKey: MODEL_API_KEY,
  })(MODEL!)
  : scripted;

// They have no `execute`: the machine runs them, so that one can wait for a day.
const tools = {
  refund: tool({
    description: "Refunds an order, once a person has approved that",
    inputSchema: z.object({ order: z.string(), cents: z.int().positive() }),
  }),
  research: tool({
    description: "Asks a researcher, who knows the customer's orders",
    inputSchema: z.object({ question: z.string() }),
  }),
};

/** The host reports errors, and repeats the whole attempt. */
const once = { maxRetries: 0, onError(): void {} };

/** Keeps a model from calling tools for ever. */
const CALLS_MAX = 5;

/** Streams the next answer. After its `pieces`, `result` returns the whole text, and the tool to run. */
export function reply(transcript: Message[], signal: AbortSignal) {
  const turn = transcript.slice(
    transcript.findLastIndex(({ role }) => role === "user") + 1,
  );
  const calls = turn.filter(({ role }) => role === "tool").length;
  const answer = streamText({
    model,
    instructions: "You are the support agent of a tea shop. Be brief, " +
      "write plain text, and call one tool at a time.",
    messages: transcript.flatMap(promptOf),
    tools,
    toolChoice: calls < CALLS_MAX ? "auto" : "none",
    abortSignal: signal,
    ...once,
  });
  return {
    pieces: piecesOf(answer.stream),
    async result(): Promise<Reply> {
      const [first] = await answer.toolCalls;
      if (first?.invalid) throw first.error;
      const call = first && { tool: first.toolName, input: first.input };
      return { text: await answer.text, call: call as Call | undefined };
    },
  };
}

/** Answers a question about the orders. */
export async function lookUp(question: string, signal: AbortSignal) {
  const { stream } = streamText({
    model,
    instructions: "Answer from these records. Order 1042: a cast-iron " +
      "teapot, 4900 cents, delivered on Monday, the parcel was damaged.",
    prompt: question,
    abortSignal: signal,
    ...once,
  });
  return (await Array.fromAsync(piecesOf(stream))).join("");
}

/** The SDK's `textStream` hides errors, so half an answer would pass for a whole one. */
async function* piecesOf(
  parts: AsyncIterable<{ type: string; text?: string; error?: unknown }>,
): AsyncGenerator<string> {
  for await (const { type, text, error } of parts) {
    if (type === "error") throw error;
    if (type === "text-delta" && text) yield text;
  }
}

function promptOf(message: Message, index: number): ModelMessage[] {
  const { role, text } = message;
  if (role !== "tool") {
    return role === "note" || !text ? [] : [{ role, content: text }];
  }
  const { tool: toolName, input } = message.call;
  const call = { toolCallId: `call_${index}`, toolName };
  const output = { type: "text", value: text } as const;
  return [
    { role: "assistant", content: [{ type: "tool-call", ...call, input }] },
    { role: "tool", content: [{ type: "tool-result", ...call, output }] },
  ];
}
