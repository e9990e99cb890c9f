/**
 * Runs a random program with ordinary promises, and keeps track of the failures that each branch has waited for.
 *
 * @module
 */
import {
  type Code,
  Declined,
  type Pool,
  type Race,
  type Step,
  textOf,
  type Try,
} from "./programs.ts";

/** The texts of the failures that a branch has waited for. */
export type Causes = Set<string>;

export interface Surroundings {
  /** Whether every step can fail, by a timeout. */
  readonly hasTimeout: boolean;
  /** Calls `step`. Each attempt calls `started`. */
  call(
    step: Step,
    causes: Causes,
    name: string,
    started?: () => void,
  ): Promise<string>;
  /** Awaits something that is no step. */
  idle(): Promise<void>;
  hasChosen(id: string): boolean;
  /** A step has started that belongs to this arm of a race or a catch. */
  chose(id: string, arm: string): void;
  /** A catch has tested an error. */
  tested(id: string, error: unknown, arm: string): void;
  /** A step has started that undoes the one with this error. */
  undoes(error: unknown): void;
}

interface Branch {
  readonly result: Promise<string>;
  /** Adds its failures to those that the caller has waited for. */
  join(): void;
}

export class Interpreter {
  /** How many blocks it has entered and not left. */
  openBlocks = 0;
  readonly #around: Surroundings;

  constructor(around: Surroundings) {
    this.#around = around;
  }

  perform(code: Code, causes: Causes): Promise<string> {
    if (code.is === "step") return this.#step(code, causes);
    this.openBlocks++;
    return this.#block(code, causes).finally(() => this.openBlocks--);
  }

  #step(step: Step, causes: Causes, name = step.name, started?: () => void) {
    const call = () => this.#around.call(step, causes, name, started);
    return step.waits ? this.#around.idle().then(call) : call();
  }

  async #block(code: Exclude<Code, Step>, causes: Causes): Promise<string> {
    switch (code.is) {
      case "sequence":
        for (const part of code.parts) await this.perform(part, causes);
        return "followed";
      case "all":
        await decide(this.#fork(code.parts, causes), "all");
        return "all";
      case "allSettled":
        return await settle(this.#fork(code.parts, causes), code.throws);
      case "pool":
        return await this.#pool(code, causes);
      case "race":
      case "any":
        return await this.#race(code, causes);
      case "try":
        return await this.#try(code, causes);
      case "loop":
        for (let n = 0; n < code.times; n++) {
          await this.#step(code.body, causes, `${code.body.name}.${n}`);
        }
        return "looped";
      case "poll":
        // It catches every error, also that of a stop.
        for (let n = 0; n < 150; n++) {
          const { body } = code, sure = { ...body, fails: 0, ms: 1 };
          try {
            return await this.#step(
              n < code.times ? body : sure,
              causes,
              `${body.name}.${n}`,
            );
          } catch { /* and again */ }
        }
        return "given up";
      case "late": {
        const { result, join } = this.#fork([code.branch], causes)[0]!;
        if (code.guarded || this.#around.hasTimeout) result.catch(() => {});
        await this.perform(code.meanwhile, causes);
        return await result.finally(join);
      }
    }
  }

  #fork(parts: readonly Code[], causes: Causes): Branch[] {
    return parts.map((part) =>
      branchOf(causes, (own) => this.perform(part, own))
    );
  }

  /** As with p-limit, a step that ends, also with an error, passes its slot on. */
  async #pool({ parts, limit, settles }: Pool, causes: Causes) {
    const queue: ((waited: Causes) => void)[] = [];
    let free = limit;
    const items = parts.map((part) =>
      branchOf(causes, (own) => {
        return new Promise<Causes>((take) =>
          free-- > 0 ? take(own) : queue.push(take)
        )
          .then((waited) => {
            for (const text of waited) own.add(text);
            return this.#step(part, own);
          }).finally(() => queue.shift()?.(own));
      })
    );
    if (settles) return await settle(items, true);
    await decide(items, "all");
    return "pooled";
  }

  async #race({ is, id, parts, late, then }: Race, causes: Causes) {
    const around = this.#around;
    // Like a cache that is cold after a restart. In the run that decides the race, the timer would have a say.
    const meanwhile = late && around.hasChosen(id) ? around.idle : undefined;
    const winner = String(
      await decide(this.#fork(parts, causes), is, meanwhile),
    );
    return await this.#step(
      then,
      causes,
      `${then.name}/${winner}`,
      () => around.chose(id, winner),
    );
  }

  async #try({ id, body, test, undo, end, last }: Try, causes: Causes) {
    const around = this.#around;
    try {
      return await this.perform(body, causes);
    } catch (error) {
      const arm = String(answerOf(test, error));
      around.tested(id, error, arm);
      if (test === "classOrThrow" && arm === "false") throw error;
      if (undo) {
        await this.#step(undo, causes, `${undo.name}/${arm}`, () => {
          around.chose(id, arm);
          around.undoes(error);
        });
      }
      if (end === "swallow") return "caught";
      throw end === "wrap" ? new Error("wrapped", { cause: error }) : error;
    } finally {
      if (last) await this.#step(last, causes);
    }
  }
}

function branchOf(
  causes: Causes,
  run: (own: Causes) => Promise<string>,
): Branch {
  const own = new Set(causes);
  return {
    result: run(own),
    join: () => own.forEach((text) => causes.add(text)),
  };
}

/** Joins the branch that decides the outcome, and all if none does. A race resolves to the number of its winner. */
async function decide(
  branches: readonly Branch[],
  is: "all" | "race" | "any" | "allSettled",
  meanwhile?: () => Promise<void>,
): Promise<unknown> {
  let first: (() => void) | undefined;
  const parts = branches.map(({ result, join }, n) =>
    result.then(() => {
      if (is === "race" || is === "any") first ??= join;
      return n;
    }, (error) => {
      if (is === "race" || is === "all") first ??= join;
      throw error;
    })
  );
  if (meanwhile) await meanwhile();
  try {
    return await Promise[is as "all"](parts);
  } finally {
    if (first) first();
    else for (const { join } of branches) join();
  }
}

async function settle(branches: readonly Branch[], throws: boolean) {
  const results = await decide(branches, "allSettled") as PromiseSettledResult<
    number
  >[];
  const failed = results.find((each) => each.status === "rejected");
  if (failed && throws) throw failed.reason;
  return "settled";
}

function answerOf(test: Try["test"], error: unknown): boolean {
  const { status, response } = Object(error);
  return {
    none: true,
    message: /[02468]#/.test(textOf(error)),
    class: error instanceof Declined,
    classOrThrow: error instanceof Declined,
    getter: status === 503,
    response: response?.status === 504,
  }[test];
}
