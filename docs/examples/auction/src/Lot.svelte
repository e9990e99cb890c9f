<script lang="ts">
  import { optimistic, prerendered } from "rookery/client";
  import { dollars, minimumCents, objection, withBid } from "../shared/bids.ts";
  import { client } from "./client.ts";
  import { session } from "./session.svelte.ts";
  import TimeLeft from "./TimeLeft.svelte";

  const { key }: { key: string } = $props();

  // A bid shows at once, and disappears if the server refuses it.
  const lot = $derived(optimistic(client.actor("lot", key), (view, event) => {
    if (event.type !== "bid" || view.value !== "open") return {};
    const bid = { by: session.name ?? "", cents: event.cents };
    return objection(view, bid) ? {} : { bids: withBid(view, bid) };
  }));
  const winner = $derived($lot?.value === "sold" && $lot.bids[0]?.by);
  const payment = $derived(
    winner === session.name
      ? prerendered(client.actor("payment", key), undefined)
      : undefined,
  );
  let amount = $state<number | null>(null);
  let refusal = $state("");
  let placeholder = $state("Loading…");

  $effect(() => {
    const watching = lot.subscribe({
      error: () => placeholder = "This lot is unavailable.",
    });
    return () => watching.unsubscribe();
  });

  function bid(event: SubmitEvent): void {
    event.preventDefault();
    const cents = Math.round(amount! * 100);
    amount = null;
    refusal = "";
    lot.send({ type: "bid", cents }).catch((error) => refusal = error.message);
  }
</script>

<!-- A reload would lose the bids that are still waiting. -->
<svelte:window
  onbeforeunload={(event) => {
    if ($lot?.unconfirmed) event.preventDefault();
  }}
/>

<article>
  {#if !$lot}
    <p>{placeholder}</p>
  {:else if $lot.value === "missing"}
    <p>This lot doesn't exist.</p>
  {:else}
    <TimeLeft phase={$lot.value} endsAtMs={$lot.endsAtMs} />
    <h2>{$lot.title}</h2>
    <p>Offered by {$lot.seller}</p>
    <p class="price" aria-live="polite">
      {dollars($lot.bids[0]?.cents ?? $lot.startCents)}
      {#if $lot.unconfirmed}<span class="badge">sending…</span>{/if}
    </p>
    {#if payment}
      <p>You won. Payment is {$payment?.value === "paid" ? "complete" : "pending"}.</p>
    {:else if $lot.value !== "open"}
      <p>{winner ? `Sold to ${winner}.` : "Closed without a bid."}</p>
    {:else if !session.name}
      <p>Log in to bid.</p>
    {:else if session.name === $lot.seller}
      <p>This is your lot. To bid, log in under another name.</p>
    {:else}
      <form onsubmit={bid}>
        <label>
          Your bid ({dollars(minimumCents($lot))} or more)
          <input type="number" required min="0.01" max="10000000" step="0.01" bind:value={amount}>
        </label>
        <button>Bid</button>
      </form>
    {/if}
    {#if refusal}<p role="alert">{refusal}</p>{/if}
    <ol aria-label="Bids">
      {#each $lot.bids as { by, cents } (cents)}
        <li class="row"><span>{by}</span> <strong>{dollars(cents)}</strong></li>
      {/each}
    </ol>
  {/if}
</article>
