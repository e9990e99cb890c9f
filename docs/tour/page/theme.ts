/**
 * Light or dark colours, as on the other pages of the site. Runs before the page is drawn.
 *
 * @module
 */

/** Where VitePress keeps the choice: `dark`, `light` or `auto`. */
const key = "vitepress-theme-appearance";

const { documentElement } = document;
const dark = matchMedia("(prefers-color-scheme: dark)");

function apply(): void {
  const chosen = localStorage.getItem(key) ?? "auto";
  const isDark = chosen === "auto" ? dark.matches : chosen === "dark";
  documentElement.dataset.theme = isDark ? "dark" : "light";
}

apply();
dark.addEventListener("change", apply);
addEventListener("DOMContentLoaded", () => {
  document.getElementById("theme")?.addEventListener("click", () => {
    const isDark = documentElement.dataset.theme === "dark";
    localStorage.setItem(key, isDark ? "light" : "dark");
    apply();
  });
});
