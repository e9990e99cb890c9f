/**
 * The additions for lists by time, and for forgetting deleted actors.
 *
 * `durable_actor.since` is when an actor was created, or when the row of a deleted one was last written. `durable_timed_term`
 * repeats the rows of `durable_term` with that time, and triggers keep it current.
 *
 * @module
 */

/** The `expires` of the receipts whose senders are actors. */
export const NEVER: number = Number.MAX_SAFE_INTEGER;

/** What releases up to 0.13.0 have recorded in `durable_addition` once `durable_timed_term` had all rows. */
export const TIMES_FILLED = "times filled";

const actorIndex = "(type, status, value, since, id)";
const termIndex = "(type, field, term, status, value, since, id)";
/** With only the key, SQLite would prefer the index of `expires`, and read all these receipts for each sender. */
const senderIndex = `(expires, key) WHERE expires = ${NEVER}`;

/** Selects the row of `durable_timed_term` for this row of `durable_term`. */
const timed = (
  term: string,
): string => `SELECT ${term}.id, ${term}.field, ${term}.term, ${term}.status, ${term}.value, ${term}.type,
    coalesce((SELECT since FROM durable_actor WHERE id = ${term}.id), 0)`;

export const times = {
  name: "times",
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
  sqlite: `
    CREATE TABLE durable_floor (n INTEGER NOT NULL, log INTEGER NOT NULL);
    INSERT INTO durable_floor VALUES (0, 0);
    CREATE INDEX durable_receipt_sender ON durable_receipt ${senderIndex};`,
};

/** Releases up to 0.13.0 did this after they had recorded the additions above, so they may have left any part undone. */
export const indexes = {
  name: "indexes",
  postgres: `
    FOR added IN SELECT relname FROM pg_index JOIN pg_class ON oid = indexrelid WHERE relnamespace = place::regnamespace
      AND relname IN ('durable_inbox_xact', 'durable_actor_since', 'durable_receipt_sender') AND NOT indisvalid
    LOOP
      EXECUTE format('DROP INDEX %I', added.relname);
    END LOOP;
    CREATE INDEX IF NOT EXISTS durable_inbox_xact ON durable_inbox (xact);
    CREATE INDEX IF NOT EXISTS durable_actor_since ON durable_actor ${actorIndex};
    CREATE INDEX IF NOT EXISTS durable_receipt_sender ON durable_receipt ${senderIndex};
    IF '${TIMES_FILLED}' <> ALL (made) THEN
      INSERT INTO durable_timed_term ${
        timed("term")
      } FROM durable_term AS term ON CONFLICT DO NOTHING;
    END IF;`,
};
