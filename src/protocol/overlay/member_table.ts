/**
 * Indexes members by name and by endpoint.
 *
 * @module
 */
import type { Endpoint } from "../../ports/world.ts";
import type { MemberRecord } from "./member.ts";
import type { Stage } from "./thresholds.ts";

export class MemberTable {
  readonly #members = new Map<string, MemberRecord>();
  readonly #endpoints = new Map<string, Set<string>>();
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
    return [...this.#endpoints.get(keyOf(endpoint)) ?? []];
  }

  add(member: MemberRecord): void {
    this.#members.set(member.name, member);
    if (member.kind === "local") this.#clients.add(member.name);
    this.#enter(member);
    this.#changes++;
  }

  /** Changes a member's endpoint. */
  move(member: MemberRecord, address: string, port: number): void {
    const { endpoint } = member;
    if (endpoint.address === address && endpoint.port === port) return;
    this.#leave(member);
    member.endpoint = { address, port };
    this.#enter(member);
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
    this.#leave(member);
    this.#changes++;
  }

  #enter({ endpoint, name }: MemberRecord): void {
    const key = keyOf(endpoint);
    const names = this.#endpoints.get(key);
    if (names) names.add(name);
    else this.#endpoints.set(key, new Set([name]));
  }

  #leave({ endpoint, name }: MemberRecord): void {
    const key = keyOf(endpoint);
    const names = this.#endpoints.get(key);
    names?.delete(name);
    if (names?.size === 0) this.#endpoints.delete(key);
  }
}

function keyOf({ address, port }: Endpoint): string {
  return `${address} ${port}`;
}
