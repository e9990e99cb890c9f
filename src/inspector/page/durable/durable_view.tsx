/**
 * The selected actor by key, or the list of a type.
 *
 * @module
 */
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import { KeyView } from "../keyed/key_view.tsx";
import { KeysView } from "../keyed/keys_view.tsx";
import { durableId, node, stored } from "../model.ts";
import { goLive } from "../timeline/playhead.ts";
import { ActorView } from "./actor_view.tsx";
import { keyedTypeOf } from "./type_state.ts";
import { TypeView } from "./type_view.tsx";

export function DurableView(): JSX.Element {
  const id = durableId.value ?? "";
  const place = `${node.value ?? ""} ${id}`;
  // Lists have no past, and the history of an actor can be older than what the page has recorded of others.
  useEffect(() => {
    goLive();
    return () => {
      goLive();
      stored.value = undefined;
    };
  }, [place]);
  const keyed = keyedTypeOf(id);
  if (keyed) {
    return id.includes("/")
      ? <KeyView key={place} id={id} type={keyed} />
      : <KeysView key={place} type={keyed} />;
  }
  return id.includes("/")
    ? <ActorView key={place} id={id} />
    : <TypeView key={place} name={id} />;
}
