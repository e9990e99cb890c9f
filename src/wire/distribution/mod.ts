/**
 * Codecs for the Erlang distribution: EPMD, the handshake, and messages between connected nodes.
 *
 * @module
 */
export * from "./actor_messages.ts";
export * from "./challenge.ts";
export { decodeBeginning, decodeMessage } from "./decode_message.ts";
export { encodeMessage } from "./encode_message.ts";
export * from "./epmd.ts";
export * from "./epmd_answers.ts";
export { type EpmdNode } from "./epmd_node.ts";
export * from "./flags.ts";
export { formOf, type MessageForm } from "./form.ts";
export * from "./fragments.ts";
export * from "./frames.ts";
export * from "./handshake.ts";
export * from "./message.ts";
export * from "./read_handshake.ts";
