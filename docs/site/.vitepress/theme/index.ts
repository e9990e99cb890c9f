/**
 * VitePress's own theme, with the diagrams drawn, and live clusters.
 *
 * @module
 */
import DefaultTheme from "vitepress/theme-without-fonts";
import { type Theme, useData, useRoute } from "vitepress";
import { nextTick, onMounted, watch } from "vue";
import { drawDiagrams } from "./diagrams.ts";
import { startTours } from "./tours.ts";
import "./style.css";

export default {
  extends: DefaultTheme,
  setup() {
    const route = useRoute();
    const { isDark } = useData();
    const draw = () => {
      document.documentElement.dataset.theme = isDark.value ? "dark" : "light";
      return nextTick(() => drawDiagrams(isDark.value));
    };
    onMounted(draw);
    watch([() => route.path, isDark], draw);
    onMounted(openSearchIfAsked);
    const start = () => nextTick(startTours);
    onMounted(start);
    watch(() => route.path, start);
  },
} satisfies Theme;

/** The front page has no index of its own, so its search is a link to `#search`. */
function openSearchIfAsked(): void {
  if (location.hash !== "#search") return;
  history.replaceState(history.state, "", location.pathname);
  document.querySelector<HTMLElement>("#local-search button")!.click();
}
