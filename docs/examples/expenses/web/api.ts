import { serve } from "rookery/serve";
import * as v from "valibot";
import { node } from "../node.ts";

const managers = new Map([["ann", "mia"], ["bob", "mia"]]);

/** Believes the page. A real application checks a session or a token here. */
export function identify(request: Request): string | null {
  return request.headers.get("x-user");
}

export const api = serve(
  node,
  {
    expense: {
      events: ["approve", "reject"],
      create: v.object({
        purpose: v.pipe(v.string(), v.nonEmpty(), v.maxLength(200)),
        cents: v.pipe(v.number(), v.safeInteger(), v.minValue(1)),
      }),
      async authorize({ operation, caller, snapshot }) {
        if (operation === "create") {
          const manager = managers.get(caller);
          return manager !== undefined &&
            { add: { employee: caller, manager } };
        }
        const claim = (await snapshot())?.context;
        return caller === claim?.manager ||
          (operation === "read" && caller === claim?.employee);
      },
      // What the bank has answered stays on the server.
      view: ({ value, context: { employee, manager, purpose, cents } }) => ({
        value,
        context: { employee, manager, purpose, cents },
      }),
    },
  },
  { identify, batches: true },
);

export type Api = typeof api;
