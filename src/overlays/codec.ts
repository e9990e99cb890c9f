/**
 * Builds the codec for an overlay's nodes and clients from the keys in their settings.
 *
 * @module
 */
import type { World } from "../ports/world.ts";
import type { ResolvedOverlay } from "../protocol/overlay/settings.ts";
import {
  authenticatedCodec,
  digestCodec,
  type OverlayCodec,
  type ReplayGuard,
} from "../wire/gossiperl/mod.ts";

/** The id of `symmetric_key` among those of `symmetric_keys`. */
const singleKeyId = "0";

type OverlayKeys = Pick<
  ResolvedOverlay,
  "name" | "cipher" | "symmetric_key" | "symmetric_keys"
>;

/** A codec and its native ciphers. */
export interface HeldCodec {
  readonly codec: OverlayCodec<string>;
  /** Releases the ciphers. Using the codec again recreates them. */
  release(): void;
}

/**
 * Encrypts with the first of `symmetric_keys`, or with `symmetric_key` if there are none. Decrypts with any of them.
 */
export function codecOf(
  { name, cipher, symmetric_key, symmetric_keys }: OverlayKeys,
  { ciphers, random }: Pick<World, "ciphers" | "random">,
  replays: ReplayGuard,
): HeldCodec {
  // If `symmetric_keys` contains this id, its position there counts.
  const isListed = symmetric_keys.some(({ id }) => id === singleKeyId);
  const single = { id: singleKeyId, key: symmetric_key };
  const keys = isListed ? symmetric_keys : [...symmetric_keys, single];
  if (cipher === "aes-256-gcm") {
    const aeads = keys.map(({ id, key }) => ({
      id,
      aead: ciphers.aes256Gcm(key.reveal()),
    }));
    const codec = authenticatedCodec({
      overlay: name,
      keys: aeads,
      random,
      replays,
    });
    return { codec, release() {} };
  }
  const held = keys.map(({ key }) => ciphers.aes256Cbc(key.reveal()));
  const codecs = held.map((cipher) => digestCodec({ cipher }));
  return {
    codec: openingWithAny(codecs),
    release: () => held.forEach((cipher) => cipher.release()),
  };
}

/** gossiperl's packets don't name their key, so this tries one after the other. */
function openingWithAny(
  codecs: readonly OverlayCodec<string>[],
): OverlayCodec<string> {
  const [first, ...others] = codecs as [
    OverlayCodec<string>,
    ...OverlayCodec<string>[],
  ];
  const open: typeof first.open = (datagram) => {
    const refused = first.open(datagram);
    if (refused.ok) return refused;
    for (const codec of others) {
      const opened = codec.open(datagram);
      if (opened.ok) return opened;
    }
    return refused;
  };
  return others.length === 0 ? first : { ...first, open };
}
