/**
 * Identifiers of processes, ports, references and functions.
 *
 * @module
 */

/** A process identifier (`NEW_PID_EXT`). */
export class Pid {
  /** The name of the node on which the process runs. */
  readonly node: string;
  /** The number that, together with `serial`, identifies the process on its node. It is an unsigned 32-bit integer. */
  readonly id: number;
  /** The number that, together with `id`, identifies the process on its node. It is an unsigned 32-bit integer. */
  readonly serial: number;
  /**
   * A number that changes when the node restarts, so that identifiers from different runs differ. It is an unsigned 32-bit
   * integer.
   */
  readonly creation: number;

  constructor(node: string, id: number, serial: number, creation: number) {
    this.node = node;
    this.id = id;
    this.serial = serial;
    this.creation = creation;
  }
}

/** The identifier of an Erlang port, such as an open file or socket (`NEW_PORT_EXT`, `V4_PORT_EXT`). */
export class Port {
  /** The name of the node that owns the port. */
  readonly node: string;
  /** The number that identifies the port on its node. It is an unsigned 64-bit integer. */
  readonly id: bigint;
  /**
   * A number that changes when the node restarts, so that identifiers from different runs differ. It is an unsigned 32-bit
   * integer.
   */
  readonly creation: number;

  constructor(node: string, id: bigint, creation: number) {
    this.node = node;
    this.id = id;
    this.creation = creation;
  }
}

/** The maximum number of 32-bit words in a {@linkcode Reference}. Erlang allows five since OTP 24, and allowed three before. */
export const REFERENCE_WORDS_MAX = 5;

/** An Erlang reference, which is a unique identifier such as `make_ref()` returns (`NEWER_REFERENCE_EXT`). */
export class Reference {
  /** The name of the node that created the reference. */
  readonly node: string;
  /**
   * A number that changes when the node restarts, so that identifiers from different runs differ. It is an unsigned 32-bit
   * integer.
   */
  readonly creation: number;
  /** The reference's id, as one to five unsigned 32-bit words, in the order in which they are encoded. */
  readonly words: readonly number[];

  constructor(node: string, creation: number, words: readonly number[]) {
    this.node = node;
    this.creation = creation;
    this.words = words;
  }
}

/** A function identified by name: `fun Module:Function/Arity` (`EXPORT_EXT`). */
export class ExportFun {
  readonly module: string;
  readonly name: string;
  /** Number of arguments, 0 to 255. */
  readonly arity: number;

  constructor(module: string, name: string, arity: number) {
    this.module = module;
    this.name = name;
    this.arity = arity;
  }
}

/**
 * An Erlang closure (an anonymous function). Only an Erlang node that has the closure's module can call it, so Rookery
 * keeps the encoded bytes unchanged. Two closures are equal if they have the same bytes.
 */
export class OpaqueFun {
  /** The byte that begins the encoded closure: 112 (`NEW_FUN_EXT`) or 117 (`FUN_EXT`). */
  readonly tag: 112 | 117;
  /** The encoded closure, without its leading `tag` byte. */
  readonly bytes: Uint8Array;

  constructor(tag: 112 | 117, bytes: Uint8Array) {
    this.tag = tag;
    this.bytes = bytes;
  }
}
