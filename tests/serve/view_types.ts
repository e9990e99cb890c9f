/**
 * Checks which views compile. Nothing here runs.
 *
 * @module
 */
import type { ByKey, Node } from "rookery";
import { serve } from "rookery/serve";
import { createMachine } from "xstate";

const order = createMachine({
  context: {
    status: "active" as "active" | "cancelled",
    stock: {} as Record<string, number>,
    extras: {} as Record<string, unknown>,
  },
});

export function views(node: Node<{ order: ByKey<typeof order> }>): void {
  const open = { events: [], authorize: () => true } as const;
  serve(node, { order: { ...open, view: (snapshot) => snapshot } });
  serve(node, { order: { ...open, view: ({ status }) => ({ status }) } });
  serve(node, { order: { ...open, view: ({ context }) => ({ context }) } });
  serve(node, { order: { ...open, view: ({ context }) => context.stock } });
  serve(node, { order: { ...open, view: ({ context }) => context.extras } });
  serve(node, { order: { ...open, view: (): object => ({}) } });
  // @ts-expect-error -- a client would read "active" for a cancelled order
  serve(node, { order: { ...open, view: ({ context }) => context } });
  // @ts-expect-error -- the same in an object of views
  serve(node, { order: { ...open, view: { snapshot: (it) => it.context } } });
}
