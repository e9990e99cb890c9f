/**
 * The procedures of the PostgreSQL store. A call is one statement and one transaction, and the server keeps its plans, so
 * it needs nothing of a session that a pooler could exchange.
 *
 * They are part of a migration. To change one that was released, replace it in another migration.
 *
 * @module
 */
import { HELD } from "./sql.ts";

/**
 * Each statement must see what was committed while the one before waited for a lock, whatever isolation is the default.
 * Plans are made while the tables may still be empty, and must use indexes all the same. An assignment costs less than
 * `PERFORM`.
 */
const prelude = `
  IF current_setting('transaction_isolation') <> 'read committed' THEN
    COMMIT;
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
  END IF;
  result = set_config('rookery.schema', '3', true) || set_config('enable_seqscan', 'off', true) ||
    set_config('enable_bitmapscan', 'off', true) || set_config('jit', 'off', true) ||
    set_config('plan_cache_mode', 'force_generic_plan', true);
  IF quote_ident(current_schema()) IS DISTINCT FROM place THEN
    result = set_config('search_path', place, true);
  END IF;
  result = NULL;`;

/**
 * Takes rows of the type `AppendRow`, and returns the ids of those that it accepted. An empty batch fails if the tables
 * can't be written. The lock on the lease makes `durable_end_lease` wait for claims that are under way.
 */
const append = `
  CREATE PROCEDURE durable_append(place text, batch json, leases text[], history bigint, at_once bigint, INOUT result text)
  LANGUAGE plpgsql AS $body$
  DECLARE a record; total bigint; valid text[]; accepted text[] = '{}'; author text; is_empty boolean = true;
    step_ids text[]; step_totals bigint[]; step_texts text[];
  BEGIN ${prelude}
    IF leases <> '{}' THEN
      valid = ARRAY(SELECT id FROM durable_lease WHERE id = ANY (leases) FOR KEY SHARE);
    END IF;
    FOR a IN SELECT * FROM json_to_recordset(batch) AS given (id text, seq bigint, state text, status text, value text,
      writer text, due bigint, changed bigint, count bigint, steps text, lease text, stamp text, claims boolean, sent json,
      consumed bigint[], receipts json, "receiptsKept" int, tickets json, "ticketsEnded" text[], terms json)
    LOOP
      is_empty = false;
      CONTINUE WHEN a.claims AND a.lease <> ALL (valid);
      IF a.seq = 0 THEN
        INSERT INTO durable_actor (id, seq, state, status, value, writer, changed, steps, stamp, due, holder)
          VALUES (a.id, 1, a.state, a.status, a.value, a.writer, coalesce(a.changed, extract(epoch FROM now()) * 1000),
            a.count, a.stamp, CASE WHEN a.claims THEN ${HELD} ELSE a.due END, CASE WHEN a.claims THEN a.lease END)
          ON CONFLICT DO NOTHING RETURNING steps INTO total;
      ELSE
        UPDATE durable_actor SET seq = seq + 1, state = coalesce(a.state, state), status = a.status, value = a.value,
            writer = a.writer, changed = coalesce(a.changed, changed), steps = steps + a.count,
            stamp = coalesce(a.stamp, stamp), lost = CASE WHEN a.lease IS NULL THEN lost END,
            holder = CASE WHEN coalesce(a.claims, a.status <> 'deleted') THEN coalesce(a.lease, holder) END,
            due = CASE WHEN coalesce(a.claims, a.status <> 'deleted' AND holder IS NOT NULL) THEN ${HELD} ELSE a.due END
          WHERE id = a.id AND seq = a.seq AND (holder <> a.lease) IS NOT TRUE RETURNING steps INTO total;
      END IF;
      CONTINUE WHEN NOT FOUND;
      accepted = accepted || a.id;
      author = a.lease;
      IF a.count > 0 AND history > 0 AND a.status <> 'deleted' THEN
        step_ids = step_ids || a.id;
        step_totals = step_totals || total;
        step_texts = step_texts || a.steps;
        IF total > history AND total % at_once < a.count THEN
          DELETE FROM durable_history WHERE id = a.id AND last <= total - history;
        END IF;
      END IF;
      IF a.consumed IS NOT NULL THEN
        DELETE FROM durable_inbox WHERE recipient = a.id AND number = ANY (a.consumed);
      END IF;
      IF a.sent IS NOT NULL THEN
        INSERT INTO durable_inbox (recipient, body) SELECT * FROM json_to_recordset(a.sent) AS sent ("to" text, body text);
      END IF;
      IF a.receipts IS NOT NULL THEN
        INSERT INTO durable_receipt
          SELECT a.id, * FROM json_to_recordset(a.receipts) AS given (key text, n bigint, "expiresAtMs" bigint, body text)
          ON CONFLICT (id, key) DO UPDATE SET n = excluded.n, expires = excluded.expires, body = excluded.body;
      END IF;
      IF a."receiptsKept" IS NOT NULL THEN
        DELETE FROM durable_receipt WHERE id = a.id AND expires IS NULL AND n < (SELECT n FROM durable_receipt
          WHERE id = a.id AND expires IS NULL ORDER BY n DESC LIMIT 1 OFFSET a."receiptsKept" - 1);
      END IF;
      IF a."ticketsEnded" IS NOT NULL THEN
        DELETE FROM durable_ticket WHERE id = a.id AND work = ANY (a."ticketsEnded");
      END IF;
      IF a.tickets IS NOT NULL THEN
        INSERT INTO durable_ticket
          SELECT a.id, * FROM json_to_recordset(a.tickets) AS given (work text, queue text, key text, "order" bigint, lease text)
          ON CONFLICT (id, work) DO UPDATE SET key = excluded.key, number = excluded.number, lease = excluded.lease, due = 0;
      END IF;
      IF a.terms IS NOT NULL THEN
        DELETE FROM durable_term WHERE id = a.id;
        INSERT INTO durable_term SELECT a.id, *, a.status, a.value FROM json_each_text(a.terms);
      END IF;
      IF a.status = 'deleted' THEN
        DELETE FROM durable_ticket WHERE id = a.id;
        DELETE FROM durable_term WHERE id = a.id;
        DELETE FROM durable_history WHERE id = a.id;
        UPDATE durable_receipt SET body = NULL WHERE id = a.id AND body IS NOT NULL;
      END IF;
    END LOOP;
    IF accepted <> '{}' THEN
      INSERT INTO durable_history SELECT unnest(step_ids), unnest(step_totals), unnest(step_texts);
      INSERT INTO durable_change (lease, ids) VALUES (author, accepted);
    ELSIF is_empty THEN
      UPDATE durable_actor SET seq = seq WHERE false;
      INSERT INTO durable_actor (id) SELECT '' WHERE false;
      INSERT INTO durable_history (id) SELECT '' WHERE false;
      INSERT INTO durable_change (lease) SELECT '' WHERE false;
    END IF;
    result = to_json(accepted);
  END $body$;`;

const endLease = `
  CREATE PROCEDURE durable_end_lease(place text, ending text, seen bigint, INOUT result text)
  LANGUAGE plpgsql AS $body$
  BEGIN ${prelude}
    DELETE FROM durable_lease WHERE id = ending AND renewals = coalesce(seen, renewals);
    result = to_json(FOUND);
    IF FOUND THEN
      UPDATE durable_actor SET holder = NULL, due = 0, lost = seen IS NOT NULL WHERE due = ${HELD} AND holder = ending;
    END IF;
  END $body$;`;

/**
 * Returns a `Polled`. Transactions don't commit in the order of their ids, so the cursor is a snapshot: new are the changes
 * that it couldn't see.
 */
const poll = `
  CREATE PROCEDURE durable_poll(place text, me text, types text[], wall bigint, start text, most int, seen pg_snapshot,
    is_watching boolean, INOUT result text)
  LANGUAGE plpgsql AS $body$
  BEGIN ${prelude}
    WITH relayed AS (DELETE FROM durable_relay WHERE lease = me RETURNING body),
    waiting AS MATERIALIZED (SELECT recipient FROM durable_inbox WHERE type = ANY (types) AND due <= wall)
    SELECT json_build_object(
      'relayed', ARRAY(SELECT body FROM relayed),
      'inboxes', ARRAY(
        SELECT recipient FROM (SELECT DISTINCT recipient FROM waiting WHERE recipient > start ORDER BY 1 OFFSET 0) AS found
          WHERE (SELECT holder <> me FROM durable_actor WHERE id = recipient) IS NOT TRUE ORDER BY 1 LIMIT most),
      'changed', ARRAY(
        SELECT DISTINCT unnest(ids) FROM (
          SELECT * FROM durable_change WHERE xact >= pg_snapshot_xmax(seen) AND xact < pg_snapshot_xmax(pg_current_snapshot())
          UNION ALL SELECT * FROM durable_change WHERE xact = ANY (ARRAY(SELECT pg_snapshot_xip(seen)))
        ) AS found WHERE lease IS NULL OR is_watching AND lease <> me),
      'cursor', pg_current_snapshot()::text) INTO result;
  END $body$;`;

export const procedures: string = append + endLease + poll;
