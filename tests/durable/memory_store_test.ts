import { MemoryStore } from "../../src/durable/store/memory/memory_store.ts";
import { testStore } from "./store_conformance.ts";

testStore("memory", (options) => {
  const store = new MemoryStore(options);
  return Promise.resolve({
    one: store,
    other: store,
    [Symbol.asyncDispose]: () => store[Symbol.asyncDispose](),
  });
});
