/**
 * A list of any length, of which only the rows in view are in the document.
 *
 * @module
 */
import type { CSSProperties, HTMLAttributes, JSX, RefObject } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { rowPx } from "./row_height.ts";
import { scrollTo, windowOf } from "./window.ts";

interface LongListProps<Item> {
  readonly items: readonly Item[];
  /** Renders a row. Its outermost element needs `style`. */
  readonly row: (
    item: Item,
    index: number,
    style: CSSProperties,
  ) => JSX.Element;
  /** Height of a row. By default, it fits one line. */
  readonly heightPx?: number | undefined;
  /** A row that stays in the document, because it has the focus. */
  readonly kept?: number;
  /** A row that stays in view while rows come and go and the list is resized, until the viewer scrolls or clicks. */
  readonly followed?:
    | { readonly key: string; readonly index: number }
    | undefined;
  /** Attributes of the element that scrolls. */
  readonly outer: HTMLAttributes<HTMLDivElement>;
  /** Receives a function that scrolls to a row. */
  readonly reveal?: RefObject<(index: number) => void>;
}

export function LongList<Item>(props: LongListProps<Item>): JSX.Element {
  const { items, row, kept, followed, outer, reveal } = props;
  const element = useRef<HTMLDivElement>(null);
  const [view, setView] = useState({ scrollPx: 0, heightPx: 600 });
  const height = props.heightPx ?? rowPx.value;
  const measure = () => {
    // A scroll event can arrive after the list was removed.
    if (!element.current) return;
    const { scrollTop, clientHeight } = element.current;
    setView((known) =>
      known.scrollPx === scrollTop && known.heightPx === clientHeight
        ? known
        : { scrollPx: scrollTop, heightPx: clientHeight }
    );
  };
  useLayoutEffect(() => {
    const observer = new ResizeObserver(measure);
    observer.observe(element.current!);
    return () => observer.disconnect();
  }, []);
  const show = (index: number) => {
    if (!element.current) return;
    const { scrollTop, clientHeight } = element.current;
    element.current.scrollTop = scrollTo(
      index,
      height,
      clientHeight,
      scrollTop,
    );
  };
  if (reveal) reveal.current = show;
  /** Key of the row that the viewer has moved away from. */
  const left = useRef<string | undefined>(undefined);
  const leave = () => left.current = followed?.key;
  useLayoutEffect(() => {
    // A phone hides the list while it shows another part of the page.
    if (left.current !== followed?.key || view.heightPx === 0) {
      left.current = undefined;
    }
    if (followed && left.current === undefined) show(followed.index);
  }, [followed?.key, followed?.index, view.heightPx, height]);
  const { first, end } = windowOf(
    items.length,
    height,
    view.heightPx,
    view.scrollPx,
  );
  const drawn = Array.from({ length: end - first }, (_, at) => first + at);
  const isApart = kept !== undefined && kept < items.length &&
    (kept < first || kept >= end);
  if (isApart) drawn.push(kept);
  return (
    <div
      {...outer}
      ref={element}
      class={`long-list ${outer.class ?? ""}`}
      onScroll={measure}
      onWheel={leave}
      onPointerDown={leave}
      onKeyDownCapture={leave}
    >
      <div
        role="presentation"
        class="long-list-rows"
        style={{ height: `${items.length * height}px` }}
      >
        {drawn.map((index) =>
          row(items[index]!, index, {
            top: `${index * height}px`,
            height: `${height}px`,
          })
        )}
      </div>
    </div>
  );
}
