/**
 * A parcel sorting hall with three bugs that throw nothing. Each loses a parcel:
 *
 * - A parcel for the south expects the chute `diverter-south`, and its diverter reports `south`.
 * - A diverter ignores `divert` while its arm swings.
 * - A parcel listens for its label only after the printer's reply, which may come later than the label.
 *
 * As a program, it takes a role and the node's settings as JSON. The test sends the events that timers would send in a
 * real hall, so that no bug depends on the speed of the computer.
 *
 * @module
 */
import {
  type ByKey,
  defineOverlay,
  fromOverlay,
  nodeOf,
  publishTo,
  type Reply,
  startNode,
} from "rookery";
import { MemoryStore } from "rookery/durable";
import { assign, fromPromise, sendTo, setup } from "xstate";
import { patienceMs } from "../netns_process.ts";

export type Chute = "north" | "south";
type Label = { type: "label.printed"; id: string };
type ParcelEvent =
  | { type: "scan"; id: string; chute: Chute }
  | { type: "diverted"; chute: string }
  | { type: "overdue" };
type DiverterEvent = { type: "divert"; id: string } | { type: "swung" };
type PrinterEvent =
  | { type: "print"; id: string; reply: Reply<string> }
  | { type: "printed"; id: string }
  | { type: "confirm" };

export interface Actors {
  parcel: ByKey<typeof parcel>;
  printer: PrinterEvent;
  [name: `diverter-${string}`]: DiverterEvent;
}

/** What the machines call. `Actors` would make the type of `parcel` depend on itself. */
interface Callees {
  printer: PrinterEvent;
  [name: `diverter-${string}`]: DiverterEvent;
}

const hall = defineOverlay<Label>("hall");

const chutes = { north: "north", south: "diverter-south" };

const parcel = setup({
  types: {} as {
    context: { id: string; chute: Chute };
    events: ParcelEvent | Label;
  },
  actors: {
    labels: fromOverlay(hall, ["label.printed"]),
    print: fromPromise<string, string>(({ input: id, self }) =>
      nodeOf<Callees>(self).actor("printer").ask(
        { type: "print", id },
        { timeoutMs: patienceMs },
      )
    ),
  },
  guards: {
    isMine: ({ context, event }) => "id" in event && event.id === context.id,
    isRightChute: ({ context, event }) =>
      "chute" in event && event.chute === chutes[context.chute],
  },
}).createMachine({
  id: "parcel",
  context: { id: "", chute: "north" },
  initial: "unknown",
  on: { overdue: ".lost" },
  states: {
    unknown: {
      on: {
        scan: {
          target: "ordering",
          actions: assign(({ event: { id, chute } }) => ({ id, chute })),
        },
      },
    },
    ordering: {
      invoke: {
        src: "print",
        input: ({ context }) => context.id,
        onDone: "awaitingLabel",
      },
    },
    awaitingLabel: {
      invoke: { src: "labels" },
      on: { "label.printed": { guard: "isMine", target: "onBelt" } },
    },
    onBelt: {
      entry: sendTo(
        ({ context, self }) =>
          nodeOf<Callees>(self).actor(`diverter-${context.chute}`).ref,
        ({ context }) => ({ type: "divert", id: context.id }),
      ),
      on: { diverted: { guard: "isRightChute", target: "sorted" } },
    },
    sorted: { type: "final" },
    lost: { type: "final" },
  },
});

const diverter = setup({
  types: {} as {
    context: { chute: Chute; id: string };
    events: DiverterEvent;
    input: Chute;
  },
}).createMachine({
  id: "diverter",
  context: ({ input }) => ({ chute: input, id: "" }),
  initial: "idle",
  states: {
    idle: {
      on: {
        divert: {
          target: "swinging",
          actions: assign({ id: ({ event }) => event.id }),
        },
      },
    },
    swinging: {
      on: { swung: "idle" },
      exit: sendTo(
        ({ context, self }) =>
          nodeOf<Actors>(self).actor("parcel", context.id).ref,
        ({ context }) => ({ type: "diverted", chute: context.chute }),
      ),
    },
  },
});

const printer = setup({
  types: {} as { context: { reply?: Reply<string> }; events: PrinterEvent },
}).createMachine({
  id: "printer",
  context: {},
  initial: "idle",
  on: {
    printed: {
      actions: publishTo(
        hall,
        ({ event }) => ({ type: "label.printed", id: event.id }),
      ),
    },
  },
  states: {
    idle: {
      on: {
        print: {
          target: "asked",
          actions: assign(({ event }) => ({ reply: event.reply })),
        },
      },
    },
    asked: {
      on: { confirm: "idle" },
      exit: ({ context }) => context.reply?.("accepted"),
    },
  },
});

if (import.meta.main) {
  const [role, settings] = Deno.args;
  const durable = { store: new MemoryStore(), lease_ms: patienceMs };
  const node = await startNode<Actors>({
    ...JSON.parse(settings!),
    ...role === "sorter" && { durable },
  });
  if (role === "sorter") {
    hall.via(node).on("label.printed", ({ id }) => console.log(`label ${id}`));
    node.host("parcel", parcel, { store: { everyMs: 100 } });
    const line = node.supervisor("line", { strategy: "rest_for_one" });
    line.spawn("diverter-north", diverter, { input: "north" });
    line.spawn("diverter-south", diverter, { input: "south" });
  } else node.spawn("printer", printer);
  console.log("ready");
}
