/**
 * Frames and proofs of the handshake. Only this file uses the cookie.
 *
 * @module
 */
import {
  challengeDigest,
  digestsEqual,
} from "../../wire/distribution/challenge.ts";
import {
  Flag,
  hasOtherVersion,
  missingFlags,
  rookeryFlags,
} from "../../wire/distribution/flags.ts";
import type {
  AckFrame,
  ChallengeFrame,
  HandshakeFrame,
  NameFrame,
  ReplyFrame,
  StatusWord,
} from "../../wire/distribution/handshake.ts";
import type { Secret } from "../../wire/secret.ts";
import type { Claim } from "./simultaneous_connects.ts";

export type { HandshakeFrame, StatusWord };

/** This node, as it presents itself in handshakes. */
export interface Us extends Them {
  /** Secret that all nodes of the cluster share. */
  readonly cookie: Secret;
}

/** Another node, as it presents itself. */
export interface Them {
  /** The name, `name@host`. */
  readonly node: string;
  /** Tells incarnations of the node apart; 32 bits. */
  readonly creation: number;
  /** Supported features. */
  readonly flags: bigint;
}

/** The first frame of the connecting node. */
export function nameFrame({ node, creation, flags }: Us): NameFrame {
  return { type: "name", flags, creation, name: node };
}

/** The challenge of the node that was connected to. */
export function challengeFrame(us: Us, challenge: number): ChallengeFrame {
  const { node: name, creation, flags } = us;
  return { type: "challenge", flags, challenge, creation, name };
}

/**
 * Takes the place of the challenge for a node of another version, so that its side can say why it fails too. It offers no
 * feature besides, so that no node answers it with a proof.
 */
export function versionFrame(us: Us): ChallengeFrame {
  return challengeFrame({ ...us, flags: rookeryFlags }, 0);
}

/** The connecting node's proof, with a challenge of its own. */
export function replyFrame(
  { cookie }: Us,
  theirs: number,
  ours: number,
): ReplyFrame {
  const digest = challengeDigest(cookie, theirs);
  return { type: "challenge_reply", challenge: ours, digest };
}

/** The proof of the node that was connected to. */
export function ackFrame({ cookie }: Us, theirs: number): AckFrame {
  return { type: "challenge_ack", digest: challengeDigest(cookie, theirs) };
}

/** Whether `digest` proves that its sender knows the cookie. */
export function isProof(
  { cookie }: Us,
  challenge: number,
  digest: Uint8Array,
): boolean {
  return digestsEqual(challengeDigest(cookie, challenge), digest);
}

/** The features of a connection: those that both nodes support. */
export function flagsInForce({ flags }: Us, them: Them): bigint {
  return flags & them.flags;
}

/** Whether `nodes()` leaves the node out, which either node can request. */
export function isHidden(us: Us, them: Them): boolean {
  return (flagsInForce(us, them) & Flag.PUBLISHED) === 0n;
}

export function isRookery(us: Us, them: Them): boolean {
  return (flagsInForce(us, them) & Flag.ROOKERY) !== 0n;
}

/** The claim that a node makes with its name. */
export function claimOf({ node, creation, flags }: Them): Claim {
  const isCapable = missingFlags(flags).length === 0;
  return { node, creation, isCapable, hasOtherVersion: hasOtherVersion(flags) };
}

/** Why the node that responds is not the dialled one; undefined if it is. */
export function mismatchOf(
  them: Them,
  dialled: string,
  us: Us,
): "self" | "wrong_name" | "other_version" | "flags_missing" | undefined {
  const isSelf = them.node === us.node && them.creation === us.creation;
  if (isSelf) return "self";
  if (them.node !== dialled) return "wrong_name";
  if (hasOtherVersion(them.flags)) return "other_version";
  return claimOf(them).isCapable ? undefined : "flags_missing";
}
