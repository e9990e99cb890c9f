<script lang="ts">
  import { useSelector } from "@xstate/svelte";
  import { prerendered } from "rookery/client";
  import { dollars } from "../shared/bids.ts";
  import { client } from "./client.ts";
  import Form from "./Form.svelte";
  import Lot from "./Lot.svelte";
  import Sell from "./Sell.svelte";
  import { changeSession, session } from "./session.svelte.ts";
  import TimeLeft from "./TimeLeft.svelte";

  const open = prerendered(client.actor("catalog", "open"), undefined);
  const closed = prerendered(client.actor("catalog", "closed"), undefined);
  const lists = $derived([$open, $closed]);
  // A lot that closes can be in both lists for a moment.
  const rows = $derived(
    new Map(
      lists.flatMap((list) => list?.rows ?? []).map((row) => [row.key, row]),
    ),
  );
  const status = useSelector(client.connection, ({ status }) => status);
  let key = $state(location.hash.slice(1));
  let name = $state("");

  function onhashchange(): void {
    key = location.hash.slice(1);
    scrollTo(0, 0);
  }
</script>

<svelte:window {onhashchange} />

<header>
  <h1>Auction</h1>
  <p role="status">{$status === "reconnecting" ? "Reconnecting…" : ""}</p>
  {#if session.name}
    <Form button="Log out" submit={() => changeSession()}>
      <strong>{session.name}</strong>
    </Form>
  {:else}
    <Form button="Log in" submit={() => changeSession(name)}>
      <input
        aria-label="Your name"
        placeholder="Your name"
        required
        maxlength="40"
        bind:value={name}
      >
    </Form>
  {/if}
</header>

<main>
  {#if key}
    {#key key}<Lot {key} />{/key}
  {/if}
  <div>
    <nav aria-labelledby="lots">
      <h2 id="lots">Lots{$open?.count ? ` (${$open.count} open)` : ""}</h2>
      {#if lists.some((list) => list?.value === "stale")}
        <p>This list may be out of date.</p>
      {/if}
      {#each rows.values() as row (row.key)}
        <a class="row" href="#{row.key}" aria-current={row.key === key}>
          <span>{row.title}</span>
          <strong>{dollars(row.cents)}</strong>
          <TimeLeft phase={row.state} endsAtMs={row.endsAtMs} />
        </a>
      {:else}
        <p>{$open?.value === "live" ? "Nothing is for sale yet." : "Loading…"}</p>
      {/each}
    </nav>
    <Sell />
  </div>
</main>
