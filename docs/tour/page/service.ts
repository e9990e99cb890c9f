/**
 * A service worker that serves the machines that visitors write, so that they run under a strict content security policy.
 *
 * @module
 */

/** What this file needs of a service worker. The types of pages don't have it. */
interface ServiceWorker {
  skipWaiting(): Promise<void>;
  addEventListener(
    type: "install" | "fetch",
    listener: (event: {
      readonly request: Request;
      waitUntil(done: Promise<void>): void;
      respondWith(response: Promise<Response>): void;
    }) => void,
  ): void;
}

const worker = globalThis as unknown as ServiceWorker;

worker.addEventListener(
  "install",
  (event) => event.waitUntil(worker.skipWaiting()),
);
worker.addEventListener("fetch", (event) => {
  if (!new URL(event.request.url).pathname.includes("/tour/own/")) return;
  const found = caches.match(event.request)
    .then((response) => response ?? new Response(null, { status: 404 }));
  event.respondWith(found);
});
