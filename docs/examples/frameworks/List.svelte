<script>
  import { listOf } from "./list.ts";

  const props = $props();
  const list = $derived(listOf(props.id));
  const view = $derived($list);
  const add = () => list.send({ type: "add", text: "Milk" }).catch(alert);
</script>

<ul>{#each view?.items ?? [] as item}<li>{item}</li>{/each}</ul>
<button onclick={add}>Add</button>
<p>{view?.unconfirmed ? "Saving" : "Saved"}</p>
