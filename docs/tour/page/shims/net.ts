/**
 * What a simulated network uses of `node:net`, for browsers.
 *
 * @module
 */
const byte = "(?:25[0-5]|2[0-4]\\d|1?\\d?\\d)";
const ipv4 = new RegExp(`^${byte}(?:\\.${byte}){3}$`);
const ipv6 = /^[\da-f]*:[\da-f:.]*(?:%\w+)?$/i;

export function isIP(text: string): 0 | 4 | 6 {
  return ipv4.test(text) ? 4 : ipv6.test(text) ? 6 : 0;
}
