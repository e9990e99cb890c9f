/**
 * Generates a supervision tree and twenty things that happen to it. Both are arrays, so that Erlang can read them as lists.
 *
 * @module
 */
import type * as otp from "rookery/otp";
import { simulation } from "rookery/sim";

/** A tree of `rookery/otp`, or the actors and supervisors of a node. */
export type Target = "tree" | "node";
export type Rules = [otp.Strategy, restarts: number, seconds: number, Spec[]];
/** A worker such as `w1`, or with rules, a supervisor such as `s2`. */
export type Spec = [id: string, otp.Restart, Rules?];
/** `jam` makes the worker's next start fail. */
type Verb = "boot" | "crash" | "finish" | "jam" | "add" | "stop" | "restart";
export type Step = [Verb | "end", parent: string, Spec];

/** The time between two steps. It outlasts every backoff, and no window ends close to a step. */
export const STEP_S = 20;

const windowsS = [10, 70, 1_000];

export function scriptOf(seed: number, target: Target): Step[] {
  const { random } = simulation({ seed });
  const pick = <T>(...all: T[]): T =>
    all[Math.floor(random.next() * all.length)]!;
  const places: [parent: string, Spec][] = [];
  let ids = 0;
  function specOf(parent: string, depth: number): Spec {
    const kind = pick("permanent", "permanent", "transient", "temporary");
    const spec: Spec = [`w${ids++}`, kind as otp.Restart];
    if (depth > 0 && pick(true, false)) {
      spec[0] = `s${ids++}`;
      spec[2] = rulesOf(spec[0], depth - 1);
      if (target === "node") spec[1] = "permanent";
    }
    places.push([parent, spec]);
    return spec;
  }
  const rulesOf = (id: string, depth: number): Rules => [
    pick("one_for_one", "rest_for_one", "one_for_all"),
    pick(0, 1, 2, 3, 5),
    pick(...windowsS),
    Array.from({ length: pick(1, 2, 3, 4) }, () => specOf(id, depth)),
  ];
  const rules = rulesOf("root", target === "node" ? 1 : 2);
  if (target === "node") rules.splice(0, 2, "one_for_one", 9_999);
  const root: Spec = ["root", "permanent", rules];
  const verbs: Verb[] = ["crash", "crash", "crash", "finish"];
  if (seed % 2) verbs.push("add", "stop", "restart");
  if (seed % 3 === 0) verbs.push("jam");
  function stepOf(verb: Verb): Step {
    const isByHand = ["add", "stop", "restart"].includes(verb);
    const [parent, spec] = pick(...places.filter(([, s]) => isByHand || !s[2]));
    const isNew = verb === "add" && (spec[2] || pick(true, false));
    return [verb, parent, isNew ? specOf(parent, 0) : spec];
  }
  return [
    ...target === "tree" && seed % 30 === 0 ? [stepOf("jam")] : [],
    ["boot", "root", root],
    ...Array.from({ length: 20 }, () => stepOf(pick(...verbs))),
    ["end", "root", root],
  ];
}
