// A machine that calls a group and a named actor through its node.
import { nodeOf, type Reply } from "rookery";
import { type AnyActorRef, fromPromise, sendTo, setup } from "xstate";

interface Actors {
  station: typeof station;
  printers: { type: "print"; reply: Reply<string> };
  conveyor: { type: "load" };
}

export const station = setup({
  actors: {
    print: fromPromise<string>(({ self, signal }): Promise<string> =>
      nodeOf<Actors>(self).group("printers").ask(
        { type: "print" },
        { signal, timeoutMs: 2_000 },
      )
    ),
  },
  actions: {
    load: sendTo(
      ({ self }): AnyActorRef => nodeOf<Actors>(self).actor("conveyor").ref,
      { type: "load" },
    ),
  },
}).createMachine({
  initial: "printing",
  states: {
    printing: { invoke: { src: "print", onDone: "loaded", onError: "jammed" } },
    loaded: { entry: "load" },
    jammed: { after: { 1000: "printing" } },
  },
});
