<!-- A form that submits once at a time, and shows why it failed. -->
<script lang="ts">
  import type { Snippet } from "svelte";

  interface Props {
    button: string;
    submit: () => Promise<void>;
    children: Snippet;
  }

  const { button, submit, children }: Props = $props();
  let isBusy = $state(false);
  let failure = $state("");

  async function onsubmit(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    if (isBusy) return;
    isBusy = true;
    failure = "";
    await submit().catch((error: Error) => failure = error.message);
    isBusy = false;
  }
</script>

<form {onsubmit}>
  {@render children()}
  <button aria-disabled={isBusy}>{button}</button>
  {#if failure}<p role="alert">{failure}</p>{/if}
</form>
