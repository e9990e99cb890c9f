/**
 * Answers the inspector's page as a node's HTTP server does.
 *
 * @module
 */
import type { AnswerPart, AskMessage } from "./channel.ts";
import { type Cluster, visitor } from "./cluster.ts";
import { places } from "./view.ts";

const origin = "http://127.0.0.1:8080";
const credentials = btoa(`${visitor.username}:${visitor.password}`);

export async function answer(
  cluster: Cluster | undefined,
  { path, method, body, port }: AskMessage,
): Promise<void> {
  const send = (part: AnswerPart) => port.postMessage(part);
  const http = places.map((place) => cluster?.node(place)?.http)
    .find((http) => http !== undefined);
  if (!http) {
    send({ status: 503, headers: [] });
    return send("end");
  }
  const ending = new AbortController();
  const response = await http.fetch(
    new Request(`${origin}${path}`, {
      method,
      headers: {
        authorization: `Basic ${credentials}`,
        ...body !== undefined && { "content-type": "application/json" },
      },
      ...body !== undefined && { body },
      signal: ending.signal,
    }),
  );
  send({ status: response.status, headers: [...response.headers] });
  const reader = response.body?.getReader();
  port.onmessage = () => {
    ending.abort();
    reader?.cancel().catch(() => {});
  };
  try {
    for (;;) {
      const { done = true, value } = await reader?.read() ?? {};
      if (done) break;
      send(value!);
    }
  } catch {
    // The page has ended the request, or the node has died.
  }
  send("end");
  port.close();
}
