import { connect } from "rookery/client";
import { type Api, api } from "./api.ts";

export async function snapshotFor(request: Request, id: string) {
  const client = connect<Api>(new URL("/api", request.url), {
    headers: { cookie: request.headers.get("cookie") ?? "" },
    fetch: (url, init) => api(new Request(url, init)),
  });
  return { ...await client.actor("list", id).snapshot() };
}
