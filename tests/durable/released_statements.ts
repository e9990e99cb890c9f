/**
 * The statements by which nodes of the release 64a7c458 write to PostgreSQL.
 *
 * @module
 */

export const appendText = `
  WITH batch AS (
    SELECT * FROM unnest($1::text[], $2::bigint[], $3::text[], $4::text[], $5::text[], $6::bigint[], $7::text[],
      $8::bigint[], $9::bigint[], $10::text[]) AS batch (id, seq, state, status, value, due, writer, changed, count, steps)
  ), accepted AS (
    INSERT INTO durable_actor AS actor (id, seq, state, status, value, due, writer, changed, steps)
      SELECT id, seq + 1, state, status, value, due, writer, coalesce(changed, $13), count FROM batch
        WHERE seq = 0 OR (SELECT true FROM durable_actor known WHERE known.id = batch.id)
        ORDER BY id COLLATE "C"
      ON CONFLICT (id) DO UPDATE SET seq = excluded.seq, state = excluded.state, status = excluded.status,
        value = excluded.value, due = excluded.due, writer = excluded.writer, steps = actor.steps + excluded.steps,
        changed = CASE WHEN excluded.steps > 0 THEN excluded.changed ELSE actor.changed END
      WHERE actor.seq = excluded.seq - 1
      RETURNING id, steps
  ), added AS (
    INSERT INTO durable_history
      SELECT id, accepted.steps, batch.steps FROM accepted JOIN batch USING (id) WHERE count > 0 AND $11 > 0
  ), trimmed AS (
    DELETE FROM durable_history WHERE ctid = ANY (ARRAY(
      SELECT old.ctid FROM accepted JOIN batch USING (id), LATERAL (
        SELECT ctid FROM durable_history WHERE id = accepted.id AND last <= accepted.steps - $11
          AND accepted.steps % $12 < count OFFSET 0) old))
  ), erased AS (
    DELETE FROM durable_history WHERE id = ANY (ARRAY(
      SELECT id FROM accepted JOIN batch USING (id) WHERE status = 'deleted'))
  )
  SELECT id FROM accepted`;

export const updateText = `
  WITH accepted AS (
    UPDATE durable_actor SET seq = seq + 1, state = $3, status = $4, value = $5, due = $6, writer = $7,
        changed = coalesce($8, changed), steps = steps + $9
      WHERE id = $1 AND seq = $2
      RETURNING id, steps
  ), added AS (
    INSERT INTO durable_history SELECT id, steps, $10 FROM accepted WHERE $9 > 0 AND $11 > 0
  ), trimmed AS (
    DELETE FROM durable_history WHERE id = $1 AND last <= (SELECT steps - $11 FROM accepted WHERE steps % $12 < $9)
  )
  SELECT id FROM accepted`;
