/**
 * Names that `rookery` exported in the first release. The tag `ignore` hides each from the pages on JSR, where they would
 * outnumber the current names. Our own site still lists them.
 *
 * @module
 */
import type * as erlang from "../api/erlang.ts";
import type { DistributionNotification } from "../api/distribution.ts";
import type { Events, NodeEvent, NodeNotification } from "../api/events.ts";
import type { HttpNotification } from "../api/http.ts";
import type { ActorView } from "../api/node.ts";
import type { ClientNotification } from "../api/overlay_client.ts";
import type { OverlayNotification } from "../api/overlay_events.ts";
import type { Overlays } from "../api/overlays.ts";
import type * as world from "../ports/world.ts";
import { ActorExit as Exit } from "../protocol/distribution/exit.ts";
import type { DistributionSettings } from "../protocol/distribution/settings.ts";
import {
  RackMissingError as RackMissing,
  type ResolvedOverlay,
} from "../protocol/overlay/settings.ts";
import type { SettingsError } from "../protocol/settings/checks.ts";
import type { ThriftField } from "../wire/thrift/fields.ts";

export type {
  Clock,
  HttpListener,
  HttpNetwork,
  TcpListener,
  TcpListenHandlers,
  TcpNetwork,
  TcpSocket,
} from "../ports/legacy_world.ts";

/** @ignore @deprecated Import it from `rookery/erlang`. */
export const ActorExit: typeof Exit = Exit;
/** @ignore @deprecated Import it from `rookery/erlang`. */
export type ActorExit = Exit;
/** @ignore @deprecated Use `SettingsError`. */
export const RackMissingError: typeof SettingsError = RackMissing;
/** @ignore @deprecated Use `SettingsError`. */
export type RackMissingError = SettingsError;

/** @ignore @deprecated Import it from `rookery/erlang`. */
export type ActorCall = erlang.ActorCall;
/** @ignore @deprecated Import it from `rookery/erlang`. */
export type ActorCast = erlang.ActorCast;
/** @ignore @deprecated Import it from `rookery/erlang`. */
export type ActorDown = erlang.ActorDown;
/** @ignore @deprecated Import it from `rookery/erlang`. */
export type ActorErrorCode = erlang.ActorErrorCode;
/** @ignore @deprecated Import it from `rookery/erlang`. */
export type ActorEvent = erlang.ActorEvent;
/** @ignore @deprecated Import it from `rookery/erlang`. */
export type ActorExited = erlang.ActorExited;
/** @ignore @deprecated Import it from `rookery/erlang`. */
export type ActorInfo = erlang.ActorInfo;
/** @ignore @deprecated Import it from `rookery/erlang`. */
export type Actors = erlang.Actors;
/** @ignore @deprecated Import it from `rookery/erlang`. */
export type CallOptions = erlang.CallOptions;
/** @ignore @deprecated Import it from `rookery/erlang`. */
export type Down = erlang.Down;
/** @ignore @deprecated Import it from `rookery/erlang`. */
export type GroupChange = erlang.GroupChange;
/** @ignore @deprecated Import it from `rookery/erlang`. */
export type LocalActor = erlang.LocalActor;
/** @ignore @deprecated Import it from `rookery/erlang`. */
export type Monitor = erlang.Monitor;
/** @ignore @deprecated Import it from `rookery/erlang`. */
export type NamedProcess = erlang.NamedProcess;
/** @ignore @deprecated Import it from `rookery/erlang`. */
export type ProcessGroups = erlang.ProcessGroups;
/** @ignore @deprecated Import it from `rookery/erlang`. */
export type RemoteActor = erlang.RemoteActor;

/** @ignore @deprecated Import it from `rookery/sim`. */
export type Aead = world.Aead;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type BlockCipher = world.BlockCipher;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type Ciphers = world.Ciphers;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type Datagram = world.Datagram;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type HttpCertificate = world.HttpCertificate;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type HttpHandlers = world.HttpHandlers;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type HttpListenOptions = world.HttpListenOptions;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type HttpPeer = world.HttpPeer;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type InterfaceAddress = world.InterfaceAddress;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type MulticastOptions = world.MulticastOptions;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type NetworkFailure = world.NetworkFailure;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type NetworkFailureCode = world.NetworkFailureCode;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type Random = world.Random;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type Tally = world.Tally;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type TcpAcceptedHandlers = world.TcpAcceptedHandlers;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type TcpConnectOptions = world.TcpConnectOptions;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type TcpFailure = world.TcpFailure;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type TcpFailureCode = world.TcpFailureCode;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type TcpHandlers = world.TcpHandlers;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type TcpListenOptions = world.TcpListenOptions;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type TlsOptions = world.TlsOptions;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type UdpHandlers = world.UdpHandlers;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type UdpNetwork = world.UdpNetwork;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type UdpOptions = world.UdpOptions;
/** @ignore @deprecated Import it from `rookery/sim`. */
export type UdpSocket = world.UdpSocket;

/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type NodeStarted = NodeNotification & { readonly type: "node_started" };
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type NodeStopped = NodeNotification & { readonly type: "node_stopped" };
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type TopologyChanged = NodeNotification & {
  readonly type:
    | "topology_started"
    | "topology_stopped"
    | "topology_reconfigured";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type PeerChanged = NodeNotification & {
  readonly type: "peer_alive" | "peer_silent" | "peer_forgotten";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type HeartbeatSeen = NodeNotification & {
  readonly type: "heartbeat_sent" | "heartbeat_received";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type SocketBound = NodeNotification & { readonly type: "socket_bound" };
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type SocketRefused = NodeNotification & {
  readonly type: "socket_refused";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type AnnouncementRefused = NodeNotification & {
  readonly type: "announcement_refused";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type DatagramsRefused = NodeNotification & {
  readonly type: "datagrams_refused";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type ActorCrashed = NodeNotification & {
  readonly type: "actor_crashed";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type ActorRestarted = NodeNotification & {
  readonly type: "actor_restarted";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type SupervisorGaveUp = NodeNotification & {
  readonly type: "supervisor_gave_up";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type NodeUp = NodeNotification & { readonly type: "node_up" };
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type NodeDown = NodeNotification & { readonly type: "node_down" };
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type ConnectNodeOk = NodeNotification & {
  readonly type: "connect_node_ok";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type ConnectNodeError = NodeNotification & {
  readonly type: "connect_node_error";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type DistributionListening = NodeNotification & {
  readonly type: "distribution_listening";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type DistributionRefused = NodeNotification & {
  readonly type: "distribution_refused";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type EpmdReady = NodeNotification & {
  readonly type: "epmd_registered" | "epmd_serving";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type EpmdRefused = NodeNotification & { readonly type: "epmd_refused" };
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type ConnectionsRefused = NodeNotification & {
  readonly type: "connections_refused";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type HttpListening = NodeNotification & {
  readonly type: "http_listening";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type HttpRefused = NodeNotification & { readonly type: "http_refused" };
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type LoginsRefused = NodeNotification & {
  readonly type: "logins_refused";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type HttpFailed = NodeNotification & { readonly type: "http_failed" };
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type OverlayChanged = NodeNotification & {
  readonly type: "overlay_started" | "overlay_stopped" | "overlay_reconfigured";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type OverlayWarning = NodeNotification & {
  readonly type: "overlay_warning";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type OverlaySocketBound = NodeNotification & {
  readonly type: "overlay_socket_bound";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type OverlaySocketRefused = NodeNotification & {
  readonly type: "overlay_socket_refused";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type MemberNews = NodeNotification & {
  readonly type:
    | "member_in"
    | "member_quarantine"
    | "member_unreachable"
    | "member_drop"
    | "member_rejoin"
    | "member_out";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type DigestForwarded = NodeNotification & {
  readonly type: "digest_forwarded";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type DigestsRefused = NodeNotification & {
  readonly type: "digests_refused";
};
/** @ignore @deprecated Narrow `NodeNotification` by its `type`. */
export type NeighbourStorms = NodeNotification & {
  readonly type: "sender_limited";
};
/** @ignore @deprecated Narrow `ClientNotification` by its `type`. */
export type ClientConnected = ClientNotification & {
  readonly type: "connected";
};
/** @ignore @deprecated Narrow `ClientNotification` by its `type`. */
export type ClientLost = ClientNotification & { readonly type: "lost" };
/** @ignore @deprecated Narrow `ClientNotification` by its `type`. */
export type ClientSocketRefused = ClientNotification & {
  readonly type: "socket_refused";
};
/** @ignore @deprecated Narrow `ClientNotification` by its `type`. */
export type ClientDigestsRefused = ClientNotification & {
  readonly type: "digests_refused";
};

/** @ignore @deprecated Use `ClientNotification`. */
export type ClientNews = ClientNotification;
/** @ignore @deprecated Use `DistributionNotification`. */
export type DistributionNews = DistributionNotification;
/** @ignore @deprecated Use `HttpNotification`. */
export type HttpNews = HttpNotification;
/** @ignore @deprecated Use `NodeNotification`. */
export type NodeNews = NodeNotification;
/** @ignore @deprecated Use `OverlayNotification`. */
export type OverlayNews = OverlayNotification;
/** @ignore @deprecated Use `ActorView["lastCrash"]`. */
export type ActorCrash = NonNullable<ActorView["lastCrash"]>;
/** @ignore @deprecated Use `DistributionSettings["allow"]`. */
export type AllowSettings = NonNullable<DistributionSettings["allow"]>;
/** @ignore @deprecated Use `DistributionSettings["strategy"]`. */
export type ConnectStrategy = NonNullable<DistributionSettings["strategy"]>;
/** @ignore @deprecated Use `DistributionSettings["tls"]`. */
export type DistributionTls = NonNullable<DistributionSettings["tls"]>;
/** @ignore @deprecated Use `ReturnType<Overlays["subscriptions"]>[number]`. */
export type DigestSubscription = ReturnType<Overlays["subscriptions"]>[number];
/** @ignore @deprecated Use `ThriftField["type"]`. */
export type FieldType = ThriftField["type"];
/** @ignore @deprecated Use `ThriftField["value"]`. */
export type FieldValue = ThriftField["value"];
/** @ignore @deprecated Use `Events<NodeEvent>`. */
export type NodeEvents = Events<NodeEvent>;
/** @ignore @deprecated Use `Events<ClientNotification>`. */
export type OverlayClientEvents = Events<ClientNotification>;
/** @ignore @deprecated Use `Pick<NodeEvent, "atMs">`. */
export type EventTime = Pick<NodeEvent, "atMs">;
/** @ignore @deprecated Use `boolean | "ignored"`. */
export type ConnectAnswer = boolean | "ignored";
/** @ignore @deprecated Use `ResolvedOverlay`. */
export type ResolvedMulticast = Extract<ResolvedOverlay, { multicast: object }>;
/** @ignore @deprecated Use `ResolvedOverlay`. */
export type ResolvedUnicast = Exclude<ResolvedOverlay, { multicast: object }>;
/** @ignore @deprecated Use `ResolvedOverlay`. */
export type ResolvedCommon = Omit<ResolvedOverlay, "multicast">;
/** @ignore @deprecated Use `ActorError["code"]`. */
export type CallFailure =
  | "noproc"
  | "noconnection"
  | "timeout"
  | "exit"
  | "busy";
