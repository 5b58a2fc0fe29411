import { ApiError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import { inParallel, messageOf, retryWhile, systemClock, withoutSlashes } from '@coffer/kernel';
import { differing, displayJson } from '@coffer/secret-files';
import type { Values } from '@coffer/secret-files';
import type { ReadableStore } from '@coffer/secret-store';
import { droppedVersions, kvPath, kvValues, mergeTags } from './kv-secret.ts';
import { ABSENT, KvTarget } from './kv-target.ts';
import type { Missing } from './kv-target.ts';
import type { Tags } from './mapping-rules.ts';
import { withSource } from './open-source.ts';
import type { Mapping, Source } from './read-config.ts';

/** What is printed of a secret. It never holds a value. */
export interface SecretReport {
  readonly source: string;
  readonly name: string;
  readonly destination: string;
  readonly path: string;
  status: 'create' | 'update' | 'created' | 'updated' | 'unchanged' | 'skipped' | 'conflict' | 'failed';
  reason?: string | undefined;
  warnings?: readonly string[];
}

interface Entry {
  readonly report: SecretReport;
  readonly target: KvTarget;
  /** Within the mount. */
  readonly path: string;
  readonly tags: Tags;
  /** Without `cas`, only tags are missing. */
  change?: { readonly values: Values; readonly cas: number | undefined; readonly losses: readonly string[] };
}

type Outcome = Pick<SecretReport, 'status' | 'reason' | 'warnings'>;
type Route = Mapping & { readonly target: KvTarget };

export interface PlanOptions {
  readonly client: ApiClient;
  readonly overwrite: boolean;
  readonly askHidden: (question: string) => Promise<string>;
  readonly progress: (line: string, isMilestone?: boolean) => void;
}

const CONCURRENCY = 8;
const NEW_KEY_WAIT_MS = 30_000;
/** Google's quotas are per minute, which is longer than the stores retry by themselves. */
const RATE_LIMIT_WAIT_MS = 90_000;

const isRateLimit = (error: Error): boolean => 'code' in error && error.code === 'quota-exceeded';

const isEqual = (a: Values | undefined, b: Values): boolean => a !== undefined && differing(a, b).length === 0;

const reasonOf = (error: unknown): string =>
  (error instanceof ApiError
    ? `${error.method} ${error.url}: ${String(error.status)} ${error.errors.join('; ')}`
    : messageOf(error)
  )
    .replaceAll(/\s+/g, ' ')
    .trim();

/** Keeps the values in memory, so that `apply` writes exactly what was confirmed. */
export class ImportPlan {
  /** Of whole sources and destinations. */
  readonly errors: string[] = [];
  readonly missing = new Map<KvTarget, readonly Missing[]>();
  readonly #entries: Entry[] = [];
  readonly #options: PlanOptions;

  constructor(options: PlanOptions) {
    this.#options = options;
  }

  get secrets(): readonly SecretReport[] {
    return this.#entries.map(({ report }) => report);
  }

  get pending(): readonly Entry[] {
    return this.#entries.filter(({ report }) => report.status === 'create' || report.status === 'update');
  }

  /** Compares the sources with KV. @throws if a destination cannot be used */
  async read(mappings: readonly Mapping[]): Promise<void> {
    const { client } = this.#options;
    const routes = mappings.map((mapping) => ({ ...mapping, target: new KvTarget(client, mapping.destination) }));
    for (const { target } of routes) this.missing.set(target, await target.missing());
    for (const [source, own] of Map.groupBy(routes, (route) => route.source))
      await withSource(source, this.#options, (store) => this.#readSource(source, store, own)).catch((error: unknown) =>
        this.errors.push(`source ${displayJson(source.name)}: ${reasonOf(error)}`),
      );
    const wanted = this.#entries.filter(({ report }) => report.status !== 'skipped');
    for (const group of Map.groupBy(wanted, ({ target, path }) => target.url + path).values()) {
      const reason = `${String(group.length)} secrets map to this path`;
      if (group.length > 1) for (const { report } of group) Object.assign(report, { status: 'conflict', reason });
    }
  }

  async #readSource(source: Source, store: ReadableStore, routes: readonly Route[]): Promise<void> {
    const { progress } = this.#options;
    const { signal } = new AbortController();
    const patiently = <T>(request: () => Promise<T>): Promise<T> =>
      retryWhile(isRateLimit, { clock: systemClock, limitMs: RATE_LIMIT_WAIT_MS, signal }, request);
    const list = () =>
      Array.fromAsync(store.list(signal), (secret, index) => {
        progress(`${source.name}: ${String(index + 1)} listed`);
        return [secret.name, secret] as const;
      });
    // AWS rejects the key of a new IAM user for some seconds.
    const limit = { clock: systemClock, limitMs: source.type === 'aws' && source.role ? NEW_KEY_WAIT_MS : 0, signal };
    const listed = new Map(
      await retryWhile(
        () => true,
        limit,
        () => patiently(list),
      ),
    );
    const entries: Entry[] = [];
    for (const { name, tags, isSynced } of [...listed.values()].sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const route = routes.find(({ matches }) => matches({ name, tags }));
      if (!route) continue;
      const { target, destination } = route;
      const path = withoutSlashes(route.rename(name));
      const place = { source: source.name, name, destination: destination.name, path: target.path + path };
      const entry: Entry = { report: { ...place, status: 'skipped' }, target, path, tags };
      this.#entries.push(entry);
      if (isSynced) entry.report.reason = 'created by secrets sync';
      else entries.push(entry);
    }
    progress(`${source.name}: ${String(listed.size)} listed, ${String(entries.length)} selected`, true);
    await this.#each(`Reading ${source.name}`, entries, async (entry) => {
      kvPath(entry.path);
      const value = await patiently(() => store.get(entry.report.name, signal));
      if (value === undefined) return { status: 'failed', reason: 'it has no enabled value in the source' };
      return this.#compare(entry, kvValues(value));
    });
  }

  async #compare(entry: Entry, values: Values): Promise<Outcome> {
    const { overwrite } = this.#options;
    const stored = this.missing.get(entry.target)?.length ? ABSENT : await entry.target.read(entry.path);
    const { metadata, warnings } = mergeTags(stored.metadata, entry.tags, overwrite);
    const hasValues = isEqual(stored.values, values);
    if (hasValues && isEqual(stored.metadata, metadata)) return { status: 'unchanged', warnings };
    if (!hasValues && stored.version > 0 && !overwrite)
      return {
        status: 'conflict',
        reason: `${stored.values ? 'differs' : 'deleted'} in KV: -overwrite adds a version, and max_versions may drop the oldest`,
      };
    const isOverwritten = !hasValues && stored.version > 0;
    const losses = isOverwritten ? droppedVersions(stored.version, await entry.target.history(entry.path)) : [];
    warnings.push(...losses);
    entry.change = { values, cas: hasValues ? undefined : stored.version, losses };
    return { status: stored.version === 0 ? 'create' : 'update', ...(hasValues && { reason: 'tags only' }), warnings };
  }

  async apply(): Promise<void> {
    for (const [target, planned] of this.missing) {
      try {
        // Checked again, since destinations can share a namespace or a mount.
        if (planned.length > 0) for (const missing of await target.missing()) await missing.create();
        this.missing.delete(target);
      } catch (error) {
        this.errors.push(`mount ${target.path}: ${reasonOf(error)}`);
      }
    }
    await this.#each('Writing', this.pending, (entry) => this.#write(entry));
  }

  async #write({ target, path, tags, change }: Entry): Promise<Outcome> {
    if (!change || this.missing.has(target)) return { status: 'failed', reason: 'the mount was not created' };
    const { values, cas, losses } = change;
    if (cas !== undefined) await target.write('data', path, { data: values, options: { cas } });
    const stored = await target.read(path);
    if (!isEqual(stored.values, values))
      return { status: 'failed', reason: 'KV returned another value when read back' };
    const { metadata, warnings } = mergeTags(stored.metadata, tags, this.#options.overwrite);
    try {
      if (!isEqual(stored.metadata, metadata)) await target.write('metadata', path, { custom_metadata: metadata });
    } catch (error) {
      return { status: 'failed', reason: `the value is stored, but not its tags: ${reasonOf(error)}` };
    }
    return { status: cas === 0 ? 'created' : 'updated', warnings: [...warnings, ...losses] };
  }

  /** A failure is recorded in the secret's report, and does not stop the others. */
  async #each(phase: string, entries: readonly Entry[], step: (entry: Entry) => Promise<Outcome>): Promise<void> {
    let done = 0;
    const run = async (entry: Entry): Promise<void> => {
      const outcome = await step(entry).catch((error: unknown) => ({ status: 'failed', reason: reasonOf(error) }));
      Object.assign(entry.report, outcome);
      this.#options.progress(`${phase}: ${String(++done)} of ${String(entries.length)}`, done === entries.length);
    };
    await inParallel(entries, run, CONCURRENCY);
  }
}
