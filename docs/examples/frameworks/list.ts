import { connect, optimistic } from "rookery/client";
import type { Api } from "./api.ts";

const client = connect<Api>("/api");

export const listOf = (id: string) =>
  optimistic(client.actor("list", id), ({ items }, { text }) => ({
    items: [...items, text],
  }));
