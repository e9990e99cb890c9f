/**
 * Reads all leases of a store, as each replica does twice a second.
 *
 * A lease's `about` lists the types that its replica hosts, so it can be long, but it seldom changes. Once these texts are long,
 * the reader keeps them, and the server sends them again only if their checksum differs. The checksum depends on nothing but the
 * rows, so it stays valid behind a pooler and after a failover.
 *
 * @module
 */
import type { StoredLease } from "../../../ports/coordination.ts";
import { type Query, raw, type Read, sql } from "./sql.ts";

/** While all texts together have fewer characters than this, a checksum isn't worth the server's time. */
const KEPT_CHARS_MIN = 4_000;

interface KeptTexts {
  /** Empty until the server has been asked for one. */
  readonly checksum: string;
  readonly byLease: ReadonlyMap<string, string>;
}

export class LeaseReader {
  readonly #run: Read;
  readonly #checksumSql: string | undefined;
  #kept: KeptTexts | undefined;

  /** Without `checksumSql`, each read fetches all texts. */
  constructor(
    run: Read,
    checksumSql: string | undefined,
  ) {
    this.#run = run;
    this.#checksumSql = checksumSql;
  }

  async read(): Promise<readonly StoredLease[]> {
    // Reads can overlap, so each must complete its rows from the texts whose checksum it has sent.
    const kept = this.#kept;
    const rows = await this.#run(this.#queryFor(kept));
    const leases = rows.map((row) => ({
      id: String(row.id),
      renewals: Number(row.renewals),
      about: String(row.about ?? kept!.byLease.get(String(row.id))),
    }));
    // Either all rows have their text, or none has.
    if (this.#checksumSql && rows[0]?.about) {
      const chars = leases.reduce((sum, { about }) => sum + about.length, 0);
      this.#kept = chars < KEPT_CHARS_MIN ? undefined : {
        checksum: String(rows[0].checksum ?? ""),
        byLease: new Map(leases.map(({ id, about }) => [id, about])),
      };
    }
    return leases;
  }

  /** With `kept`, the columns `checksum` and `about` are NULL unless a lease has come, gone or changed its text. */
  #queryFor(kept: KeptTexts | undefined): Query {
    if (!kept) return sql`SELECT id, renewals, about FROM durable_lease`;
    const checksum = raw(this.#checksumSql!), known = kept.checksum;
    return sql`SELECT id, renewals, nullif(checksum, ${known}) AS checksum, CASE WHEN checksum <> ${known} THEN about END AS about
      FROM (SELECT *, ${checksum} AS checksum FROM durable_lease) AS leases`;
  }
}
