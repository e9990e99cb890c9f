/**
 * Evaluates whether multicast works on this host: routes, interfaces, the port and the TTL.
 *
 * @module
 */
import { actionFor, causeOf } from "../advice.ts";
import type { Finding } from "./finding.ts";

export interface MulticastCheck {
  readonly port: number;
  readonly ttl: number;
  /** The interface that a node would use. */
  readonly selected: InterfaceCheck;
  /** The other interfaces. Missing without the permission to list them. */
  readonly others?: readonly InterfaceCheck[];
  readonly portCheck: PortCheck;
}

interface Failure {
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
    return {
      level: "error",
      code: failure.reason,
      message: `Cannot send multicast through ${path}: ${
        causeOf(failure.reason, failure.message)
      }`,
      advice: (failure.advice ?? actionIn(failure.reason)) + alternative,
    };
  }
  if (returnedFrom === undefined) {
    return {
      level: "error",
      code: "probe_lost",
      message: `Multicast packets sent through ${path} don't come back`,
      advice: `${
        actionIn("probe_lost")
      }. A container may need the host's network${alternative}`,
    };
  }
  if (!leavesHost || isLocal(returnedFrom)) {
    return {
      level: "error",
      code: "loopback_only",
      message:
        "Multicast uses the loopback interface, so packets don't reach other hosts",
      advice:
        `Name a network interface with --multicast-if, or route multicast to one (Linux: ip route replace 224.0.0.0/4 dev <interface>)${alternative}`,
    };
  }
  return {
    level: "ok",
    code: "multicast_works",
    message: `Multicast works through interface ${returnedFrom}`,
  };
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
    return {
      level: "error",
      code: failure.reason,
      message:
        `UDP port ${port} is in use by a program that doesn't share it${program}`,
      advice:
        "Stop the program, or choose another --port for the whole cluster",
    };
  }
  if (failure) {
    return {
      level: "error",
      code: failure.reason,
      message: `Cannot bind UDP port ${port}: ${
        causeOf(failure.reason, failure.message)
      }`,
      advice: actionIn(failure.reason),
    };
  }
  return isShared
    ? {
      level: "ok",
      code: "port_shared",
      message:
        `UDP port ${port} is shared with another program, such as a Rookery or libcluster node`,
    }
    : {
      level: "ok",
      code: "port_free",
      message: `UDP port ${port} is free`,
    };
}

const interfacesNotChecked: Finding = {
  level: "hint",
  code: "interfaces_not_checked",
  message:
    "Other network interfaces were not checked: Deno denies listing them",
  advice: "Run with --allow-sys=networkInterfaces as well",
};

function withoutMulticast(
  { interfaceAddress, failure }: InterfaceCheck,
): Finding {
  const cause = failure ? `: ${causeOf(failure.reason, failure.message)}` : "";
  return {
    level: "hint",
    code: "interface_without_multicast",
    message:
      `Multicast doesn't work through interface ${interfaceAddress}${cause}`,
    advice:
      "If other nodes are on its network, check that it is up and supports multicast",
  };
}

const lowTtl: Finding = {
  level: "hint",
  code: "low_ttl",
  message: "Announcements don't cross routers (TTL 1)",
  advice:
    "If other nodes are behind a router, raise --multicast-ttl on all nodes and route multicast there",
};
