/** An account, and the rule that assigns it to a shard. Every process must have the same rule. */
import { createHash } from "node:crypto";
import { type Reply, reply } from "rookery";
import { refTo } from "rookery/durable";
import { type ActorLogic, assign, sendTo, setup, type Snapshot } from "xstate";

/** Never change this list or `typeOf` once accounts exist: they would start anew on another shard. */
export const shards = [0, 1, 2];

export function typeOf(key: string): `account-${number}` {
  const hash = createHash("sha256").update(key).digest().readUInt32BE();
  return `account-${hash % shards.length}`;
}

type Deposit = { type: "deposit"; cents: number };
type Transfer = {
  type: "transfer";
  to: string;
  cents: number;
  reply: Reply<"sent" | "refused">;
};

/** Checks what an account sends to another. `typeof account` would be circular here. */
type Payee = ActorLogic<Snapshot<unknown>, Deposit>;

export const account = setup<{ cents: number }, Deposit | Transfer>({})
  .createMachine({
    context: { cents: 0 },
    on: {
      deposit: {
        actions: assign(({ context, event }) => ({
          cents: context.cents + event.cents,
        })),
      },
      transfer: [
        {
          guard: ({ context, event }) =>
            event.cents > 0 && event.cents <= context.cents,
          // One commit stores the debit and the event, which then waits until the payee's shard has stored it.
          actions: [
            assign(({ context, event }) => ({
              cents: context.cents - event.cents,
            })),
            sendTo(
              ({ event }) => refTo<Payee>(typeOf(event.to), event.to),
              ({ event }) => ({ type: "deposit", cents: event.cents }),
            ),
            reply(() => "sent"),
          ],
        },
        { actions: reply(() => "refused") },
      ],
    },
  });
