import { mount } from "svelte";
import App from "./App.svelte";
import { loadSession } from "./session.svelte.ts";

await loadSession();
mount(App, { target: document.body });
