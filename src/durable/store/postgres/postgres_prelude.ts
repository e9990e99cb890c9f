/**
 * The statements with which each procedure of the PostgreSQL store begins.
 *
 * @module
 */

/**
 * Each statement must see what was committed while the one before waited for a lock, whatever isolation is the default.
 * Plans are made while the tables may still be empty, and must use indexes all the same. An assignment costs less than
 * `PERFORM`.
 */
export const prelude = `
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
