import type { Infer } from '@coffer/sdk';
import type { NamedPlace } from './client-places.ts';
import type { ClientRecord } from './client-records.ts';
import type { countsShape, namespaceShape } from './responses.ts';

/** Clients by their kinds. */
class Counts {
  entities = 0;
  tokens = 0;

  get all(): number {
    return this.entities + this.tokens;
  }

  add(kind: ClientRecord['kind'], clients: number): void {
    if (kind === 'entity') this.entities += clients;
    else this.tokens += clients;
  }

  /** By the names of all versions of Vault. No secrets are synced here, and ACME accounts are not counted. */
  toJSON(): Infer<typeof countsShape> {
    return {
      distinct_entities: this.entities,
      entity_clients: this.entities,
      non_entity_tokens: this.tokens,
      non_entity_clients: this.tokens,
      acme_clients: 0,
      secret_syncs: 0,
      clients: this.all,
    };
  }
}

interface NamespaceCounts {
  readonly counts: Counts;
  /** By accessor. */
  readonly mounts: Map<string, Counts>;
}

const byClients = (a: { readonly counts: Counts }, b: { readonly counts: Counts }): number =>
  b.counts.all - a.counts.all;

/** Clients by namespace and auth method. Each counts once. */
export class Breakdown {
  readonly #namespaces = new Map<string, NamespaceCounts>();

  add(namespaceId: string, mount: string, kind: ClientRecord['kind'], clients: number): void {
    let namespace = this.#namespaces.get(namespaceId);
    if (!namespace) this.#namespaces.set(namespaceId, (namespace = { counts: new Counts(), mounts: new Map() }));
    let counts = namespace.mounts.get(mount);
    if (!counts) namespace.mounts.set(mount, (counts = new Counts()));
    namespace.counts.add(kind, clients);
    counts.add(kind, clients);
  }

  /**
   * Those with most clients first.
   *
   * @param limit of namespaces; the others are left out, and of the total, too
   */
  describe(places: ReadonlyMap<string, NamedPlace>, limit = Number.POSITIVE_INFINITY): DescribedClients {
    const total = new Counts();
    const namespaces = [...this.#namespaces]
      .map(([id, { counts, mounts }]) => ({ id, counts, mounts }))
      .sort(byClients)
      .slice(0, limit)
      .map(({ id, counts, mounts }) => {
        total.add('entity', counts.entities);
        total.add('non-entity-token', counts.tokens);
        const place = places.get(id);
        return {
          namespace_id: id,
          namespace_path: place?.path ?? '',
          counts: counts.toJSON(),
          mounts: [...mounts]
            .map(([accessor, of]) => ({ accessor, counts: of }))
            .sort(byClients)
            .map(({ accessor, counts: of }) => {
              const mount = place?.mount(accessor);
              return { mount_path: mount?.path ?? '', mount_type: `${mount?.type ?? ''}/`, counts: of.toJSON() };
            }),
        };
      });
    return { counts: total.toJSON(), namespaces };
  }
}

/** As answers show it. */
export interface DescribedClients {
  readonly counts: Infer<typeof countsShape>;
  readonly namespaces: readonly Infer<typeof namespaceShape>[];
}
