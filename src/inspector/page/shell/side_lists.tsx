/**
 * The lists of the left column. Each scrolls by itself, and has the height of whole rows.
 *
 * @module
 */
import { Fragment, type JSX } from "preact";
import { useRef } from "preact/hooks";
import { durableTypes, keyedTypes } from "../durable/type_state.ts";
import { Types, useDurableTypes } from "../durable/types.tsx";
import { rowPx } from "../list/row_height.ts";
import { type Claim, sharesOf } from "../list/shares.ts";
import { link, moment } from "../model.ts";
import { useSize } from "../timeline/use_size.ts";
import {
  RemoteActors,
  remoteRows,
  useOverviews,
} from "../tree/remote_actors.tsx";
import { Tree } from "../tree/tree.tsx";
import {
  infrastructure,
  infrastructureLines,
  isInfrastructureOpen,
  ownLines,
} from "../tree/tree_state.ts";

/** As in the style sheet. */
const headingPx = 32;

interface List extends Claim {
  readonly key: string;
  readonly heading?: string;
  readonly content: JSX.Element;
}

export function SideLists(): JSX.Element {
  useOverviews();
  useDurableTypes();
  const column = useRef<HTMLDivElement>(null);
  const { height } = useSize(column, { width: 0, height: 600 });
  const lists = listsNow();
  const headings = lists.filter(({ heading }) => heading).length;
  const total = Math.floor((height - headings * headingPx) / rowPx.value);
  const shares = sharesOf(total, lists);
  return (
    <div
      class="side-lists"
      ref={column}
      style={{ "--row": `${rowPx.value}px` }}
    >
      {lists.map(({ key, heading, content }, at) => (
        <Fragment key={key}>
          {heading && <h2>{heading}</h2>}
          <div style={{ height: `${shares[at]! * rowPx.value}px` }}>
            {content}
          </div>
        </Fragment>
      ))}
    </div>
  );
}

function listsNow(): readonly List[] {
  const own = ownLines.value.length, remote = remoteRows.value;
  const durable = durableTypes.value ?? [], keyed = keyedTypes.value;
  const isEmpty = own + remote + keyed.length + durable.length === 0;
  const isOpen = infrastructure.value && isInfrastructureOpen.value;
  return [{
    key: "own",
    heading: "Your actors",
    rows: isEmpty ? 1 : own,
    weight: 2,
    content: own > 0 ? <Tree label="Your actors" lines={ownLines} /> : <None />,
  }, {
    key: "remote",
    ...own === 0 && { heading: "Your actors" },
    rows: remote,
    weight: 1,
    content: <RemoteActors />,
  }, {
    key: "keyed",
    heading: "By key",
    rows: keyed.length,
    weight: 1,
    content: <Types label="By key" types={keyed} />,
  }, {
    key: "durable",
    heading: "Durable",
    rows: durable.length,
    weight: 1,
    content: <Types label="Durable" types={durable} />,
  }, {
    key: "infrastructure",
    heading: "Infrastructure",
    rows: isOpen ? infrastructureLines.value.length : 0,
    weight: 3,
    content: <Tree label="Infrastructure" lines={infrastructureLines} />,
  }].filter(({ rows }) => rows > 0);
}

function None(): JSX.Element {
  return (
    <p class="side-none">
      {moment.value.actors.size > 0 || link.value === "live"
        ? (
          <>
            None yet; see <code>node.spawn</code>
          </>
        )
        : "Loading…"}
    </p>
  );
}
