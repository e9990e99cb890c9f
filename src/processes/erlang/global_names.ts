/**
 * Registers actors in Erlang's `global`, so that every node finds them as `{:global, :prices}`.
 *
 * This node has no `global` of its own. An Erlang node registers the names, and the others learn them from it. A name
 * ends with its process, so each incarnation is registered again. So is everything after a lost connection.
 *
 * @module
 */
import { fromPort, type Logic } from "../../otp/mod.ts";
import type { World } from "../../ports/world.ts";
import { Atom, format, isAtom, Pid, type Term } from "../../wire/etf/mod.ts";
import type { ProcessAccess } from "../access.ts";
import { callFunction } from "./remote_actor.ts";

/** Time between checks, in ms. */
const checkMs = 5_000;

interface GlobalNamesParts {
  readonly access: ProcessAccess;
  /** A connected node that has `global`. */
  readonly erlangNode: () => string | undefined;
  /** Reports that another process has the name. */
  readonly taken: (name: string, holder: string) => void;
}

export class GlobalNames {
  readonly #parts: GlobalNamesParts;
  /** The running actors that want each name. The first one gets it. */
  readonly #wanted = new Map<string, Set<Pid>>();
  /** The holders of names that were reported as taken. */
  readonly #reported = new Map<string, string>();
  #isChecking = false;
  #isOutdated = false;

  constructor(parts: GlobalNamesParts) {
    this.#parts = parts;
  }

  started(name: string, pid: Pid): void {
    this.#wanted.set(name, (this.#wanted.get(name) ?? new Set()).add(pid));
    this.check();
  }

  ended(name: string, pid: Pid): void {
    const wanting = this.#wanted.get(name);
    wanting?.delete(pid);
    if (wanting?.size === 0) this.#wanted.delete(name);
  }

  /** Registers the names that are missing. */
  check(): void {
    this.#isOutdated = true;
    if (!this.#isChecking) void this.#checkAll();
  }

  async #checkAll(): Promise<void> {
    this.#isChecking = true;
    while (this.#isOutdated) {
      this.#isOutdated = false;
      for (const [name, [pid]] of [...this.#wanted]) {
        const node = this.#parts.erlangNode();
        if (node === undefined) break;
        try {
          if (pid) await this.#claim(name, pid, node);
        } catch {
          // The node is gone or busy. The next check tries again.
        }
      }
    }
    this.#isChecking = false;
  }

  async #claim(name: string, pid: Pid, node: string): Promise<void> {
    const { access, taken } = this.#parts;
    const call = (called: string, ...args: Term[]) =>
      callFunction(access, node, ["global", called], [new Atom(name), ...args]);
    let holder = await call("whereis_name");
    if (isAtom(holder, "undefined")) {
      if (isAtom(await call("register_name", pid), "yes")) {
        return void this.#reported.delete(name);
      }
      holder = await call("whereis_name");
    }
    if (!(holder instanceof Pid) || format(holder) === format(pid)) return;
    if (holder.node === pid.node && !access.registry.find(holder)) {
      // `global` has not yet noticed that the former incarnation ended.
      await call("re_register_name", pid);
      return;
    }
    const shown = `${format(holder)} on ${holder.node}`;
    if (this.#reported.get(name) === shown) return;
    this.#reported.set(name, shown);
    taken(name, shown);
  }
}

/** The actor that checks the names regularly. */
export function globalNamesPort(
  names: GlobalNames,
  { clock }: Pick<World, "clock">,
): Logic {
  return fromPort(() => {
    let timer: ReturnType<typeof clock.setTimeout>;
    const check = () => {
      names.check();
      timer = clock.setTimeout(check, checkMs);
    };
    timer = clock.setTimeout(check, checkMs);
    return { [Symbol.dispose]: () => clock.clearTimeout(timer) };
  });
}
