/**
 * The logs of a machine that isn't durable: one under `createActor` or `spawn`. They stay in memory and end with the actor.
 *
 * @module
 */
import type { References } from "../../wire/values/encode.ts";
import { ENDLESS } from "../format/logs.ts";
import { LogAccess } from "../store/log_access.ts";
import { applyChanges, readPages, writeBatch } from "../store/log_rules.ts";
import { MemoryLogs } from "../store/memory/memory_logs.ts";
import { rootOf } from "../../xstate/system.ts";
import { clockOf } from "../../xstate/accessors.ts";
import type { Ref } from "../../xstate/private_types.ts";
import { ActorLogs } from "./actor_logs.ts";
import { Readers } from "./reader.ts";

export class PlainLogs extends ActorLogs {
  readonly #add: (name: string, body: string) => void;

  constructor(self: Ref) {
    const { system } = self, { id } = rootOf(self), logs = new MemoryLogs();
    const access = new LogAccess({
      load: () => Promise.resolve(undefined),
      readLogs: (queries) =>
        Promise.resolve(readPages(() => logs.of(id), queries)),
      writeLogs: (batches) =>
        Promise.resolve(batches.map((each) => writeBatch(logs.of(id), each))),
      listLogs: () => Promise.resolve(logs.list(id)),
    });
    super(id, {
      access,
      clock: clockOf(system),
      references: keptReferences(),
      readers: new Readers(),
      lease: () => "memory",
      doubt: () => {},
      storeFailed: () => {},
      wentBack: () => {},
    }, system);
    this.#add = (name, body) => {
      const writes = [{ name, bodies: [body], keep: ENDLESS }];
      applyChanges(logs.of(id), { writes });
      access.changed(id);
    };
  }

  override append(name: string, body: string): void {
    this.checkAppend(name);
    this.#add(name, body);
  }
}

/** Lets entries contain any actor, as they may contain other durable ones. */
function keptReferences(): References {
  const kept: object[] = [];
  return {
    write: (value) =>
      "send" in value && "sessionId" in value ? kept.push(value) : undefined,
    read: (number) => kept[Number(number) - 1],
  };
}
