import { KEY_BYTES_MAX, StorageError } from '@coffer/storage';
import type { Epoch, KeyRange, ListOptions } from '@coffer/storage';
import { encodeKeys, parseStored, readGroup } from '../node/feed.codec.ts';
import { endOfFolder, nameIn, startOfListing } from '../node/listing.ts';
import { storedCount } from '../node/stored-count.ts';
import { Refused } from '../refused.ts';
import type { Dated, Feed, Group, GroupLimits, Head, RemoteStore } from '../remote-store.ts';
import { byteaArray } from './bytea-array.ts';
import type { Connections } from './connections.ts';
import { columnsOf } from './key-columns.ts';
import { channelOf, quoted, tableNames } from './names.ts';
import type { TableNames } from './names.ts';
import { isUndefinedName } from './server-failure.ts';
import { BEYOND_ALL, FIND_TABLE, FORMAT, NOW, WRITE_MS_MAX, createTables, statements } from './statements.ts';
import type { Statements } from './statements.ts';

/** All of it is null where the row is gone. */
interface HeadRow {
  readonly epoch: string | null;
  readonly idx: string | null;
}

interface FeedRow extends HeadRow {
  /** Null: there is no entry. */
  readonly last: string | null;
  readonly first: string;
  readonly id: string;
  /** Null: longer than any can be. */
  readonly batches: Buffer | null;
}

interface WriteRow {
  readonly done: boolean;
}

const WRITE = { writes: true, timeoutMs: WRITE_MS_MAX } as const;

const headOf = ({ epoch, idx }: HeadRow): Head => ({ epoch: storedCount(epoch) ?? 0, index: storedCount(idx) ?? 0 });

/** A store in tables of a PostgreSQL database; see docs/internals/design/shared-database.md for what they hold. */
export class PostgresqlStore implements RemoteStore {
  readonly kind = 'postgresql';
  readonly limits: GroupLimits = {
    keysMax: 100_000,
    keyBytesMax: KEY_BYTES_MAX,
    bytesMax: 64 * 1024 * 1024,
    valueBytesMax: 64 * 1024 * 1024,
    fedBytesMax: 64 * 1024 * 1024,
    keysAtOnce: 4096,
    bytesAtOnce: 4 * 1024 * 1024,
    advice: 'split the write into smaller requests',
  };
  readonly #connections: Connections;
  /** Writes, and what asks for news, do not queue behind the reads of clients. */
  readonly #express: Connections;
  readonly #table: string;
  readonly #names: TableNames;
  readonly #sql: Statements;
  readonly #createsTables: boolean;
  readonly #hints = new Set<() => void>();

  /** @throws RangeError for a table that cannot be named so */
  constructor(
    connections: Connections,
    express: Connections,
    options: { readonly table: string; readonly createsTables: boolean },
  ) {
    this.#connections = connections;
    this.#express = express;
    this.#table = options.table;
    this.#names = tableNames(options.table);
    this.#sql = statements(this.#names);
    this.#createsTables = options.createsTables;
  }

  async open(): Promise<void> {
    await this.#connections.open();
    await this.#express.open();
    if (!(await this.#exists())) {
      if (!this.#createsTables)
        throw new StorageError(
          'corrupt',
          `the table ${this.#table} does not exist, and skip_create_table is set: see docs/reference/configuration.md for what to create`,
        );
      await this.#create();
    }
    await this.#check();
    this.#connections.listen(channelOf(this.#table), () => {
      for (const hint of this.#hints) hint();
    });
  }

  /** A schema that the role may not use is left out of its search path: a second, empty store would be created. */
  async #exists(): Promise<boolean> {
    const { rows } = await this.#connections.query({ text: FIND_TABLE, values: [this.#names.values, this.#table] });
    const { found, denied } = rows[0] as { readonly found: boolean; readonly denied: string | null };
    if (!found && denied !== null)
      throw new Refused('permissions', `the table ${this.#table} is in the schema ${denied}, whose USAGE is denied`);
    return found;
  }

  /** All nodes may start at once: one creates, the others wait and find it done. */
  async #create(): Promise<void> {
    const body = createTables(this.#names).join(';\n');
    await this.#connections.query({
      text: `DO $create$ BEGIN
        PERFORM pg_advisory_xact_lock(hashtext('${this.#names.channel}'));
        IF to_regclass('${this.#names.values}') IS NULL THEN ${body}; END IF;
      EXCEPTION WHEN duplicate_table THEN NULL;
      END $create$`,
    });
  }

  async #check(): Promise<void> {
    const { rows } = await this.#connections.query({ text: this.#sql.format }).catch((error: unknown) => {
      if (!isUndefinedName(error)) throw error;
      throw new StorageError(
        'corrupt',
        `the table ${this.#table} is not a Coffer table, or its _head and _feed tables cannot be read (${error.message})`,
        { cause: error },
      );
    });
    const format = (rows[0] as { readonly format: number | null }).format ?? undefined;
    if (format !== FORMAT)
      throw new StorageError(
        'corrupt',
        `the table ${quoted(`${this.#table}_head`)} should hold one row of format ${String(FORMAT)}, and holds ${format === undefined ? 'none' : `format ${String(format)}`}`,
      );
  }

  async head(): Promise<Head> {
    const { rows } = await this.#express.query({ name: `head ${this.#table}`, text: this.#sql.head });
    return headOf(rows[0] as HeadRow);
  }

  async get(key: string): Promise<Dated<Uint8Array | undefined>> {
    const { head, tailHash } = columnsOf(key);
    const { rows } = await this.#connections.query({
      name: `get ${this.#table}`,
      text: this.#sql.get,
      values: [head, tailHash],
    });
    const row = rows[0] as { readonly value: Buffer | null; readonly idx: string | null };
    return { value: row.value ?? undefined, index: storedCount(row.idx) ?? 0 };
  }

  async list(prefix: string, options: ListOptions): Promise<Dated<string[]>> {
    const { rows } = await this.#connections.query({
      name: `list ${this.#table}`,
      text: this.#sql.list,
      values: [
        startOfListing(prefix, options.after),
        Buffer.byteLength(prefix),
        endOfFolder(prefix) ?? BEYOND_ALL,
        options.limit ?? null,
      ],
    });
    const { keys, idx } = rows[0] as { readonly keys: Buffer[]; readonly idx: string | null };
    return { value: keys.map((key) => nameIn(prefix, key)), index: storedCount(idx) ?? 0 };
  }

  async keys({ from, to, limit }: KeyRange): Promise<Dated<string[]>> {
    const first = columnsOf(from);
    const last = columnsOf(to);
    const { rows } = await this.#connections.query({
      name: `keys ${this.#table}`,
      text: this.#sql.keys,
      values: [first.head, first.tail, last.head, last.tail, limit ?? null],
    });
    const { keys, idx } = rows[0] as { readonly keys: Buffer[]; readonly idx: string | null };
    return { value: keys.map((key) => key.toString()), index: storedCount(idx) ?? 0 };
  }

  async commit({ id, epoch, after, batches, changes }: Group): Promise<boolean> {
    const puts: Uint8Array[][] = [[], [], [], []];
    const gone: Buffer[][] = [[], []];
    for (const [key, value] of changes) {
      const { head, tail, tailHash } = columnsOf(key);
      if (value === undefined) {
        gone[0]?.push(head);
        gone[1]?.push(tailHash);
      } else {
        puts[0]?.push(head);
        puts[1]?.push(tailHash);
        puts[2]?.push(tail);
        puts[3]?.push(value);
      }
    }
    const { rows } = await this.#express.query({
      name: `commit ${this.#table}`,
      text: this.#sql.commit,
      values: [epoch, after, batches.length, id, encodeKeys(batches), ...puts.map(byteaArray), ...gone.map(byteaArray)],
      ...WRITE,
    });
    return (rows[0] as WriteRow).done;
  }

  async claim(epoch: Epoch): Promise<Head> {
    await this.#express.query({ text: this.#sql.claim, values: [epoch], ...WRITE });
    return this.head();
  }

  async feed(after: number): Promise<Feed> {
    const { rows } = await this.#express.query({
      name: `feed ${this.#table}`,
      text: this.#sql.feed,
      values: [after],
    });
    const found = rows as FeedRow[];
    return {
      head: headOf(found[0] as FeedRow),
      groups: found.flatMap(({ last, first, id, batches }) =>
        last === null ? [] : [readGroup({ last, first, id, batches: batches && parseStored(batches) })],
      ),
    };
  }

  async holds({ id, after }: Pick<Group, 'id' | 'after'>): Promise<boolean> {
    const { rows } = await this.#express.query({ text: this.#sql.holds, values: [after, id], ...WRITE });
    return (rows[0] as WriteRow).done;
  }

  async trim(upTo: number): Promise<void> {
    await this.#express.query({ text: this.#sql.trim, values: [upTo], writes: true });
  }

  async nowMs(): Promise<number> {
    const { rows } = await this.#express.query({ text: NOW });
    return Number((rows[0] as { readonly ms: string }).ms);
  }

  onHint(listener: () => void): void {
    this.#hints.add(listener);
  }

  async close(): Promise<void> {
    await Promise.all([this.#connections.close(), this.#express.close()]);
  }
}
