/**
 * Links to the durable actor that another one belongs to, to those that it waits for, and down to the one that holds it up.
 *
 * @module
 */
import type { JSX } from "preact";
import type { DurableDetail } from "../../watch/durable.ts";
import { selectDurable } from "../model.ts";
import { Link } from "../shell/buttons.tsx";
import { idText } from "./ids.ts";

export function Relatives(
  { waiting, childNames }: Pick<DurableDetail, "waiting" | "childNames">,
): JSX.Element {
  return (
    <>
      <Links
        label="Held up by"
        ids={waiting?.stuck?.path ?? []}
        names={childNames}
        isPath
      />
      <Links label="Parent" ids={waiting?.parent ? [waiting.parent] : []} />
      <Links
        label="Children"
        ids={waiting?.children ?? []}
        names={childNames}
      />
    </>
  );
}

function Links(
  { label, ids, names, isPath }: {
    readonly label: string;
    readonly ids: readonly string[];
    readonly names?: DurableDetail["childNames"];
    /** Each is a child of the one before. */
    readonly isPath?: boolean;
  },
): JSX.Element | null {
  if (ids.length === 0) return null;
  return (
    <nav
      class={isPath ? "durable-relatives path" : "durable-relatives"}
      aria-label={label}
    >
      {label}
      {ids.map((id) => (
        <Link
          key={id}
          title={id}
          onClick={() => selectDurable(id)}
        >
          {names?.[id] === undefined ? idText(id) : (
            <>
              {names[id]} <span class="hint">{idText(id)}</span>
            </>
          )}
        </Link>
      ))}
    </nav>
  );
}
