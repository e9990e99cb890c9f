import { scenario, someOf } from "../support/sim_scenario.ts";
import { kinds } from "./cluster.ts";
import { checkRush, nameOf, type Rush } from "./trial.ts";

for (const load of ["work", "cpu"] as const) {
  for (const via of ["remote", "local", "page"] as const) {
    // The callers of one process can't outrun its own processor.
    if (load === "cpu" && via === "local") continue;
    const rushes = kinds.flatMap((kind) =>
      [2, 5].flatMap((factor) =>
        [false, true].map((hasIds): Rush => ({
          kind,
          via,
          load,
          factor,
          hasIds,
        }))
      )
    );
    for (const rush of someOf(`overload ${load} ${via}`, rushes)) {
      scenario(
        `an overloaded actor goes on answering: ${nameOf(rush)}`,
        (seed) => checkRush(rush, seed),
        { count: 1 },
      );
    }
  }
}
