/**
 * Recognises what HTTP clients attach to their errors and responses, and what must not leave the process with them. It
 * goes by shape, since many clients describe a request in a plain object.
 *
 * @module
 */

const requestKey =
  /^_?(req|request|config|options|request_?(options|config|init))$/i;
const credentialHeader =
  /authorization|cookie|api-?key|secret|password|token$/i;

/** Whether the object under this key describes a request. Its headers, URL and body can all hold credentials. */
export function isRequest(object: object, key: unknown): boolean {
  if (!("headers" in object) && !("auth" in object && "url" in object)) {
    return false;
  }
  if ("status" in object || "statusCode" in object) return false;
  return "method" in object || "url" in object || requestKey.test(String(key));
}

/** Whether a field of the object under `parentKey` is a header with credentials. */
export function isCredential(key: string, parentKey: unknown): boolean {
  return /headers?$/i.test(String(parentKey)) && credentialHeader.test(key);
}

/** Whether it is a stream, a socket or an agent, each of which leads to the other requests of the process. */
export function isConnection(instance: object): boolean {
  const { on, pipe, addRequest } = instance as Record<string, unknown>;
  return typeof on === "function" && typeof (pipe ?? addRequest) === "function";
}
