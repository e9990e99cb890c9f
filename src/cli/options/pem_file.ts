/**
 * Reads the files of certificates and private keys.
 *
 * @module
 */
import { pemFileFault, type PemKind } from "../../ports/tcp/pem_files.ts";
import { printable } from "../../protocol/general/reason.ts";
import { readFile } from "./secret.ts";

/**
 * Names the file on standard error if it has the wrong format, since the server that refuses it knows only its text. Whether
 * that ends the node is left to the server: with `wait_for_network`, the node runs on, and a reload can bring a valid file.
 *
 * @throws {UsageError} If the file can't be opened.
 */
export function readPemFile(path: string, kind: PemKind): string {
  const text = readFile(path, `a ${kind}`);
  const fault = pemFileFault(path, text, kind);
  if (fault) console.error(printable(`warning: ${fault}`));
  return text;
}
