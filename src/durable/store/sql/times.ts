/**
 * The additions for lists by time, and for forgetting deleted actors.
 *
 * `durable_actor.since` is when an actor was created, or when the row of a deleted one was last written. `durable_term` can't
 * get such a column, so `durable_timed_term` repeats its rows with the time. Triggers do that, also for nodes that don't know it.
 *
 * @module
 */

/** The `expires` of the receipts whose senders are actors. */
export const NEVER: number = Number.MAX_SAFE_INTEGER;

const actorIndex = "(type, status, value, since, id)";
const termIndex = "(type, field, term, status, value, since, id)";
/** With only the key, SQLite would prefer the index of `expires`, and read all these receipts for each sender. */
const senderIndex = `(expires, key) WHERE expires = ${NEVER}`;

/** Selects the row of `durable_timed_term` for this row of `durable_term`. */
const timed = (term: string, actors = "durable_actor"): string =>
  `SELECT ${term}.id, ${term}.field, ${term}.term, ${term}.status, ${term}.value, ${term}.type,
    coalesce((SELECT since FROM ${actors} WHERE id = ${term}.id), 0)`;

export const times = {
  name: "times",
  postgresLocks: ["durable_actor", "durable_term IN SHARE ROW EXCLUSIVE MODE"],
  // The triggers act only within procedures, which set the search path. A restore brings the rows of both tables.
  postgres: `
    ALTER TABLE durable_actor ADD since bigint NOT NULL DEFAULT 0;
    ALTER TABLE durable_actor ALTER since SET DEFAULT extract(epoch FROM now()) * 1000000;
    CREATE TABLE durable_timed_term (
      id text COLLATE "C", field text COLLATE "C", term text COLLATE "C" NOT NULL, status text COLLATE "C" NOT NULL,
      value text COLLATE "C" NOT NULL, type text COLLATE "C" NOT NULL, since bigint NOT NULL, PRIMARY KEY (id, field));
    CREATE INDEX durable_timed_term_since ON durable_timed_term ${termIndex};
    CREATE FUNCTION durable_time_term() RETURNS trigger LANGUAGE plpgsql AS $body$
    BEGIN
      IF TG_OP = 'DELETE' THEN
        DELETE FROM durable_timed_term WHERE id = OLD.id AND field = OLD.field;
      ELSE
        INSERT INTO durable_timed_term ${
    timed("NEW")
  } ON CONFLICT (id, field) DO UPDATE
          SET term = excluded.term, status = excluded.status, value = excluded.value, since = excluded.since;
      END IF;
      RETURN NULL;
    END $body$;
    CREATE TRIGGER durable_time_term AFTER INSERT OR DELETE ON durable_term FOR EACH ROW
      WHEN (current_setting('rookery.schema', true) = '3') EXECUTE FUNCTION durable_time_term();`,
  postgresIndexes: [
    { name: "durable_actor_since", table: "durable_actor", on: actorIndex },
  ],
  // The lock makes the deletion of a term wait until its copy can be seen.
  postgresFill: (schema: string): string =>
    `WITH page AS (SELECT * FROM ${schema}.durable_term WHERE (id, field) > ($1::json ->> 0, $1::json ->> 1)
      ORDER BY id, field LIMIT $2 FOR KEY SHARE NOWAIT),
    copied AS (INSERT INTO ${schema}.durable_timed_term ${
      timed("page", `${schema}.durable_actor`)
    } FROM page ON CONFLICT DO NOTHING)
    SELECT json_build_array(id, field)::text AS last FROM page ORDER BY id DESC, field DESC LIMIT 1`,
  sqlite: `
    ALTER TABLE durable_actor ADD since INTEGER NOT NULL DEFAULT 0;
    CREATE INDEX durable_actor_since ON durable_actor ${actorIndex};
    CREATE TRIGGER durable_time_actor AFTER INSERT ON durable_actor WHEN NEW.since = 0
      BEGIN UPDATE durable_actor SET since = NEW.changed * 1000 WHERE id = NEW.id; END;
    CREATE TABLE durable_timed_term (
      id TEXT, field TEXT, term TEXT NOT NULL, status TEXT NOT NULL, value TEXT NOT NULL, type TEXT NOT NULL,
      since INTEGER NOT NULL, PRIMARY KEY (id, field));
    INSERT INTO durable_timed_term SELECT *, 0 FROM durable_term;
    CREATE INDEX durable_timed_term_since ON durable_timed_term ${termIndex};
    CREATE TRIGGER durable_time_term AFTER INSERT ON durable_term
      BEGIN INSERT INTO durable_timed_term ${timed("NEW")}; END;
    CREATE TRIGGER durable_untime_term AFTER DELETE ON durable_term
      BEGIN DELETE FROM durable_timed_term WHERE id = OLD.id AND field = OLD.field; END;`,
};

/**
 * The floor is the highest `n` in its table, and that of log entries the highest `log`. The table has one row, but no key, so
 * that a restore of data alone can add its own.
 */
export const floor = {
  name: "floor",
  // A volatile function also sees what was committed while its statement ran.
  postgres: `
    CREATE TABLE durable_floor (n bigint NOT NULL, log bigint NOT NULL);
    INSERT INTO durable_floor VALUES (0, 0);
    CREATE FUNCTION durable_floor_now() RETURNS bigint VOLATILE RETURN (SELECT coalesce(max(n), 0) FROM durable_floor);`,
  postgresIndexes: [
    {
      name: "durable_receipt_sender",
      table: "durable_receipt",
      on: senderIndex,
    },
  ],
  sqlite: `
    CREATE TABLE durable_floor (n INTEGER NOT NULL, log INTEGER NOT NULL);
    INSERT INTO durable_floor VALUES (0, 0);
    CREATE INDEX durable_receipt_sender ON durable_receipt ${senderIndex};`,
};
