/**
 * Indexes members by name and by endpoint.
 *
 * @module
 */
import type { Endpoint } from "../../ports/world.ts";
import { SetMap } from "../general/set_map.ts";
import type { MemberRecord } from "./member.ts";
import type { Stage } from "./thresholds.ts";

export class MemberTable {
  readonly #members = new Map<string, MemberRecord>();
  readonly #endpoints = new SetMap<string>();
  readonly #clients = new Set<string>();
  #changes = 0;

  get hasClients(): boolean {
    return this.#clients.size > 0;
  }

  get size(): number {
    return this.#members.size;
  }

  /** Increases whenever the set of reachable members or one of their endpoints may have changed. */
  get changes(): number {
    return this.#changes;
  }

  get(name: string): MemberRecord | undefined {
    return this.#members.get(name);
  }

  /** All members, in the order in which they joined. */
  all(): Iterable<MemberRecord> {
    return this.#members.values();
  }

  /** Names of the members with this endpoint. Several nodes may share one. */
  at(endpoint: Endpoint): readonly string[] {
    return [...this.#endpoints.get(keyOf(endpoint))];
  }

  add(member: MemberRecord): void {
    this.#members.set(member.name, member);
    if (member.kind === "local") this.#clients.add(member.name);
    this.#endpoints.add(keyOf(member.endpoint), member.name);
    this.#changes++;
  }

  /** Changes a member's endpoint. */
  move(member: MemberRecord, address: string, port: number): void {
    const { endpoint } = member;
    if (endpoint.address === address && endpoint.port === port) return;
    this.#endpoints.delete(keyOf(member.endpoint), member.name);
    member.endpoint = { address, port };
    this.#endpoints.add(keyOf(member.endpoint), member.name);
    this.#changes++;
  }

  setStage(member: MemberRecord, stage: Stage): void {
    if (member.stage === stage) return;
    const isListed = [member.stage, stage].includes("reachable");
    member.stage = stage;
    if (isListed) this.#changes++;
  }

  remove(member: MemberRecord): void {
    this.#members.delete(member.name);
    this.#clients.delete(member.name);
    this.#endpoints.delete(keyOf(member.endpoint), member.name);
    this.#changes++;
  }
}

function keyOf({ address, port }: Endpoint): string {
  return `${address} ${port}`;
}
