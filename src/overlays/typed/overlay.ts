/**
 * Typed events over an overlay, for programs and for machines.
 *
 * @module
 */
import {
  type ActionArgs,
  type AnyEventObject,
  type EventObject,
  fromCallback,
  type MachineContext,
} from "xstate";
import type { StatementType, Written } from "../../api/actor_types.ts";
import type { StandardSchema } from "../../api/actors.ts";
import type { Feed, Heard, Overlay } from "../../api/overlay.ts";
import type { OverlayEvent } from "../../api/overlays.ts";
import { listen } from "./listener.ts";
import type { AnyRef } from "../../otp/mod.ts";
import { Relistening } from "./relistening.ts";
import { validated } from "../../api/validated.ts";
import { feeds, homeOf } from "../../api/home.ts";
import { jsonEventOf, jsonFields } from "../../api/json_events.ts";

const missed = "rookery.missed";

/**
 * Declares the events of the overlay with this name. It starts nothing and needs no node. Listeners get only events that
 * match `accepts`.
 */
export function defineOverlay<Event extends EventObject = AnyEventObject>(
  name: string,
  { accepts }: { readonly accepts?: StandardSchema<Event> } = {},
): Overlay<Event> {
  const read = (raw: OverlayEvent): EventObject => {
    const event = jsonEventOf(raw);
    if (event) {
      return accepts && !raw.member ? validated(event, accepts) : event;
    }
    throw new TypeError(
      `Invalid event "${raw.type}" in overlay ${name}: it has Thrift fields instead of JSON. Read those with subscribe`,
    );
  };
  return {
    name,
    via(member) {
      const home = homeOf(member, `overlay ${name}`);
      return {
        publish(event) {
          const fields = jsonFields(event);
          return home.overlays.publish(name, event.type, fields);
        },
        flush: () => home.overlays.flush(name),
        on: (types, listener, options) =>
          listen(home, name, listOf(types), {
            ...options,
            onEvent: (raw) => listener(read(raw) as never),
          }),
      };
    },
  };
}

function listOf(types: string | readonly string[]): readonly string[] {
  const list = [types].flat();
  const wildcard = list.find((type) => String(type).endsWith("*"));
  if (wildcard === undefined) return list;
  throw new TypeError(
    `Cannot subscribe to ${wildcard}: overlays have no wildcards. List the types`,
  );
}

/**
 * Logic to invoke. While it runs, its machine receives the overlay's events of these types. With `"rookery.missed"` among
 * them, it receives that event where others may be missing, as after its key has moved or was loaded from the store.
 */
export function fromOverlay<Event extends EventObject>(
  overlay: Overlay<Event>,
  types: readonly (Heard<Event>["type"] | "rookery.missed")[],
): Feed {
  const published = listOf(types).filter((type) => type !== missed);
  const relistening = new Relistening(overlay.name, published);
  return feed((self, send) => {
    const onMissed = (): void => {
      if (types.includes(missed)) send({ type: missed });
    };
    const { unsubscribe } = overlay.via(self).on(published as never, send, {
      onMissed,
      onComplete(): never {
        throw new Error(
          `Overlay ${overlay.name} was removed while a machine listened to it. Restart that actor to listen again`,
        );
      },
    });
    if (relistening.started(self) === "resumed") onMissed();
    return () => {
      unsubscribe();
      relistening.stopped(self);
    };
  });
}

/** Logic to invoke. Its machine receives `{ type: "rookery.nodes", nodes }` with the other nodes, now and after each change. */
export function fromNodes(): Feed {
  return feed((self, send) => {
    const home = homeOf(self, "the cluster");
    const sendNodes = (): void => {
      const visible = home.nodes().filter(({ hidden }) => !hidden);
      const nodes = visible.map(({ node }) => node).sort();
      send({ type: "rookery.nodes", nodes });
    };
    sendNodes();
    return home.events.listen(({ type, hidden }) => {
      if ((type === "node_up" || type === "node_down") && !hidden) sendNodes();
    });
  });
}

/** `start` returns a function that stops the feed. */
function feed(
  start: (
    self: AnyRef,
    send: (event: AnyEventObject) => void,
  ) => () => void,
): Feed {
  const logic = fromCallback(({ self, sendBack }) => start(self, sendBack));
  feeds.set(logic, true);
  return logic;
}

/**
 * An action that publishes an event; in a durable actor, at most once and after the commit. An event that isn't plain JSON
 * fails the step. If the overlay refuses it, the actor goes on, and the node reports `listener_failed`.
 */
export function publishTo<
  Published extends EventObject,
  Type extends StatementType<Published>,
  Context extends MachineContext,
  Expression extends EventObject,
  Params,
  Event extends EventObject,
>(
  { name }: Overlay<Published>,
  event:
    | Written<Published, Type>
    | ((
      args: ActionArgs<Context, Expression, Event>,
      params: Params,
    ) => Written<Published, Type>),
): (args: ActionArgs<Context, Expression, Event>, params: Params) => void {
  // See `reply` for these members.
  return Object.assign(function publishTo() {}, {
    type: "publishTo",
    resolve(_scope: unknown, snapshot: unknown, args: never, params: Params) {
      const given = typeof event === "function" ? event(args, params) : event;
      jsonFields(given); // throws while the step can still fail
      return [snapshot, { overlay: name, event: given }, undefined];
    },
    execute({ self }: { self: object }, { event }: { event: EventObject }) {
      const { overlays, failed } = homeOf(self, `overlay ${name}`);
      try {
        overlays.publish(name, event.type, jsonFields(event));
      } catch (error) {
        failed(error);
      }
    },
  });
}
