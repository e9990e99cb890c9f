/**
 * Shows messages on their way between nodes.
 *
 * @module
 */

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** How long a message travels on the map, in ms. */
const flightMs = 650;

/** More would only slow down the page. */
const flightsMax = 30;

const reduced = "(prefers-reduced-motion: reduce)";

export function fly(flights: SVGGElement, from: Point, to: Point): void {
  if (document.hidden || matchMedia(reduced).matches) return;
  if (flights.childElementCount >= flightsMax) return;
  const dot = document.createElementNS("http://www.w3.org/2000/svg", "circle");
  dot.setAttribute("r", "3.5");
  flights.append(dot);
  const flight = dot.animate(
    [from, to].map(({ x, y }) => ({ transform: `translate(${x}px, ${y}px)` })),
    { duration: flightMs, easing: "ease-in-out" },
  );
  flight.onfinish = () => dot.remove();
}
