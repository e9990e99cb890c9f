/**
 * Builds the components of docs/guides/browser.md, for a browser and for a server.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import "@xstate/vue";
import { compile } from "svelte/compiler";
import { compileScript, parse } from "vue/compiler-sfc";
import { root } from "../../architecture/source.ts";

const guide = Deno.readTextFileSync(new URL("docs/guides/browser.md", root));

const example = (file: string): string =>
  Deno.readTextFileSync(new URL(`docs/examples/frameworks/${file}`, root));

/** The first block of code that contains this text. */
function blockWith(text: string): string {
  const found = [...guide.matchAll(/^```.+\n([^]*?)^```/gm)].find(([, code]) =>
    code!.includes(text)
  );
  assert(found, `The guide has no code with ${text}`);
  return found[1]!;
}

/** The file that Vite takes. Deno's bundler would take the CommonJS one, which gets a second copy of Vue. */
const vueBindings =
  new URL("xstate-vue.esm.js", import.meta.resolve("@xstate/vue")).href;

interface Framework {
  readonly name: string;
  readonly source: string;
  /** How it reads the plain `actor`, if not directly. */
  readonly reads?: string;
  /**
   * A page that shows the connection and counts clicks. The first click adds the list, and each further one changes its key.
   * `NAME` stands for `name`.
   */
  readonly page: string;
  /** Returns the component as a TSX module. */
  compile(source: string, side: "client" | "server"): string;
  /** Defines `render(props)`, with the component `Hydrated`. */
  readonly server: string;
  /** Defines `show(target, props, Shown = List)`, and `wake(target, props, ready)`, which hydrates once `ready` resolves. */
  readonly client: string;
}

const pageImports = `import List from "./plain.tsx";
  import { client } from "./list.ts";`;

const svelte: Framework = {
  name: "Svelte",
  source: example("List.svelte"),
  page: `<svelte:options runes />
    <script>
      import { useSelector } from "@xstate/svelte";
      import { writable } from "svelte/store";
      ${pageImports}
      const status = useSelector(client.connection, (it) => it.status), clicks = writable(0);
    </script>
    <h1 onclick={() => $clicks++}>{$clicks} {$status}</h1>
    {#if $clicks > 0}
      {#await client.actor("list", "NAME 1").waitFor(() => true) then}{/await}
      <List id={"NAME " + $clicks} />
    {/if}`,
  compile: (source, generate) => compile(source, { generate }).js.code,
  server: `import * as server from "svelte/server";
    export const render = (props) => server.render(Hydrated, { props }).body;`,
  client: `import { hydrate, mount } from "svelte";
    const show = (target, props, Shown = List) => mount(Shown, { target, props });
    const wake = (target, props, ready) => ready.then(() => hydrate(Hydrated, { target, props, recover: false }));`,
};

export const frameworks: readonly Framework[] = [
  {
    name: "React",
    source: blockWith("@xstate/react"),
    page: `import { useSelector } from "@xstate/react";
    ${pageImports}
    function Waiting({ id }) {
      useMemo(() => client.actor("list", "NAME 1").waitFor(() => true), []);
      return <List id={id} />;
    }
    export default function Page() {
      const status = useSelector(client.connection, (it) => it.status), [clicks, setClicks] = React.useState(0);
      return <>
        <h1 onClick={() => setClicks(clicks + 1)}>{clicks} {status}</h1>
        {clicks > 0 && <Waiting id={"NAME " + clicks} />}
      </>;
    }`,
    compile: (source) => `import React, { useMemo } from "react";\n${source}`,
    server: `import React, { Suspense } from "react";
    import { renderToString } from "react-dom/server";
    export const render = (props) => renderToString(<Suspense><Hydrated {...props} /></Suspense>);`,
    client: `import React, { lazy, StrictMode, Suspense } from "react";
    import { createRoot, hydrateRoot } from "react-dom/client";
    const show = (target, props, Shown = List) => createRoot(target).render(<StrictMode><Shown {...props} /></StrictMode>);
    function wake(target, props, ready) {
      const Late = lazy(() => ready.then(() => ({ default: Hydrated })));
      hydrateRoot(target, <StrictMode><Suspense><Late {...props} /></Suspense></StrictMode>);
    }`,
  },
  {
    name: "Vue",
    source: example("List.vue").replace('["id"]', '["id", "snapshot"]'),
    page: `<script setup>
      import { useSelector } from "@xstate/vue";
      import { ref } from "vue";
      ${pageImports}
      const status = useSelector(client.connection, (it) => it.status), clicks = ref(0);
    </script>
    <template>
      <h1 @click="clicks++">{{ clicks }} {{ status }}</h1>
      <List v-if="clicks > 0" :id="'NAME ' + clicks" />
    </template>`,
    compile: (source, side) =>
      compileScript(
        parse(
          side === "client"
            ? source.replace("@xstate/vue", vueBindings)
            : source,
        ).descriptor,
        {
          id: "list",
          inlineTemplate: true,
        },
      ).content,
    server: `import { createSSRApp } from "vue";
    import { renderToString } from "vue/server-renderer";
    export const render = (props) => renderToString(createSSRApp(Hydrated, props));`,
    client:
      `import { createApp, createSSRApp, defineAsyncComponent } from "vue";
    Object.assign(globalThis, { __VUE_OPTIONS_API__: false, __VUE_PROD_DEVTOOLS__: false, __VUE_PROD_HYDRATION_MISMATCH_DETAILS__: true });
    const show = (target, props, Shown = List) => createApp(Shown, props).mount(target);
    const wake = (target, props, ready) => createSSRApp(defineAsyncComponent(() => ready.then(() => Hydrated)), props).mount(target);`,
  },
  svelte,
  {
    ...svelte,
    name: "Svelte with useSelector and $state",
    reads: "prerendered(actor, undefined)",
    // `useSelector` keeps its first store, so a new key needs a new component.
    page: svelte.page.replace(/<List .*/, "{#key $$clicks}$&{/key}"),
    compile: (source, side) =>
      svelte.compile(
        source.replace(
          /const view = \$derived\(\$(\w+)\);/,
          `import { useSelector } from "@xstate/svelte";
        const kept = $state({ $1 }), selected = useSelector(kept.$1, (all) => all), view = $derived($selected);`,
        ),
        side,
      ),
  },
];

interface Built {
  /** Sets the globals `show`, `wake`, `client`, `Page` and `Direct`, which is the list without `optimistic`. */
  readonly script: Uint8Array<ArrayBuffer>;
  render(props: object): string | Promise<string>;
}

export async function build(
  { name, source, page, reads = "actor", compile, server, client }: Framework,
  folder: string,
): Promise<Built> {
  const hydrated = source
    .replace(
      "import ",
      'import { prerendered } from "rookery/client";\nimport ',
    )
    .replace(/const view = .*/, () => blockWith(`// ${name.split(" ")[0]}`));
  const files = {
    "list.ts": `${blockWith("export const listOf")}export { client };`,
    "actor.ts": `import { prerendered } from "rookery/client";
      import { client } from "./list.ts";
      export const listOf = (id, actor = client.actor("list", id)) => ${reads};`,
    "direct.tsx": compile(source.replace("./list.ts", "./actor.ts"), "client"),
    "plain.tsx": compile(source, "client"),
    "page.tsx": compile(page.replaceAll("NAME", () => name), "client"),
    "hydrated.tsx": compile(hydrated, "client"),
    "rendered.tsx": compile(hydrated, "server"),
    "server.tsx": `import Hydrated from "./rendered.tsx";\n${server}`,
    "client.tsx": `import List from "./plain.tsx";
      import Hydrated from "./hydrated.tsx";
      import Page from "./page.tsx";
      import Direct from "./direct.tsx";
      import { client, listOf } from "./list.ts";
      ${client}
      const list = listOf("${name}");
      ${blockWith("beforeunload")}
      Object.assign(globalThis, { show, wake, client, Direct, Page });`,
  };
  for (const [file, text] of Object.entries(files)) {
    await Deno.writeTextFile(`${folder}/${file}`, text);
  }
  const config = fileURLToPath(new URL("deno.json", root));
  const { success, stdout: script } = await new Deno.Command(Deno.execPath(), {
    args: [
      "bundle",
      "--quiet",
      "--platform=browser",

      `--config=${config}`,
      `${folder}/client.tsx`,
    ],
    stderr: "inherit",
  }).output();
  assert(success);
  return { script, render: (await import(`${folder}/server.tsx`)).render };
}
