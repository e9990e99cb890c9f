/**
 * Answers `node.list` and `node.count` from the store, without loading actors.
 *
 * @module
 */
import * as v from "valibot";
import { ActorError } from "../../api/actor_error.ts";
import type {
  ActorFilter,
  ActorPage,
  ListedActor,
  ListOptions,
} from "../../api/durable_lists.ts";
import type {
  DurableStore,
  Filter,
  Listed,
  ListQuery,
} from "../../ports/store.ts";
import type { Lease } from "../cluster/lease.ts";
import type { Mailer } from "../caller/sender.ts";
import type { HostedType } from "../actor/hosted_type.ts";
import { nodesOf } from "../xstate/machine_nodes.ts";
import { shown } from "../format/term.ts";
import type { Indexer } from "./indexer.ts";
import { hasState, isStateOf } from "./state_paths.ts";
import { fieldTerm } from "../actor/terms.ts";

const LIMIT = 100, LIMIT_MAX = 1_000;

/** How often, and for how long each time, a search waits for a new field to be filled in. */
const WAITS_MAX = 200, WAIT_MS = 50;

/** The message for a value that breaks a rule. */
const must = (rule: string) => ({ input }: v.BaseIssue<unknown>): string =>
  `${rule}, not ${shown(input)}`;

const typeSchema = v.message(
  v.pipe(v.string(), v.regex(/^[^/\0]+$/)),
  ({ input }) => `Invalid type of actors: ${shown(input)}`,
);

const limitSchema = v.message(
  v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(LIMIT_MAX)),
  must(`limit must be a whole number from 1 to ${LIMIT_MAX}`),
);

const afterSchema = v.message(
  v.pipe(v.string(), v.excludes("\0")),
  must("after must be the `next` of a page"),
);

/** Strict, since a condition that is left out would show too many actors. */
const filterSchema = v.strictObject(
  {
    state: v.optional(
      v.string(must('state must be a text such as "open.paying"')),
    ),
    status: v.optional(v.picklist(
      ["active", "done", "parked"],
      must('status must be "active", "done" or "parked"'),
    )),
    // `v.record` would take a Map, and drop a field such as `constructor`.
    where: v.optional(
      v.custom<object>(
        (where) => Object.prototype.toString.call(where) === "[object Object]",
        must("where must be a plain object"),
      ),
      {},
    ),
  },
  ({ input }) =>
    `Unknown option ${shown(input)}. Search by state, status and where`,
);

function parse<Output>(
  schema: v.GenericSchema<unknown, Output>,
  input: unknown,
  Kind: new (message: string) => Error = TypeError,
): Output {
  const result = v.safeParse(schema, input);
  if (result.success) return result.output;
  throw new Kind(result.issues[0].message);
}

interface ListsParts {
  readonly store: DurableStore;
  readonly types: ReadonlyMap<string, HostedType>;
  readonly lease: Pick<Lease, "others">;
  readonly indexer: Indexer;
  readonly mailer: Pick<Mailer, "pause">;
}

export class Lists {
  readonly #parts: ListsParts;

  constructor(parts: ListsParts) {
    this.#parts = parts;
  }

  async list(
    type: string,
    { limit = LIMIT, after = "", ...given }: ListOptions,
  ): Promise<ActorPage> {
    parse(limitSchema, limit, RangeError);
    parse(afterSchema, after);
    const filter = await this.#filterOf(type, given);
    const found: Listed[] = [];
    // A store without `Searches` ignores `values`.
    for (
      let from: string | undefined = `${type}/${after}`;
      from !== undefined && found.length <= limit;
    ) {
      const page = await this.#parts.store.list({
        ...filter,
        type,
        after: from,
        limit: limit + 1,
      });
      found.push(
        ...page.filter(({ value }) => filter.values?.includes(value) ?? true),
      );
      from = page[limit]?.id;
    }
    const actors = found.slice(0, limit).map((
      { id, status, value, changedAtMs },
    ) => ({
      key: id.slice(type.length + 1),
      status: status as ListedActor["status"],
      state: value,
      changedAtMs,
    }));
    return {
      actors,
      next: found.length > limit ? actors.at(-1)!.key : undefined,
    };
  }

  async count(type: string, given: ActorFilter): Promise<number> {
    const { store } = this.#parts;
    const filter = await this.#filterOf(type, given);
    if (store.countMatches) return await store.countMatches(type, filter);
    return (await store.counts(type))
      .filter(({ status, value }) =>
        status === (filter.status ?? status) &&
        (filter.values?.includes(value) ?? true)
      )
      .reduce((sum, { count }) => sum + count, 0);
  }

  async #filterOf(
    type: string,
    given: ActorFilter,
  ): Promise<Filter & Pick<ListQuery, "status">> {
    parse(typeSchema, type);
    const { state, status, where } = parse(filterSchema, given);
    const terms = Object.entries(where).map(([field, value]) =>
      [field, fieldTerm(value, `where.${field}`)] as const
    );
    for (const [field] of terms) await this.#requireFilled(type, field);
    return {
      ...(status && { status }),
      ...(terms.length > 0 && { terms: Object.fromEntries(terms) }),
      ...(state !== undefined &&
        { values: await this.#valuesWith(type, state) }),
    };
  }

  async #valuesWith(type: string, state: string): Promise<readonly string[]> {
    const { store, types } = this.#parts;
    const machine = types.get(type)?.machine;
    const root = machine && nodesOf(machine)[0];
    const all = await store.findValues?.(type) ??
      (await store.counts(type)).map(({ value }) => value);
    const values = all.filter((value) => hasState(value, state, root));
    if (values.length > 0 || !root || isStateOf(root, state)) {
      return values;
    }
    throw new TypeError(
      `${type} has no state ${
        shown(state)
      }. Name a nested state with its parents, as in "open.paying"`,
    );
  }

  async #requireFilled(type: string, field: string): Promise<void> {
    const { store, types, indexer, lease, mailer } = this.#parts;
    const name = `${type}/${field}`;
    const isDeclared = indexer.declared.includes(name) ||
      lease.others.some(({ indexed }) => indexed?.includes(name));
    if (!isDeclared) {
      // The processes that host the type may be down.
      if (
        store.readLedger && !types.has(type) &&
        await indexer.isFilled(type, field)
      ) return;
      throw new TypeError(
        `${type} has no field ${
          shown(field)
        }. Declare it in the option "index" of node.host`,
      );
    }
    for (let waits = 0; waits < WAITS_MAX; waits++) {
      if (await indexer.isFilled(type, field)) return;
      await mailer.pause(WAIT_MS);
    }
    throw new ActorError(
      `The field ${
        shown(field)
      } of ${type} is still being filled in. Try again later`,
      "busy",
    );
  }
}
