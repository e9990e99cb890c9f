/**
 * Names that `rookery` exported in the first release.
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

/** @deprecated Import it from `rookery/erlang`. */
export const ActorExit: typeof Exit = Exit;
/** @deprecated Import it from `rookery/erlang`. */
export type ActorExit = Exit;
/** @deprecated Use `SettingsError`. */
export const RackMissingError: typeof SettingsError = RackMissing;
/** @deprecated Use `SettingsError`. */
export type RackMissingError = SettingsError;

/** @deprecated Import it from `rookery/erlang`. */
export type ActorCall = erlang.ActorCall;
/** @deprecated Import it from `rookery/erlang`. */
export type ActorCast = erlang.ActorCast;
/** @deprecated Import it from `rookery/erlang`. */
export type ActorDown = erlang.ActorDown;
/** @deprecated Import it from `rookery/erlang`. */
export type ActorErrorCode = erlang.ActorErrorCode;
/** @deprecated Import it from `rookery/erlang`. */
export type ActorEvent = erlang.ActorEvent;
/** @deprecated Import it from `rookery/erlang`. */
export type ActorExited = erlang.ActorExited;
/** @deprecated Import it from `rookery/erlang`. */
export type ActorInfo = erlang.ActorInfo;
/** @deprecated Import it from `rookery/erlang`. */
export type Actors = erlang.Actors;
/** @deprecated Import it from `rookery/erlang`. */
export type CallOptions = erlang.CallOptions;
/** @deprecated Import it from `rookery/erlang`. */
export type Down = erlang.Down;
/** @deprecated Import it from `rookery/erlang`. */
export type GroupChange = erlang.GroupChange;
/** @deprecated Import it from `rookery/erlang`. */
export type LocalActor = erlang.LocalActor;
/** @deprecated Import it from `rookery/erlang`. */
export type Monitor = erlang.Monitor;
/** @deprecated Import it from `rookery/erlang`. */
export type NamedProcess = erlang.NamedProcess;
/** @deprecated Import it from `rookery/erlang`. */
export type ProcessGroups = erlang.ProcessGroups;
/** @deprecated Import it from `rookery/erlang`. */
export type RemoteActor = erlang.RemoteActor;

/** @deprecated Import it from `rookery/sim`. */
export type Aead = world.Aead;
/** @deprecated Import it from `rookery/sim`. */
export type BlockCipher = world.BlockCipher;
/** @deprecated Import it from `rookery/sim`. */
export type Ciphers = world.Ciphers;
/** @deprecated Import it from `rookery/sim`. */
export type Datagram = world.Datagram;
/** @deprecated Import it from `rookery/sim`. */
export type HttpCertificate = world.HttpCertificate;
/** @deprecated Import it from `rookery/sim`. */
export type HttpHandlers = world.HttpHandlers;
/** @deprecated Import it from `rookery/sim`. */
export type HttpListenOptions = world.HttpListenOptions;
/** @deprecated Import it from `rookery/sim`. */
export type HttpPeer = world.HttpPeer;
/** @deprecated Import it from `rookery/sim`. */
export type InterfaceAddress = world.InterfaceAddress;
/** @deprecated Import it from `rookery/sim`. */
export type MulticastOptions = world.MulticastOptions;
/** @deprecated Import it from `rookery/sim`. */
export type NetworkFailure = world.NetworkFailure;
/** @deprecated Import it from `rookery/sim`. */
export type NetworkFailureCode = world.NetworkFailureCode;
/** @deprecated Import it from `rookery/sim`. */
export type Random = world.Random;
/** @deprecated Import it from `rookery/sim`. */
export type Tally = world.Tally;
/** @deprecated Import it from `rookery/sim`. */
export type TcpAcceptedHandlers = world.TcpAcceptedHandlers;
/** @deprecated Import it from `rookery/sim`. */
export type TcpConnectOptions = world.TcpConnectOptions;
/** @deprecated Import it from `rookery/sim`. */
export type TcpFailure = world.TcpFailure;
/** @deprecated Import it from `rookery/sim`. */
export type TcpFailureCode = world.TcpFailureCode;
/** @deprecated Import it from `rookery/sim`. */
export type TcpHandlers = world.TcpHandlers;
/** @deprecated Import it from `rookery/sim`. */
export type TcpListenOptions = world.TcpListenOptions;
/** @deprecated Import it from `rookery/sim`. */
export type TlsOptions = world.TlsOptions;
/** @deprecated Import it from `rookery/sim`. */
export type UdpHandlers = world.UdpHandlers;
/** @deprecated Import it from `rookery/sim`. */
export type UdpNetwork = world.UdpNetwork;
/** @deprecated Import it from `rookery/sim`. */
export type UdpOptions = world.UdpOptions;
/** @deprecated Import it from `rookery/sim`. */
export type UdpSocket = world.UdpSocket;

/** @deprecated Narrow `NodeNotification` by its `type`. */
export type NodeStarted = NodeNotification & { readonly type: "node_started" };
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type NodeStopped = NodeNotification & { readonly type: "node_stopped" };
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type TopologyChanged = NodeNotification & {
  readonly type:
    | "topology_started"
    | "topology_stopped"
    | "topology_reconfigured";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type PeerChanged = NodeNotification & {
  readonly type: "peer_alive" | "peer_silent" | "peer_forgotten";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type HeartbeatSeen = NodeNotification & {
  readonly type: "heartbeat_sent" | "heartbeat_received";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type SocketBound = NodeNotification & { readonly type: "socket_bound" };
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type SocketRefused = NodeNotification & {
  readonly type: "socket_refused";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type AnnouncementRefused = NodeNotification & {
  readonly type: "announcement_refused";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type DatagramsRefused = NodeNotification & {
  readonly type: "datagrams_refused";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type ActorCrashed = NodeNotification & {
  readonly type: "actor_crashed";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type ActorRestarted = NodeNotification & {
  readonly type: "actor_restarted";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type SupervisorGaveUp = NodeNotification & {
  readonly type: "supervisor_gave_up";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type NodeUp = NodeNotification & { readonly type: "node_up" };
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type NodeDown = NodeNotification & { readonly type: "node_down" };
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type ConnectNodeOk = NodeNotification & {
  readonly type: "connect_node_ok";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type ConnectNodeError = NodeNotification & {
  readonly type: "connect_node_error";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type DistributionListening = NodeNotification & {
  readonly type: "distribution_listening";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type DistributionRefused = NodeNotification & {
  readonly type: "distribution_refused";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type EpmdReady = NodeNotification & {
  readonly type: "epmd_registered" | "epmd_serving";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type EpmdRefused = NodeNotification & { readonly type: "epmd_refused" };
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type ConnectionsRefused = NodeNotification & {
  readonly type: "connections_refused";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type HttpListening = NodeNotification & {
  readonly type: "http_listening";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type HttpRefused = NodeNotification & { readonly type: "http_refused" };
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type LoginsRefused = NodeNotification & {
  readonly type: "logins_refused";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type HttpFailed = NodeNotification & { readonly type: "http_failed" };
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type OverlayChanged = NodeNotification & {
  readonly type: "overlay_started" | "overlay_stopped" | "overlay_reconfigured";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type OverlayWarning = NodeNotification & {
  readonly type: "overlay_warning";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type OverlaySocketBound = NodeNotification & {
  readonly type: "overlay_socket_bound";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type OverlaySocketRefused = NodeNotification & {
  readonly type: "overlay_socket_refused";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type MemberNews = NodeNotification & {
  readonly type:
    | "member_in"
    | "member_quarantine"
    | "member_unreachable"
    | "member_drop"
    | "member_rejoin"
    | "member_out";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type DigestForwarded = NodeNotification & {
  readonly type: "digest_forwarded";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type DigestsRefused = NodeNotification & {
  readonly type: "digests_refused";
};
/** @deprecated Narrow `NodeNotification` by its `type`. */
export type NeighbourStorms = NodeNotification & {
  readonly type: "sender_limited";
};
/** @deprecated Narrow `ClientNotification` by its `type`. */
export type ClientConnected = ClientNotification & {
  readonly type: "connected";
};
/** @deprecated Narrow `ClientNotification` by its `type`. */
export type ClientLost = ClientNotification & { readonly type: "lost" };
/** @deprecated Narrow `ClientNotification` by its `type`. */
export type ClientSocketRefused = ClientNotification & {
  readonly type: "socket_refused";
};
/** @deprecated Narrow `ClientNotification` by its `type`. */
export type ClientDigestsRefused = ClientNotification & {
  readonly type: "digests_refused";
};

/** @deprecated Use `ClientNotification`. */
export type ClientNews = ClientNotification;
/** @deprecated Use `DistributionNotification`. */
export type DistributionNews = DistributionNotification;
/** @deprecated Use `HttpNotification`. */
export type HttpNews = HttpNotification;
/** @deprecated Use `NodeNotification`. */
export type NodeNews = NodeNotification;
/** @deprecated Use `OverlayNotification`. */
export type OverlayNews = OverlayNotification;
/** @deprecated Use `ActorView["lastCrash"]`. */
export type ActorCrash = NonNullable<ActorView["lastCrash"]>;
/** @deprecated Use `DistributionSettings["allow"]`. */
export type AllowSettings = NonNullable<DistributionSettings["allow"]>;
/** @deprecated Use `DistributionSettings["strategy"]`. */
export type ConnectStrategy = NonNullable<DistributionSettings["strategy"]>;
/** @deprecated Use `DistributionSettings["tls"]`. */
export type DistributionTls = NonNullable<DistributionSettings["tls"]>;
/** @deprecated Use `ReturnType<Overlays["subscriptions"]>[number]`. */
export type DigestSubscription = ReturnType<Overlays["subscriptions"]>[number];
/** @deprecated Use `ThriftField["type"]`. */
export type FieldType = ThriftField["type"];
/** @deprecated Use `ThriftField["value"]`. */
export type FieldValue = ThriftField["value"];
/** @deprecated Use `Events<NodeEvent>`. */
export type NodeEvents = Events<NodeEvent>;
/** @deprecated Use `Events<ClientNotification>`. */
export type OverlayClientEvents = Events<ClientNotification>;
/** @deprecated Use `Pick<NodeEvent, "atMs">`. */
export type EventTime = Pick<NodeEvent, "atMs">;
/** @deprecated Use `boolean | "ignored"`. */
export type ConnectAnswer = boolean | "ignored";
/** @deprecated Use `ResolvedOverlay`. */
export type ResolvedMulticast = Extract<ResolvedOverlay, { multicast: object }>;
/** @deprecated Use `ResolvedOverlay`. */
export type ResolvedUnicast = Exclude<ResolvedOverlay, { multicast: object }>;
/** @deprecated Use `ResolvedOverlay`. */
export type ResolvedCommon = Omit<ResolvedOverlay, "multicast">;
/** @deprecated Use `ActorError["code"]`. */
export type CallFailure =
  | "noproc"
  | "noconnection"
  | "timeout"
  | "exit"
  | "busy";
