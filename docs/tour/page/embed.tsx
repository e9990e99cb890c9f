/**
 * Shows one step of the story inside another page of the documentation.
 *
 * @module
 */
import { render } from "preact";
import { ClusterClient } from "./cluster_client.ts";
import { firstRun } from "./first_run.ts";
import { firstView } from "./first_view.ts";
import { story } from "./story.ts";
import { Tour } from "./tour.tsx";

const folder = new URL("./", import.meta.url);

/**
 * Starts a cluster in an element once that is visible. The element's attribute `data-tour` names the step.
 *
 * @returns A function that ends the cluster.
 */
export function embed(place: HTMLElement): () => void {
  const step = story.findIndex(({ id }) => id === place.dataset.tour);
  // The styles of the page around it must not apply.
  const inside = place.shadowRoot ?? place.attachShadow({ mode: "open" });
  const style = styleSheet();
  const content = document.createElement("div");
  inside.replaceChildren(style, content);
  let client: ClusterClient | undefined;
  const observer = new IntersectionObserver(([entry]) => {
    if (!entry!.isIntersecting) return;
    observer.disconnect();
    client = new ClusterClient(new URL("worker.js", folder), firstRun);
    render(
      <Tour
        {...firstView}
        client={client}
        only={step}
        speed={1}
        onSpeed={(speed) => client!.setSpeed(speed)}
      />,
      content,
    );
  });
  observer.observe(place);
  return () => {
    observer.disconnect();
    client?.end();
    render(null, content);
  };
}

function styleSheet(): HTMLLinkElement {
  const link = document.createElement("link");
  link.rel = "stylesheet";
  link.href = new URL("embed.css", folder).href;
  return link;
}

// Colours and fonts are those of the document.
document.head.append(styleSheet());
