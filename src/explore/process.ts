/**
 * One life of a node. Its calls wait on its host's clock, so they stand still in a pause and end with a kill.
 *
 * @module
 */
import { briefOf } from "../inspector/recent/brief.ts";
import type { Append, DurableStore } from "../ports/store.ts";
import type { HostWorld, Simulation } from "../sim/world.ts";
import type { Fault } from "./plan.ts";
import type { ExploredHost, ExploredNode } from "./types.ts";

/** What a process needs of its run. */
interface Run {
  readonly sim: Simulation;
  sleep(ms: number): Promise<void>;
  note(who: string, what: string): void;
  tell(process: Process, what: string): void;
  isDown(service: string, process: Process): boolean;
  step(process: Process, label: string, service: string): Fault | undefined;
}

/** The error that a caller gets from a fault. */
export class SimulatedFault extends Error {
  override readonly name = "SimulatedFault";
}

/** The average time to a service or back, in ms. */
const storeMs = 1, serviceMs = 20;

/** The store's methods that write for the program, with the ids of the actors. The others are no steps. */
const writes: Readonly<Record<string, (first: never) => string[]>> = {
  append: (batch: Append[]) => batch.map(({ id }) => id),
  writeLogs: (batch: { id: string }[]) => batch.map(({ id }) => `${id} log`),
  addLetter: ({ to }: { to: string }) => [`${to} inbox`],
};

export class Process {
  state: "starting" | "up" | "paused" | "stopping" | "dead" = "starting";
  node: ExploredNode | undefined;
  readonly ended: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly number: number;
  readonly address: string;
  readonly world: HostWorld;
  readonly #run: Run;

  constructor(run: Run, number: number) {
    this.#run = run;
    this.number = number;
    this.address = `10.0.0.${number}`;
    this.world = run.sim.host(this.address);
  }

  host(store: DurableStore): ExploredHost {
    // Indented lines are stacks.
    const warn = (line: string): void => {
      if (!line.startsWith(" ")) this.#run.tell(this, line);
    };
    return {
      number: this.number,
      world: { ...this.world, warn },
      store: this.#storeOver(store),
      call: (service, effect) => this.#call(service, `call ${service}`, effect),
    };
  }

  end(): void {
    this.state = "dead";
    this.#run.sim.network.host(this.address).kill();
    this.ended.resolve();
  }

  wait(ms: number): Promise<void> {
    return new Promise((end) => {
      if (this.state !== "dead") this.world.clock.setTimeout(end, ms);
    });
  }

  async #call<Result>(
    service: string,
    label: string,
    effect: () => Result,
  ): Promise<Awaited<Result>> {
    const run = this.#run, isStore = service === "store";
    const travel = async (when: "before" | "after"): Promise<void> => {
      const fault = run.step(this, `${when} ${label}`, service);
      const isLost = fault?.kind === "drop" || run.isDown(service, this);
      const ms = (isStore ? storeMs : serviceMs) *
        (0.5 + run.sim.random.next());
      await this.wait(0);
      // A call that has left arrives even if its sender dies.
      await run.sleep(fault?.kind === "delay" ? fault.ms : ms);
      if (isLost || when === "after") await this.wait(0);
      if (!isLost) return;
      if (!isStore) run.tell(this, `${label}: no answer`);
      throw new SimulatedFault(`No answer from ${service}`);
    };
    await travel("before");
    try {
      const result = await effect();
      const isRefused = isStore && String(result) === "false";
      const text = isRefused
        ? "refused, because the state was outdated"
        : `done ${isStore ? "" : briefOf({ result })}`;
      run.note(`n${this.number}`, `${label}: ${text}`);
      return result;
    } finally {
      await travel("after");
    }
  }

  #storeOver(store: DurableStore): DurableStore {
    return new Proxy(store, {
      get: (_, name: string) => {
        const member = Reflect.get(store, name);
        if (typeof member !== "function") return member;
        return async (...given: never[]) => {
          const use = (): unknown => member.apply(store, given);
          const ids = writes[name]?.(given[0]!) ?? [];
          if (ids.length > 0) return this.#call("store", `write ${ids}`, use);
          if (this.state === "paused" || this.state === "dead") {
            await this.wait(0);
          }
          if (!this.#run.isDown("store", this)) return use();
          await this.wait(storeMs);
          throw new SimulatedFault("No answer from store");
        };
      },
    });
  }
}
