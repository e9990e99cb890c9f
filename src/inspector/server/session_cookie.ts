/**
 * The session cookie. Its name includes the port, because browsers share cookies between all ports of a host, and each
 * program on it has its own sessions. Programs under different paths of one proxy share the port too, so the value is a
 * list of ids, in which each program replaces only its own.
 *
 * Scripts can't read it (`HttpOnly`), and requests from other sites don't include it (`SameSite=Strict`). With TLS its name
 * starts with `__Host-`, so browsers accept it only from this exact host (RFC 6265bis, section 4.1.3).
 *
 * @module
 */

/** Most cookies read from a request. Browsers keep about 180 for a host. */
const cookiesMax = 256;

/** Most ids in a cookie, which then has about 1 KiB. The oldest go first. */
const idsMax = 16;

export class SessionCookie {
  readonly #name: string;
  readonly #secondsMax: number | undefined;

  /** @param secondsMax Lifetime in the browser; until it is closed by default. */
  constructor(name: string, secondsMax?: number) {
    this.#name = name;
    this.#secondsMax = secondsMax;
  }

  /** Session ids in a request. Some may belong to other programs on this host. */
  idsOf({ headers, url }: Request): readonly string[] {
    const header = headers.get("cookie") ?? "";
    const start = `${this.#nameFor(new URL(url))}=`;
    return header.split(";", cookiesMax).map((pair) => pair.trim())
      .filter((pair) => pair.startsWith(start))
      .flatMap((pair) => pair.slice(start.length).split(".", idsMax))
      .filter((id) => /^[0-9a-f]{64}$/.test(id));
  }

  /** A `Set-Cookie` header that stores ids, newest first, or deletes the cookie if there are none. */
  header(ids: readonly string[], request: Request): string {
    const url = new URL(request.url);
    const value = ids.slice(0, idsMax).join(".");
    const seconds = ids.length === 0 ? 0 : this.#secondsMax;
    return [
      `${this.#nameFor(url)}=${value}`,
      ...["Path=/", "HttpOnly", "SameSite=Strict"],
      ...(seconds === undefined ? [] : [`Max-Age=${seconds}`]),
      ...(isSecure(url) ? ["Secure"] : []),
    ].join("; ");
  }

  #nameFor(url: URL): string {
    const port = url.port || (isSecure(url) ? "443" : "80");
    return `${isSecure(url) ? "__Host-" : ""}${this.#name}-${port}`;
  }
}

function isSecure(url: URL): boolean {
  return url.protocol === "https:";
}
