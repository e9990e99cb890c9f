/**
 * Creates certificates for a TLS cluster with openssl: an authority, and one certificate for all nodes of a test. They
 * are deleted after the test.
 *
 * @module
 */
import { isIP } from "node:net";

/** The files and their contents. */
interface Certificates extends AsyncDisposable {
  readonly folder: string;
  /** The authority's certificate, PEM. */
  readonly ca: string;
  /** The nodes' certificate, PEM. */
  readonly cert: string;
  /** Its private key, PEM. */
  readonly key: string;
  /** Options of `erl` that make a BEAM node use TLS with this certificate and verify its peers. */
  readonly erl: string;
}

/** Creates certificates for nodes at these addresses or DNS names. An expired one needs `faketime`. */
export async function certificates(
  addresses: readonly string[],
  { isExpired = false } = {},
): Promise<Certificates> {
  const folder = await Deno.makeTempDir({ prefix: "rookery-tls-" });
  const at = (name: string) => `${folder}/${name}.pem`;
  // OTP looks for the host part of a node name among the DNS names, even if it is an address.
  const names = addresses.flatMap((address) => [
    ...isIP(address) ? [`IP:${address}`] : [],
    `DNS:${address}`,
  ]).join(",");
  const newKey = [
    ...["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"],
    ...["-pkeyopt", "ec_param_enc:named_curve"],
  ];
  await run(
    "openssl",
    ...["req", "-x509", ...newKey, "-nodes", "-days", "2"],
    ...[
      "-subj",
      `/CN=authority ${crypto.randomUUID()}`,
      "-keyout",
      at("ca-key"),
    ],
    ...["-out", at("ca")],
  );
  await run(
    ...isExpired ? ["faketime", "-f", "-9d"] : [],
    "openssl",
    ...["req", "-x509", ...newKey, "-nodes", "-days", "2"],
    ...["-subj", "/CN=nodes of a test", "-CA", at("ca")],
    ...["-CAkey", at("ca-key"), "-addext", `subjectAltName=${names}`],
    ...["-addext", "basicConstraints=critical,CA:FALSE"],
    ...["-keyout", at("key"), "-out", at("cert")],
  );
  const [ca, cert, key] = await Promise.all(
    ["ca", "cert", "key"].map((name) => Deno.readTextFile(at(name))),
  );
  return {
    folder,
    ca: ca!,
    cert: cert!,
    key: key!,
    erl: `-proto_dist inet_tls -ssl_dist_opt ${
      ["server", "client"].flatMap((side) => [
        ...[`${side}_certfile`, at("cert"), `${side}_keyfile`, at("key")],
        ...[`${side}_cacertfile`, at("ca"), `${side}_verify`, "verify_peer"],
      ]).join(" ")
    } server_fail_if_no_peer_cert true`,
    [Symbol.asyncDispose]: () => Deno.remove(folder, { recursive: true }),
  };
}

async function run(...[program, ...args]: readonly string[]): Promise<void> {
  const { success, stderr } = await new Deno.Command(program!, {
    args: [...args],
    stdin: "null",
  }).output();
  if (!success) {
    throw new Error(
      `${program} ${args.join(" ")}\n${new TextDecoder().decode(stderr)}`,
    );
  }
}
