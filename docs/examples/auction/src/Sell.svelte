<script lang="ts">
  import { client } from "./client.ts";
  import Form from "./Form.svelte";
  import { session } from "./session.svelte.ts";

  let title = $state("");
  let price = $state(10);
  let seconds = $state(60);

  async function sell(): Promise<void> {
    const key = crypto.getRandomValues(new BigUint64Array(1))[0]!.toString(36);
    const startCents = Math.round(price * 100);
    await client.actor("lot", key)
      .send({ type: "offer", title, startCents, seconds });
    title = "";
    location.hash = key;
  }
</script>

<section>
  <h2>Sell something</h2>
  {#if session.name}
    <Form button="Sell" submit={sell}>
      <label class="wide">
        Title
        <input required maxlength="80" pattern=".*\S.*" bind:value={title}>
      </label>
      <label>
        Start at ($)
        <input type="number" required min="0.01" max="10000000" step="0.01" bind:value={price}>
      </label>
      <label>
        Seconds
        <input type="number" required min="1" max="604800" bind:value={seconds}>
      </label>
    </Form>
  {:else}
    <p>Log in to sell. Any name will do.</p>
  {/if}
</section>
