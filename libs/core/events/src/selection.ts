import { matchesAny } from '@coffer/glob';
import { withoutEndSlashes } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { EventRecord } from './event-record.ts';
import { operationOf } from './event-record.ts';
import { parseFilter } from './parse-filter.ts';
import type { Filter } from './parse-filter.ts';

/** What somebody asks for. */
export interface Wish {
  /** Types of events, in which `*` stands for any text. */
  readonly types: readonly string[];
  /** Namespaces below the own one, in which `*` stands for any text; the own one always counts. */
  readonly namespaces: readonly string[];
  /** See `parseFilter`; '' for all events. */
  readonly filter: string;
}

/** More make no sense, and each costs a comparison for each event. */
const PATTERNS_MAX = 20;

/** Which events somebody hears of. */
export class Selection {
  readonly #types: readonly string[];
  readonly #namespaces: readonly string[];
  readonly #filter: Filter;

  /** @throws RequestError `bad-request` for a filter that cannot be read, and for too many patterns */
  constructor(home: Pick<NamespaceRef, 'path'>, { types, namespaces, filter }: Wish) {
    if (types.length > PATTERNS_MAX || namespaces.length > PATTERNS_MAX)
      throw badRequest(`expected at most ${String(PATTERNS_MAX)} event types, and as many namespaces`);
    const below = namespaces.map((pattern) => pattern.replace(/^\/+/, '')).filter((pattern) => pattern !== '');
    this.#types = types;
    this.#namespaces = [home.path, ...below.map((pattern) => home.path + pattern)].map(withoutEndSlashes);
    this.#filter = parseFilter(filter);
  }

  has({ type, namespace, metadata, plugin }: EventRecord): boolean {
    const place = withoutEndSlashes(namespace.path);
    return (
      matchesAny(this.#namespaces, place) &&
      matchesAny(this.#types, type) &&
      this.#filter({
        event_type: type,
        operation: operationOf(type),
        source_plugin_mount: plugin.mount_path,
        data_path: metadata.data_path ?? '',
        namespace: namespace.path,
      })
    );
  }
}
