/** Who is logged in. All tabs share the cookie, so they change together. */
import { client } from "./client.ts";

export const session: { name?: string } = $state({});

const tabs = new BroadcastChannel("session");
tabs.onmessage = loadSession;

export async function loadSession(): Promise<void> {
  client.reconnect();
  session.name = (await (await request()).json()).name;
}

/** Logs in, or out without a name. */
export async function changeSession(name?: string): Promise<void> {
  await request({ method: name === undefined ? "DELETE" : "PUT", body: name });
  tabs.postMessage("changed");
  await loadSession();
}

async function request(init?: RequestInit): Promise<Response> {
  const response = await fetch("/session", init);
  if (!response.ok) throw new Error(await response.text());
  return response;
}
