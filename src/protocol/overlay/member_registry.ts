/**
 * The registry of an overlay's members: their names, endpoints and when each was last heard from.
 *
 * Each member's state machine decides its stage. The registry records the stage and finds members whose silence has
 * exceeded a threshold. Messages about other members can't delay that.
 *
 * @module
 */
import type { Digest, DigestAck } from "../../wire/gossiperl/digests.ts";
import type { Secret } from "../../wire/secret.ts";
import type { Ambient } from "../ambient.ts";
import type { Admission } from "../topology/admission.ts";
import { secondsOf } from "./ack_rows.ts";
import { Clones } from "./clones.ts";
import { ReportedHeartbeats } from "./reported_heartbeats.ts";
import {
  isMemberName,
  type MemberKind,
  type MemberRecord,
  type MemberRefusal,
  type MemberRegistrySettings,
  newMember,
  type Origin,
} from "./member.ts";
import { MemberTable } from "./member_table.ts";
import {
  halfAdmission,
  type MemberNotification,
  type Reported,
  ReportedMembers,
} from "./reported_members.ts";
import { silenceMsMax, type Stage } from "./thresholds.ts";
import { isPort } from "../../wire/gossiperl/kinds.ts";

/** A member, or why the request is refused. */
export type Authenticated =
  | { readonly member: MemberRecord; readonly refusal?: undefined }
  | { readonly refusal: MemberRefusal };

/** The sender of a digest, or why the digest is refused. */
export type DigestResult =
  | MemberNotification & { readonly refusal?: undefined }
  | {
    readonly refusal: MemberRefusal;
    /** A member that loses its name to the sender. The sender's next digest adds it. */
    readonly departure?: { readonly left: string };
  };

/** Changes in place, since every datagram uses it. */
export class MemberRegistry {
  /** For reading only. */
  readonly table = new MemberTable();
  readonly clones: Clones = new Clones();
  #settings: MemberRegistrySettings;
  readonly #wallMs: Ambient["wallMs"];
  readonly #heartbeats: ReportedHeartbeats;
  readonly #reported: ReportedMembers;
  readonly #clients: Admission;

  /** `wallMs` provides the dates that other nodes receive. */
  constructor(settings: MemberRegistrySettings, wallMs: Ambient["wallMs"]) {
    this.#settings = settings;
    this.#wallMs = wallMs;
    this.#heartbeats = new ReportedHeartbeats(2 * settings.membersMax);
    this.#reported = new ReportedMembers(
      this.table,
      this.#heartbeats,
      () => this.#settings,
      wallMs,
    );
    this.#clients = halfAdmission(settings.membersMax);
  }

  /** Applies changed settings. Members stay even if they exceed a lowered limit. */
  reconfigure(settings: MemberRegistrySettings): void {
    this.#settings = settings;
  }

  /** Handles a digest: adds or refreshes its sender if the secret is right. */
  receive(
    digest: Pick<Digest, "name" | "port" | "secret"> & { readonly id?: string },
    from: Origin,
    nowMs: number,
    session?: number,
  ): DigestResult {
    const { name, port, secret, id } = digest;
    if (name === this.#settings.memberName) {
      const isClone = this.clones.isClone(name, id, { ...from, port });
      return { refusal: isClone ? "duplicate_name" : "own_name" };
    }
    if (!isMemberName(name)) return { refusal: "bad_row" };
    if (!isPort(port)) return { refusal: "bad_address" };
    const known = this.table.get(name);
    if (!known) return this.#add(digest, from, nowMs);
    if (from.kind === "local" && !known.isProven) {
      // Reports by other nodes must not keep a client of this host from using its name.
      this.drop(name);
      return this.#add(digest, from, nowMs);
    }
    const checked = this.authenticate(name, secret, from.kind);
    if (checked.refusal) {
      const departure = this.#givesWay(known, secret, from) && { left: name };
      return { ...checked, ...(departure && { departure }) };
    }
    this.#markProven(known);
    const former = known.endpoint;
    this.table.move(known, from.address, port);
    if (known.endpoint !== former) {
      this.clones.moved(known, former, session?.toString() ?? id, nowMs);
    }
    known.isOnOverlayPort = from.isOnOverlayPort;
    known.lastSeenAtMs = nowMs;
    known.heartbeat = secondsOf(this.#wallMs(nowMs));
    return { member: known, isNew: false };
  }

  /** Handles the rows of an ack. */
  report(ack: DigestAck, from: Origin, nowMs: number): Reported {
    return this.#reported.report(ack, from, nowMs);
  }

  /** Finds the member with this name and checks its secret, for exits, subscriptions and acknowledgements. */
  authenticate(name: string, secret: Secret, kind: MemberKind): Authenticated {
    const member = this.table.get(name);
    if (!member) return { refusal: "unknown_member" };
    if (member.kind !== kind) return { refusal: "name_taken" };
    const isRight = this.secretOf(member).reveal() === secret.reveal();
    return isRight ? { member } : { refusal: "wrong_secret" };
  }

  /** The secret that a member expects from us: its own, or the overlay's. */
  secretOf(member: MemberRecord): Secret {
    return member.secret ?? this.#settings.secret;
  }

  /** Records the stage from a member's state machine. Call it immediately, since acks list the reachable members. */
  setStage(name: string, stage: Stage): void {
    const member = this.table.get(name);
    if (member) this.table.setStage(member, stage);
  }

  /**
   * Removes a member that said it leaves. Reports by nodes that don't know yet can't add it again until its silence
   * would have put it into quarantine.
   */
  leave(name: string, nowMs: number): MemberRecord | undefined {
    const { quarantineMs } = this.#settings.thresholds;
    return this.#remove(name, nowMs + quarantineMs);
  }

  /** Removes a member after a long silence. Afterwards, reports add it again only with a newer heartbeat. */
  drop(name: string): MemberRecord | undefined {
    return this.#remove(name, -Infinity);
  }

  /** Names of up to `sliceMax` members whose silence has exceeded the threshold of their stage. */
  due(nowMs: number, sliceMax: number): readonly string[] {
    const { thresholds } = this.#settings;
    const due: string[] = [];
    for (const { name, stage, lastSeenAtMs } of this.table.all()) {
      if (nowMs - lastSeenAtMs < silenceMsMax(stage, thresholds)) continue;
      due.push(name);
      if (due.length >= sliceMax) break;
    }
    return due;
  }

  /** Forgets addresses that no member uses. Call it about once a minute. */
  tidy(nowMs: number): void {
    this.#reported.tidy(nowMs);
    this.#clients.tidy(nowMs);
  }

  #add(
    { name, port, secret }: Pick<Digest, "name" | "port" | "secret">,
    { address, kind, isOnOverlayPort }: Origin,
    nowMs: number,
  ): DigestResult {
    const isOurs = secret.reveal() === this.#settings.secret.reveal();
    if (kind === "remote" && !isOurs) return { refusal: "wrong_secret" };
    if (this.table.size >= this.#settings.membersMax) {
      return { refusal: "members_full" };
    }
    if (kind === "local") {
      const refusal = this.#clients.admit(name, address, nowMs);
      if (refusal) return { refusal };
    }
    const endpoint = { address, port };
    const member = newMember(
      { name, kind, endpoint, lastSeenAtMs: nowMs },
      {
        isProven: true,
        isOnOverlayPort,
        heartbeat: secondsOf(this.#wallMs(nowMs)),
        ...(kind === "local" && { secret }),
      },
    );
    this.table.add(member);
    this.#heartbeats.returned(name);
    return { member, isNew: true };
  }

  /**
   * Whether a silent client loses its name to a node that knows the overlay's secret. Otherwise a single packet could
   * occupy a node's name for minutes.
   */
  #givesWay(known: MemberRecord, secret: Secret, { kind }: Origin): boolean {
    return kind === "remote" && known.kind === "local" &&
      known.stage !== "reachable" &&
      secret.reveal() === this.#settings.secret.reveal();
  }

  #markProven(member: MemberRecord): void {
    if (member.isProven) return;
    member.isProven = true;
    this.#reported.release(member.name);
  }

  #remove(name: string, heldUntilMs: number): MemberRecord | undefined {
    const member = this.table.get(name);
    if (!member) return undefined;
    this.table.remove(member);
    this.#reported.release(name);
    this.#clients.release(name);
    this.#heartbeats.removed(name, member.lastSeenAtMs, heldUntilMs);
    return member;
  }
}
