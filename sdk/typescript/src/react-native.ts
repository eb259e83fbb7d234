import { KithError } from './errors.ts';
import { serialQueue } from './lock.ts';
import type { Storage } from './storage.ts';

/** SqliteModule is the part of expo-sqlite that the SDK uses. */
export interface SqliteModule {
  openDatabaseAsync(name: string): Promise<SqliteDatabase>;
  deleteDatabaseAsync(name: string): Promise<void>;
}

/** SqliteDatabase is the part of expo-sqlite's SQLiteDatabase that the SDK uses. */
export interface SqliteDatabase {
  execAsync(sql: string): Promise<void>;
  runAsync(sql: string, params: string[]): Promise<unknown>;
  getAllAsync(sql: string, params: string[]): Promise<unknown[]>;
  closeAsync(): Promise<void>;
}

// secure_delete overwrites deleted messages, which would otherwise stay in the file's free pages.
// busy_timeout, in ms, lets a push preview read the encryption store while a client writes to it.
const setup = `
  PRAGMA busy_timeout = 5000;
  PRAGMA synchronous = FULL;
  PRAGMA secure_delete = ON;
  CREATE TABLE IF NOT EXISTS kith (key TEXT PRIMARY KEY, value TEXT NOT NULL);`;

const selectPrefix = 'SELECT key, value FROM kith WHERE key >= ? AND key < (? || char(0x10FFFF))';

/**
 * sqliteStorage opens a storage for React Native, in a database that nothing else may use. It rebuilds a corrupt
 * database from the readable rows, or only reports it if `repair` is false. It fails with `storage` if the database
 * cannot be opened.
 */
export async function sqliteStorage(sqlite: SqliteModule, name = 'kith.db', { repair = true } = {}): Promise<Storage> {
  let { database, corruption } = await open(sqlite, name, repair).catch((cause) => {
    throw new KithError('storage', `cannot open ${name}`, { cause });
  });
  const queue = serialQueue(); // A concurrent statement would become part of the open transaction.
  let closed: Promise<void> | undefined;
  return {
    async read(prefix, onError) {
      if (onError && corruption) {
        onError(corruption);
        corruption = undefined;
      }
      const rows = await queue(() => select(database, selectPrefix, prefix, prefix));
      return new Map(rows.map(({ key, value }) => [key, decode(value)]));
    },
    async write(changes) {
      const encoded = changes.map(([key, value]) => [key, JSON.stringify(value)] as const);
      await queue(() => commit(database, encoded));
    },
    close: () => (closed ??= queue(() => database.closeAsync())),
  };
}

async function open(sqlite: SqliteModule, name: string, repair: boolean) {
  let database = await sqlite.openDatabaseAsync(name);
  const isCorrupt = !(await isIntact(database));
  if (isCorrupt && !repair) return { database, corruption: new KithError('storage', `${name} is corrupt`) };
  const salvaged = isCorrupt ? await salvage(database) : undefined;
  if (salvaged) {
    await database.closeAsync().catch(() => {}); // Closing a corrupt database can fail too.
    await sqlite.deleteDatabaseAsync(name);
    database = await sqlite.openDatabaseAsync(name);
  }
  await database.execAsync(setup);
  if (!salvaged) return { database };
  await commit(database, salvaged);
  return { database, corruption: new KithError('storage', `${name} was corrupt, so some data may be lost`) };
}

async function isIntact(database: SqliteDatabase): Promise<boolean> {
  try {
    return (await select<{ quick_check: string }>(database, 'PRAGMA quick_check(1)'))[0]?.quick_check === 'ok';
  } catch (error) {
    if (/malformed|not a database|unsupported file format/.test(String(error))) return false;
    throw error; // A locked or inaccessible database must not be deleted.
  }
}

/** salvage returns the readable rows. If the table cannot be scanned, it looks up each key of the index. */
async function salvage(database: SqliteDatabase) {
  const rows = await select(database, 'SELECT key, value FROM kith').catch(() => []);
  const keys = rows.length ? [] : await select(database, 'SELECT key FROM kith ORDER BY key').catch(() => []);
  const found = await Promise.all(
    keys.map(({ key }) => select(database, 'SELECT key, value FROM kith WHERE key = ?', key).catch(() => [])),
  );
  return [...rows, ...found.flat()].filter((row) => row.key && row.value).map((row) => [row.key, row.value] as const);
}

const select = <Row = { key: string; value: string }>(database: SqliteDatabase, sql: string, ...params: string[]) =>
  database.getAllAsync(sql, params) as Promise<Row[]>;

async function commit(database: SqliteDatabase, changes: (readonly [string, string | undefined])[]) {
  await database.execAsync('BEGIN IMMEDIATE');
  try {
    for (const [key, text] of changes) {
      if (text === undefined) await database.runAsync('DELETE FROM kith WHERE key = ?', [key]);
      else await database.runAsync('INSERT OR REPLACE INTO kith VALUES (?, ?)', [key, text]);
    }
    await database.execAsync('COMMIT');
  } catch (error) {
    await database.execAsync('ROLLBACK').catch(() => {}); // On a full disk, SQLite may already have rolled back.
    throw error;
  }
}

function decode(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}
