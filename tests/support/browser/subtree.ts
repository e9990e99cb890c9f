/**
 * Reads the drawing of a subtree, and has supervisors to draw.
 *
 * @module
 */
import type { Locator, Page } from "playwright-core";
import { type AnyEventObject, createMachine, enqueueActions } from "xstate";
import type { Node } from "../../../mod.ts";
import {
  type AnyRef,
  type ChildSpec,
  familyOf,
  pathOf,
  pool,
  type Strategy,
  supervisor,
} from "../../../src/otp/mod.ts";

/** Throws on `boom`, and passes `tell` on to the actor with the system id `to`. */
export const worker = createMachine({
  types: { events: {} as AnyEventObject },
  id: "worker",
  initial: "idle",
  states: {
    idle: { on: { work: "busy", jam: "stuck" } },
    busy: { on: { rest: "idle" } },
    stuck: { tags: ["troubled"], on: { rest: "idle" } },
  },
  on: {
    boom: {
      actions: () => {
        throw new Error("the belt has snapped");
      },
    },
    tell: {
      actions: enqueueActions(({ enqueue, system, event }) => {
        enqueue.sendTo(system.get(event.to), { type: event.what });
      }),
    },
  },
});

/** A budget that a slow test can't outlast. */
export const restartsOf = (restarts: number) => ({
  restarts,
  withinMs: 600_000,
});

/** Supervises the workers `a`, `b` and `c`. */
export function team(
  strategy: Strategy,
  restarts = 3,
  b: Partial<ChildSpec> = {},
) {
  return supervisor({
    id: strategy,
    strategy,
    intensity: restartsOf(restarts),
    children: [
      { id: "a", logic: worker },
      { id: "b", logic: worker, ...b },
      { id: "c", logic: worker },
    ],
  });
}

export const crowd = pool({ logic: worker, restart: "permanent" });

export function cardOf(page: Page, path: string): Locator {
  return page.locator(`.subtree-card[data-key=${JSON.stringify(path)}]`);
}

/** The result of an expression about `card`, for each card. */
export function eachCard<T>(page: Page, expression: string): Promise<T[]> {
  return page.evaluate(
    `[...document.querySelectorAll(".subtree [role=treeitem]")].map((card) => ${expression})`,
  );
}

/** Each card as `level path state`, parents first. */
export function drawnTree(page: Page): Promise<string[]> {
  return eachCard(
    page,
    `[card.getAttribute("aria-level"), card.dataset.key, card.querySelector("b + span").textContent].join(" ")`,
  );
}

/** What {@linkcode drawnTree} must be for healthy supervisors and workers, according to the actors themselves. */
export function realTree(ref: AnyRef, level = 1): string[] {
  const { value, context } = ref.getSnapshot();
  const family = familyOf(ref).toSorted((a, b) => a.id < b.id ? -1 : 1);
  return [
    `${level} ${pathOf(ref)} ${context.strategy ?? value}`,
    ...family.flatMap((child) => realTree(child, level + 1)),
  ];
}

/** The marks of crashes and restarts, by the path below `top`. */
export async function drawnMarks(
  page: Page,
  top: string,
): Promise<Record<string, string>> {
  const all = await eachCard<[string, string | null]>(
    page,
    `[card.dataset.key, /is-(crashed|restarted|gave-up|backoff|held|renewed)/.exec(card.className)?.[1] ?? null]`,
  );
  return Object.fromEntries(
    all.flatMap(([path, mark]) =>
      mark ? [[path.slice(top.length + 1), mark]] : []
    ),
  );
}

/** Finds the real actors of a node by their paths. */
export function actorsOf(node: Node): (path: string) => AnyRef {
  let find: (path: string) => AnyRef;
  const probe = createMachine({
    entry: ({ system }) => {
      find = (path) => system.get(path);
    },
  });
  node.spawn("probe", probe);
  return (path) => find(path);
}
