/**
 * The busiest and the largest keys of a type. They are measured only while the viewer looks at them.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import type { MeasuredKey, TopKeys } from "../../watch/keyed.ts";
import { keyText } from "../durable/ids.ts";
import { useUpdates } from "../durable/updates.ts";
import { node, selectDurable } from "../model.ts";
import { askForDurable } from "../requests.ts";
import { QuietButton } from "../shell/buttons.tsx";

const figure = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });

export function Top({ type }: { readonly type: string }): JSX.Element {
  const isOpen = useSignal(false);
  return (
    <details
      class="key-top"
      onToggle={({ currentTarget }) => isOpen.value = currentTarget.open}
    >
      <summary>Busiest and largest keys</summary>
      {isOpen.value && <Lists key={type} type={type} />}
    </details>
  );
}

function Lists({ type }: { readonly type: string }): JSX.Element {
  const top = useSignal<TopKeys | string>("Measuring…");
  useUpdates(async () => {
    const found = await askForDurable<TopKeys | null>(node.peek(), {
      what: "top",
      type,
    });
    top.value = "answer" in found
      ? found.answer ?? `No connected node hosts ${type}.`
      : found.reason;
  });
  if (typeof top.value === "string") {
    return <p class="hint" role="status">{top.value}</p>;
  }
  const { busiest, largest, problems } = top.value;
  return (
    <div class="key-hosts">
      <List title="Busiest" keys={busiest} />
      <List title="Largest" keys={largest} />
      {problems.map((text) => <p key={text} class="durable-reason">{text}</p>)}
    </div>
  );
}

function List(
  { title, keys }: {
    readonly title: string;
    readonly keys: readonly MeasuredKey[];
  },
): JSX.Element {
  return (
    <section class="key-host" aria-label={title}>
      <h3>{title}</h3>
      {keys.length === 0 && <p class="hint">None</p>}
      {keys.map(({ id, rate, size, node }) => (
        <QuietButton
          key={id}
          title={node ? `${id} on ${node}` : id}
          onClick={() => selectDurable(id)}
        >
          <span class="tree-name mono">{keyText(id)}</span>
          <span class="tree-state">
            {figure.format(rate)}/s · {figure.format(size / 1_000)} kB
          </span>
        </QuietButton>
      ))}
    </section>
  );
}
