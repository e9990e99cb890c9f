<!-- Counts down by the browser's clock. Only the server closes a lot. -->
<script module lang="ts">
  import { readable } from "svelte/store";

  const nowMs = readable(0, (set) => {
    set(Date.now());
    const timer = setInterval(() => set(Date.now()), 250);
    return () => clearInterval(timer);
  });
</script>

<script lang="ts">
  const { phase, endsAtMs }: { phase: string; endsAtMs: number } = $props();

  function format(seconds: number): string {
    if (seconds < 0) return "closing";
    if (seconds < 120) return `${Math.floor(seconds)} s left`;
    if (seconds < 7200) return `${Math.floor(seconds / 60)} min left`;
    return `${Math.floor(seconds / 3600)} h left`;
  }
</script>

<span class="badge {phase}">
  {phase === "open" ? format((endsAtMs - $nowMs) / 1000) : phase}
</span>
