/** The rushes in which asks wait before they reach the actor's host: in a page, or in the inbox of its server. */
import { scenario, someOf } from "../support/sim_scenario.ts";
import { checkRush, nameOf, type Rush } from "./trial.ts";

const page = { via: "page", load: "cpu", factor: 5, hasIds: false } as const;

const groups: Readonly<Record<string, readonly Rush[]>> = {
  "many pages": (["memory", "saved", "durable"] as const).flatMap((kind) =>
    (["work", "cpu"] as const).flatMap((load) => [
      { ...page, kind, load, batches: false },
      { ...page, kind, load, batches: false, factor: 2, hasIds: true },
      { ...page, kind, load, socket: true },
    ])
  ),
  "one page": [
    { ...page, kind: "durable", pages: 1, factor: 2 },
    { ...page, kind: "durable", pages: 1, factor: 2, batches: false },
    { ...page, kind: "durable", pages: 1, factor: 2, socket: true },
  ],
};

for (const [name, rushes] of Object.entries(groups)) {
  for (const rush of someOf(`overload by ${name}`, rushes)) {
    scenario(
      `an overloaded actor goes on answering: ${nameOf(rush)}`,
      (seed) => checkRush(rush, seed),
      { count: 1 },
    );
  }
}
