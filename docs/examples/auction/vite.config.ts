import { svelte } from "@sveltejs/vite-plugin-svelte";
import { defineConfig } from "vitest/config";

export default defineConfig({
  plugins: [svelte({ configFile: false })],
  // Vite would otherwise compile a second Rookery, if it is linked from vendor/.
  ssr: { external: ["rookery"] },
  test: {
    dir: "test",
    testTimeout: 60_000,
    server: { deps: { external: [/\/vendor\/rookery\//] } },
  },
});
