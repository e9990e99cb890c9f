/**
 * One replica, and what pages may do with it.
 *
 * @module
 */
import process from "node:process";
import { type ByKey, startNode } from "rookery";
import { serve } from "rookery/serve";
import { z } from "zod";
import { chat } from "./chat.ts";
import { type Message, model } from "./model.ts";
import { researcher } from "./researcher.ts";

interface Actors {
  chat: ByKey<typeof chat, unknown, { messages: Message; answer: string }>;
  researcher: ByKey<typeof researcher>;
}

const policy = { attempts: 3, timeoutMs: 120_000 };

export const node = await startNode<Actors>({
  topologies: {},
  durable: { store: process.env.DATABASE_URL ?? "agent.db" },
  drain_ms: policy.timeoutMs, // a deployment lets answers finish
});
node.host("chat", chat, {
  work: { think: policy },
  logs: { answer: { pipedBy: "think" } },
});
node.host("researcher", researcher, {
  requireCreate: true,
  work: { read: policy },
});

export const api = serve(
  node,
  {
    chat: {
      events: ["say", "stop", "approve", "reject"],
      accepts: z.union([
        z.object({
          type: z.literal("say"),
          text: z.string().min(1).max(4_000),
        }),
        z.object({ type: z.enum(["stop", "approve", "reject"]) }),
      ]),
      // The random key gives full access. A real shop has a login, and lets only its staff approve.
      authorize: ({ key }) => /^[\da-f-]{36}$/.test(key),
      view: {
        snapshot: ({ value, context }) => ({
          value,
          call: context.call,
          model: model.modelId,
        }),
        logs: { messages: (message) => message, answer: (token) => token },
      },
    },
  },
  { batches: true },
);

export type Api = typeof api;
