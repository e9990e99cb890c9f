/**
 * The address and port of a socket.
 *
 * @module
 */

/** An IP address and a port of UDP or TCP. */
export interface Endpoint {
  /** IPv4 or IPv6 address in text form, e.g. `10.0.0.1`; never a host name. */
  readonly address: string;
  /** The port number, from 1 to 65535. When you bind a socket, you can also pass 0 to let the system choose a port. */
  readonly port: number;
}
