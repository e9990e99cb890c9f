/**
 * What the page shows before the worker has started. `build.tsx` computes it.
 *
 * @module
 */
import type { ClusterView } from "../view.ts";
import type { Picture } from "./picture.ts";

export interface FirstView {
  readonly view: ClusterView;
  /** The statecharts of the actors. */
  readonly pictures: Readonly<Record<"order" | "grinder", Picture>>;
}

/** The bundler replaces this name with the data. */
declare const builtView: FirstView;

export const firstView: FirstView = builtView;
