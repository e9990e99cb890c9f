/**
 * The ways to run the machines of the benchmarks. An actor has a type and a number, and gets the number as its input.
 *
 * @module
 */
import {
  type AnyActorRef,
  type AnyEventObject,
  type AnyStateMachine,
  createActor,
} from "xstate";
import { startNode } from "../../../mod.ts";

export interface System {
  /** Registers a type, and creates the actors with these numbers. */
  define(type: string, machine: AnyStateMachine, ids?: readonly number[]): void;
  create(type: string, id: number): void;
  ref(type: string, id: number): AnyActorRef;
  /** Resolves to what the actor passes to the event's `reply`. */
  ask(type: string, id: number, event: AnyEventObject): Promise<unknown>;
  stop(): void | Promise<void>;
}

export const systems: Readonly<Record<string, () => System | Promise<System>>> =
  {
    xstate: plainXState,
    named: () => rookery(false),
    keyed: () => rookery(true),
  };

/** A crash ends the process, since no observer handles it. */
function plainXState(): System {
  const machines = new Map<string, AnyStateMachine>();
  const actors = new Map<string, AnyActorRef>();
  const ref = (type: string, id: number) => actors.get(`${type}-${id}`)!;
  function create(type: string, id: number): void {
    const actor = createActor(machines.get(type)!, { input: id });
    actors.set(`${type}-${id}`, actor);
    actor.subscribe({ complete: () => actors.delete(`${type}-${id}`) });
    actor.start();
  }
  return {
    define(type, machine, ids = []) {
      machines.set(type, machine);
      for (const id of ids) create(type, id);
    },
    create,
    ref,
    ask: (type, id, event) =>
      new Promise((reply) => ref(type, id).send({ ...event, reply })),
    stop: () => actors.forEach((actor) => actor.stop()),
  };
}

/** A crash or a dropped event ends the process. */
async function rookery(isKeyed: boolean): Promise<System> {
  const node = await startNode({ topologies: {}, warnings: false });
  const unsubscribe = node.events.subscribe((event) => {
    if (!["message_dropped", "actor_crashed"].includes(event.type)) return;
    console.error(event);
    Deno.exit(1);
  });
  const machines = new Map<string, AnyStateMachine>();
  const find = (type: string, id: number) =>
    isKeyed ? node.actor(type, String(id)) : node.actor(`${type}-${id}`);
  function create(type: string, id: number): void {
    // An actor with a key starts with its first event.
    if (isKeyed) return;
    node.spawn(`${type}-${id}`, machines.get(type)!, { input: id });
  }
  return {
    define(type, machine, ids = []) {
      machines.set(type, machine);
      if (isKeyed) node.host(type, machine, { store: false, input: Number });
      for (const id of ids) create(type, id);
    },
    create,
    ref: (type, id) => find(type, id).ref,
    ask: (type, id, event) => find(type, id).ask(event, { timeoutMs: 600_000 }),
    stop() {
      unsubscribe();
      return node.stop();
    },
  };
}
