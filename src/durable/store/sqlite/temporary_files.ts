/**
 * Gives SQLite a place for its temporary files where the system has none, as in a container with a read-only root.
 *
 * SQLite needs such a file when one statement changes more than 64 KiB, and to sort many rows. Without one, the statement
 * fails with "disk I/O error".
 *
 * @module
 */
import { dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";

/**
 * Prefers the system's folder, then the folder of the database, then memory. Memory comes last because building an index
 * would hold all its entries there.
 */
export function placeTemporaryFiles(database: DatabaseSync): void {
  if (canWriteTemporaryFile()) return;
  const { file } = database.prepare("PRAGMA database_list").get()!;
  const folder = dirname(String(file)).replaceAll("'", "''");
  try {
    // This applies to the whole process. Setting `SQLITE_TMPDIR` instead would need a permission on Deno.
    database.exec(`PRAGMA temp_store_directory = '${folder}'`);
  } catch {
    // That folder is read-only too, as the source of a copy may be.
    database.exec("PRAGMA temp_store = MEMORY");
  }
}

/** Lets SQLite try, because Deno would need permissions to look at the folders. */
function canWriteTemporaryFile(): boolean {
  const probe = new DatabaseSync(":memory:");
  try {
    // SQLite creates the file only when the table outgrows its cache.
    probe.exec("PRAGMA temp.cache_size = 1");
    probe.exec("CREATE TEMP TABLE probe AS SELECT zeroblob(100000)");
    return true;
  } catch {
    return false;
  } finally {
    probe.close();
  }
}
