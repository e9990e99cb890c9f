/**
 * `rookery demo`: starts a small cluster and prints how to explore it.
 *
 * @module
 */
import { readingType } from "../../demo/cast.ts";
import { type Demo, guestName, startDemo } from "../../demo/demo.ts";
import { guestMs } from "../../demo/guest.ts";
import { overlayName } from "../../demo/overlay.ts";
import { lostParcel } from "../../demo/post.ts";
import type { HttpListening } from "../../api/http.ts";
import type { NodeEvent } from "../../api/events.ts";
import { denoPackage } from "../../ports/old_runtime.ts";
import { outputOf } from "../../ports/output.ts";
import { realWorld } from "../../ports/real_world.ts";
import { httpPorts } from "../../protocol/settings/http.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import { httpOf, type HttpOption } from "../options/http.ts";
import { invocation } from "../invocation.ts";
import { interruption, unlessAborted } from "../interruption.ts";
import { inspectorUrl, lineOf, tidyLine } from "../event_text.ts";
import { shellVariable, shellWord } from "../shell_word.ts";

/** Printed as they happen: enough to see supervision at work, but so few that the hints stay in view. */
const printedEvents: ReadonlySet<NodeEvent["type"]> = new Set<
  NodeEvent["type"]
>([
  "actor_crashed",
  "actor_restarted",
  "actor_suspended",
  "http_refused",
  "node_down",
  "node_up",
  "supervisor_gave_up",
]);

/** Runs until the user interrupts it or a node fails; returns the exit code. */
export async function demo(): Promise<number> {
  await using out = outputOf("stdout");
  await using err = outputOf("stderr");
  using interrupted = interruption();
  const { signal } = interrupted;
  const cookie = crypto.getRandomValues(new Uint8Array(12)).toHex();
  // The demo is no service, and its hints need a login wherever they are printed.
  const http = await httpOf({}, { isTerminal: true });
  let listening: HttpListening | undefined;
  let isStarted = false;
  /** Only the first answer is printed, and the first after each restart in the overlay. */
  let printsAnswer = true;
  const onAnswer = (ring: number): void => {
    if (!isStarted || !printsAnswer) return;
    printsAnswer = false;
    out.line(lineOf(
      { atMs: Date.now() },
      `ring ${ring}: doorbell → bridge → multicast → porter on west, and back`,
    ));
  };
  const onEvent = (event: NodeEvent, node: string) => {
    if (event.type === "http_listening") listening = event;
    if (!isStarted || signal.aborted || !printedEvents.has(event.type)) return;
    // The fourth node comes and goes all the time, and would push the hints out of view.
    const isLink = event.type === "node_up" || event.type === "node_down";
    if (isLink && [node, event.node].includes(guestName)) return;
    printsAnswer ||= event.type === "actor_restarted" &&
      event.actor.startsWith("overlays");
    out.line(`${tidyLine(event)}  on ${node}`);
  };
  try {
    await using running = await startDemo({
      world: realWorld(),
      http: http.settings ?? {},
      cookie,
      onEvent,
      onAnswer,
      signal,
      hasGuest: true,
    });
    for (const line of hints({ running, listening, cookie, http })) {
      out.line(line);
    }
    isStarted = true;
    await unlessAborted(running.closed, signal);
    return 0;
  } catch (error) {
    if (signal.aborted) return 0;
    err.line(`error: ${reasonOf(error)}`);
    return 1;
  }
}

interface Hints {
  readonly running: Demo;
  readonly listening: HttpListening | undefined;
  readonly cookie: string;
  readonly http: HttpOption;
}

function* hints(
  { running, listening, cookie, http }: Hints,
): Generator<string, void, void> {
  const { nodes: [north, south, west], epmdPort, withoutGossip } = running;
  if (withoutGossip === undefined) {
    yield "These nodes find each other with Gossip on the loopback interface:";
  } else {
    yield `Multicast doesn't work on the loopback interface: ${withoutGossip}.`;
    yield "So these nodes connect directly, without Gossip:";
  }
  yield "";
  yield `  ${north.name}  counter, lights, oven (crashes now and then), station`;
  yield `  ${
    " ".repeat(north.name.length)
  }  durable orders (order 17 is stuck)`;
  yield `  ${south.name}  ping (plays ball with pong), station, depot`;
  yield `  ${west.name}   pong, station, courier (why is parcel ${lostParcel} lost?)`;
  yield `  ${guestName}   starts or stops every ${
    guestMs / 1_000
  } s, and rooms move between all nodes`;
  yield "";
  const { multicast, port } = north.overlays.settings(overlayName);
  if (multicast) {
    yield `The client doorbell rings through north's bridge and the multicast group`;
    yield `${multicast.ip}:${port}, and porter on west answers. To watch them recover, click`;
    yield "Supervision tree in the browser, and crash the socket under multicast.";
    yield "";
  }
  if (listening) {
    yield "From another terminal:";
    yield* commands(listening, http);
    yield "";
  }
  yield "From Elixir:";
  const epmd = epmdPort === 4_369
    ? ""
    : shellVariable("ERL_EPMD_PORT", epmdPort);
  yield `  ${epmd}iex --name me@127.0.0.1 --cookie ${cookie}`;
  yield `  Node.connect(:"${north.name}")`;
  yield `  GenServer.call({:counter, :"${north.name}"}, %{"add" => 1})`;
  yield "";
  // Last, so that it is visible in a small terminal.
  if (listening) {
    yield "In a browser, to watch the actors:";
    yield `  ${inspectorUrl(listening, http.inspectorToken)}`;
  } else {
    const { first, last } = httpPorts;
    yield `All ports from ${first} to ${last} are in use. To open the inspector, free one and restart the demo.`;
  }
  yield "";
  yield "Press Ctrl+C to stop.";
}

function* commands(
  { port, tokenFile }: HttpListening,
  { settings }: HttpOption,
): Generator<string, void, void> {
  const url = port === 8_080 ? "" : ` --url http://127.0.0.1:${port}`;
  const { username, password } = settings!.superuser!;
  // With -A, commands find the token that the node has stored.
  const isStored = tokenFile !== undefined;
  const reader = isStored ? url : ` --token ${settings!.read_token}${url}`;
  const root = isStored ? url : ` --user ${username}:${password}${url}`;
  const permissions = isStored ? "-A" : "--allow-net";
  const deno = `npx -y ${denoPackage}`;
  const program = `  ${invocation(permissions, deno)}`;
  yield `${program} actors --watch${reader}`;
  yield `${program} chart actors/lights${reader}`;
  yield `${program} members ${overlayName}${reader}`;
  yield `${program} subscribe ${overlayName} ${readingType}${root}`;
  yield `${program} call counter ${shellWord('{"add": 1}')}${root}`;
  yield `${program} recent ${lostParcel}${reader}`;
}
