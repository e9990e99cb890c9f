/**
 * A token in a file, with which the same user's commands on this host log in as the superuser.
 *
 * Anyone who can read the file could also control the process of the node. So the token works whatever users are configured.
 *
 * @module
 */
import { type HttpListening, localUrl } from "../../api/http.ts";
import type { StoredAccess, World } from "../../ports/world.ts";
import { Secret } from "../../wire/secret.ts";
import { type Credentials, isToken } from "./credentials.ts";

const tokenBytes = 32;

export class LocalToken {
  readonly #world: World;
  #token: Secret | undefined;
  #stored: StoredAccess | undefined;

  constructor(world: World) {
    this.#world = world;
  }

  /**
   * Stores a token for a server that has just started to listen. Each time it is a new one: another program may have used the
   * port in between, and received the old one.
   */
  store(listening: HttpListening): Partial<HttpListening> {
    const token = this.#world.random.bytes(tokenBytes).toHex();
    const url = localUrl(listening);
    const stored = this.#world.storeAccess?.({ url, token });
    if (!stored) return {};
    if ("refused" in stored) return { tokenRefused: stored.refused };
    this.#token = new Secret(token);
    this.#stored = stored;
    return { tokenFile: stored.path };
  }

  remove(): void {
    if (this.#stored && "remove" in this.#stored) this.#stored.remove();
    this.#stored = this.#token = undefined;
  }

  matches(given: Credentials): boolean {
    return this.#token !== undefined && isToken(given, this.#token);
  }
}
