/**
 * Evaluates whether multicast works on this host: routes, interfaces, the port and the TTL.
 *
 * @module
 */
import { actionFor, causeOf } from "../advice.ts";
import { error, type Finding, hint, ok } from "./finding.ts";

export interface MulticastCheck {
  readonly port: number;
  readonly ttl: number;
  /** The interface that a node would use. */
  readonly selected: InterfaceCheck;
  /** The other interfaces. Missing without the permission to list them. */
  readonly others?: readonly InterfaceCheck[];
  readonly portCheck: PortCheck;
}

/** Why a socket was refused. */
export interface Failure {
  readonly reason: string;
  readonly message: string;
  readonly advice?: string;
}

/** The result of a probe that was sent to the groups through one interface. */
export interface InterfaceCheck {
  /** Missing if the system chose the interface. */
  readonly interfaceAddress?: string;
  /** Why the probe could not be sent. */
  readonly failure?: Failure;
  /** The probe's sender, if the probe came back. */
  readonly returnedFrom?: string;
  /** False if the system sends multicast only through the loopback interface. */
  readonly leavesHost?: boolean;
}

/** The result of binding the groups' port as a node does. */
export interface PortCheck {
  readonly failure?: Failure;
  readonly isShared: boolean;
}

export function multicastFindings(check: MulticastCheck): readonly Finding[] {
  const { selected, others, ttl } = check;
  const working = others?.find(({ returnedFrom }) =>
    returnedFrom !== undefined && !isLocal(returnedFrom)
  )?.interfaceAddress;
  return [
    selectedFinding(selected, working),
    portFinding(check),
    ...others
      ? others.filter(({ returnedFrom }) => returnedFrom === undefined)
        .map(withoutMulticast)
      : [interfacesNotChecked],
    ...ttl === 1 ? [lowTtl] : [],
  ];
}

function selectedFinding(
  { interfaceAddress, failure, returnedFrom, leavesHost = true }:
    InterfaceCheck,
  working: string | undefined,
): Finding {
  const path = interfaceAddress === undefined
    ? "the system's default interface"
    : `interface ${interfaceAddress}`;
  const alternative = working === undefined
    ? ""
    : `. On this host, --multicast-if ${working} works`;
  if (failure) {
    return error(
      failure.reason,
      `Cannot send multicast through ${path}: ${
        causeOf(failure.reason, failure.message)
      }`,
      (failure.advice ?? actionIn(failure.reason)) + alternative,
    );
  }
  if (returnedFrom === undefined) {
    return error(
      "probe_lost",
      `Multicast packets sent through ${path} don't come back`,
      `${
        actionIn("probe_lost")
      }. A container may need the host's network${alternative}`,
    );
  }
  if (!leavesHost || isLocal(returnedFrom)) {
    return error(
      "loopback_only",
      "Multicast uses the loopback interface, so packets don't reach other hosts",
      `Name a network interface with --multicast-if, or route multicast to one (Linux: ip route replace 224.0.0.0/4 dev <interface>)${alternative}`,
    );
  }
  return ok(
    "multicast_works",
    `Multicast works through interface ${returnedFrom}`,
  );
}

function actionIn(reason: string): string {
  return actionFor(reason, { setting: "--multicast-if" }) ??
    "Check the network configuration of this host";
}

/** Packets that don't leave the host have such a sender. */
export function isLocal(address: string): boolean {
  return address === "0.0.0.0" || address.startsWith("127.");
}

/** Programs that usually use a port. */
const knownPorts: Readonly<Record<number, string>> = {
  53: "a name server",
  67: "a DHCP server",
  123: "a time server",
  1900: "UPnP discovery",
  5353: "mDNS, such as Avahi or a browser",
  5355: "an LLMNR resolver",
  6666: "a gossiperl overlay",
  45892: "another cluster program",
};

function portFinding({ port, portCheck }: MulticastCheck): Finding {
  const { failure, isShared } = portCheck;
  if (failure?.reason === "address_in_use") {
    const known = knownPorts[port];
    const program = known === undefined ? "" : `, probably ${known}`;
    return error(
      failure.reason,
      `UDP port ${port} is in use by a program that doesn't share it${program}`,
      "Stop the program, or choose another --port for the whole cluster",
    );
  }
  if (failure) {
    return error(
      failure.reason,
      `Cannot bind UDP port ${port}: ${
        causeOf(failure.reason, failure.message)
      }`,
      actionIn(failure.reason),
    );
  }
  return isShared
    ? ok(
      "port_shared",
      `UDP port ${port} is shared with another program, such as a Rookery or libcluster node`,
    )
    : ok("port_free", `UDP port ${port} is free`);
}

const interfacesNotChecked: Finding = hint(
  "interfaces_not_checked",
  "Other network interfaces were not checked: Deno denies listing them",
  "Run with --allow-sys=networkInterfaces as well",
);

function withoutMulticast(
  { interfaceAddress, failure }: InterfaceCheck,
): Finding {
  const cause = failure ? `: ${causeOf(failure.reason, failure.message)}` : "";
  return hint(
    "interface_without_multicast",
    `Multicast doesn't work through interface ${interfaceAddress}${cause}`,
    "If other nodes are on its network, check that it is up and supports multicast",
  );
}

const lowTtl: Finding = hint(
  "low_ttl",
  "Announcements don't cross routers (TTL 1)",
  "If other nodes are behind a router, raise --multicast-ttl on all nodes and route multicast there",
);
