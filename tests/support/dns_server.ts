/**
 * A DNS server (dnsmasq) on a test's host, and clients that use it. As in a pod of Kubernetes, the clients complete
 * short names: `web` and `web.default.svc` mean `web.default.svc.cluster.local`.
 *
 * ```ts ignore
 * await using lan = await segment(2);
 * await using dns = await DnsServer.start(lan.host(0), [lan.host(1)]);
 * await dns.set("web.default.svc", ["10.77.0.2"]);
 * ```
 *
 * @module
 */
import type { Host, RunningProcess } from "./netns.ts";

const domain = "cluster.local";

/** `ip netns exec` shows programs these files instead of those in /etc. */
const settingsOf = ({ name }: Host) => `/etc/netns/${name}`;

/** The hosts behind the SRV records of each name. */
type Services = Readonly<Record<string, readonly string[]>>;

export class DnsServer implements AsyncDisposable {
  readonly #folder: string;
  readonly #clients: readonly Host[];
  readonly #process: RunningProcess;
  readonly #names = new Map<string, readonly string[]>();

  /** Use `start`. */
  constructor(
    host: Host,
    clients: readonly Host[],
    folder: string,
    services: Services,
    address: string,
  ) {
    this.#clients = clients;
    this.#folder = folder;
    const options = [
      ...["--keep-in-foreground", "--no-resolv", "--no-hosts", "--user=root"],
      ...[
        "--pid-file=",
        "--log-facility=-",
        `--listen-address=${address}`,
      ],
      ...Object.entries(services).flatMap(([name, targets]) =>
        targets.map((target) =>
          `--srv-host=${name}.${domain},${target}.${domain},4369`
        )
      ),
      ...[`--addn-hosts=${this.#hosts}`, `--local=/${domain}/`],
    ];
    // It logs to standard error, and the test waits for standard output.
    const command = ["sh", "-c", 'exec "$@" 2>&1', "sh", "dnsmasq"];
    this.#process = host.spawn([...command, ...options]);
  }

  /** Starts the server on `host`. Programs that start later on `clients` use it. `services` have SRV records. */
  static async start(
    host: Host,
    clients: readonly Host[],
    services: Services = {},
    address = host.address,
  ): Promise<DnsServer> {
    const folder = await Deno.makeTempDir();
    await Deno.writeTextFile(`${folder}/hosts`, "");
    const server = new DnsServer(host, clients, folder, services, address);
    for (const client of clients) {
      await Deno.mkdir(settingsOf(client), { recursive: true });
      await Deno.writeTextFile(
        `${settingsOf(client)}/resolv.conf`,
        `nameserver ${address}\nsearch default.svc.${domain} svc.${domain} ${domain}\noptions ndots:5 timeout:1 attempts:1\n`,
      );
    }
    await server.#process.waitFor(/ read .*hosts/);
    return server;
  }

  /** Sets the addresses of a name. Without addresses, the name doesn't exist. */
  async set(name: string, addresses: readonly string[]): Promise<void> {
    this.#names.set(name, addresses);
    const lines = [...this.#names].flatMap(([name, addresses]) =>
      addresses.map((address) => `${address} ${name}.${domain}\n`)
    );
    await Deno.writeTextFile(this.#hosts, lines.join(""));
    this.#process.kill("SIGHUP");
    await this.#process.waitFor(/ read .*hosts/);
  }

  /** Stops the server. Lookups then fail. */
  async stop(): Promise<void> {
    await this.#process.stop();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process[Symbol.asyncDispose]();
    await Deno.remove(this.#folder, { recursive: true });
    for (const client of this.#clients) {
      await Deno.remove(settingsOf(client), { recursive: true });
    }
  }

  get #hosts(): string {
    return `${this.#folder}/hosts`;
  }
}
