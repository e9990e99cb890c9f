/**
 * Asks the nodes in the tour's worker as `fetch` asks a server.
 *
 * @module
 */
import type { AnswerPart } from "../channel.ts";
import type { ClusterClient } from "./cluster_client.ts";

export function localFetch(
  cluster: ClusterClient,
  address: string,
  { method = "GET", body, signal }: RequestInit = {},
): Promise<Response> {
  const { pathname, search } = new URL(address, "http://node/");
  const { port1, port2 } = new MessageChannel();
  cluster.ask({
    type: "ask",
    path: pathname + search,
    method,
    ...typeof body === "string" && { body },
    port: port2,
  });
  signal?.addEventListener("abort", () => port1.postMessage("end"));
  return responseFrom(port1);
}

function responseFrom(port: MessagePort): Promise<Response> {
  return new Promise((resolve) => {
    let content: ReadableStreamDefaultController<Uint8Array>;
    const body = new ReadableStream<Uint8Array>({
      start: (controller) => {
        content = controller;
      },
      cancel: () => port.postMessage("end"),
    });
    port.onmessage = ({ data }: MessageEvent<AnswerPart>) => {
      if (data === "end") {
        port.close();
        try {
          content.close();
        } catch {
          // The reader has cancelled it.
        }
      } else if (data instanceof Uint8Array) {
        content.enqueue(data);
      } else {
        const { status, headers } = data;
        const isEmpty = status === 204 || status === 304;
        resolve(
          new Response(isEmpty ? null : body, {
            status,
            headers: Object.fromEntries(headers),
          }),
        );
      }
    };
  });
}
