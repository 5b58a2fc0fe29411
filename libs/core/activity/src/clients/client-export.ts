import type { Identity } from '@coffer/core-api';
import type { ParsingBackend } from '@coffer/storage';
import { namespaceIdOf } from '@coffer/core-records';
import { allClients } from './census.ts';
import type { Cohort } from './census.ts';
import type { ClientPlacesDeps, NamedPlace } from './client-places.ts';
import type { ClientRecord, MonthOfUse } from './client-records.ts';
import { timeText } from './months.ts';
import { isInPeriod } from './report.ts';
import type { Period } from './report.ts';

export interface ClientExportDeps extends ClientPlacesDeps {
  readonly backend: ParsingBackend;
  readonly identity: () => Pick<Identity, 'entity'>;
}

type Texts = Readonly<Record<string, string>>;

/** A client as Vault exports it. */
export interface ExportedClient {
  readonly [column: string]: string | boolean | readonly string[] | Texts;
}

/**
 * The clients of a period, each with its first use in it, in the order of their first months. They are read anew for
 * each month, so that they need no memory however many they are.
 */
export class ClientExport {
  readonly #deps: ClientExportDeps;
  readonly #period: Period;
  readonly #places: ReadonlyMap<string, NamedPlace>;
  /** In which there are new clients. */
  readonly #months: readonly string[];

  /** @param cohorts all there are */
  constructor(
    deps: ClientExportDeps,
    period: Period,
    places: ReadonlyMap<string, NamedPlace>,
    cohorts: readonly Cohort[],
  ) {
    this.#deps = deps;
    this.#period = period;
    this.#places = places;
    const months = cohorts
      .filter(({ namespaceId }) => places.has(namespaceId))
      .map(({ months: seen }) => seen.find((month) => isInPeriod(month, period))?.month ?? '');
    this.#months = [...new Set(months)].filter((month) => month !== '').sort();
  }

  get isEmpty(): boolean {
    return this.#months.length === 0;
  }

  async *clients(): AsyncGenerator<ExportedClient> {
    for (const wanted of this.#months) yield* this.unordered((month) => month === wanted);
  }

  /** The same in no order, read once. @param isWanted asked for the month of each client's first use */
  async *unordered(isWanted: (month: string) => boolean = () => true): AsyncGenerator<ExportedClient> {
    for await (const client of allClients(this.#deps.backend)) {
      const place = this.#places.get(client.namespaceId);
      const first = client.months.find((month) => isInPeriod(month, this.#period));
      if (place && first && isWanted(first.month)) yield await this.#describe(client, first, place);
    }
  }

  async #describe(client: ClientRecord, first: MonthOfUse, place: NamedPlace): Promise<ExportedClient> {
    const entity = client.kind === 'entity' ? await this.#deps.identity().entity(client.id) : undefined;
    // Not the groups of other tenants.
    const isVisible = (id: string): boolean =>
      [client.namespaceId, namespaceIdOf(client.id)].includes(namespaceIdOf(id));
    const alias = entity?.aliases.find(({ mountAccessor }) => mountAccessor === first.mount);
    const mount = place.mount(first.mount);
    return {
      entity_name: entity?.name ?? '',
      entity_alias_name: alias?.name ?? '',
      client_id: client.id,
      client_type: client.kind,
      local_entity_alias: false,
      namespace_id: client.namespaceId,
      namespace_path: place.path,
      mount_accessor: first.mount,
      mount_path: mount.path,
      mount_type: mount.type,
      timestamp: timeText(Math.floor(first.firstMs / 1000) * 1000),
      policies: entity?.policies ?? [],
      entity_metadata: entity?.metadata ?? {},
      entity_alias_metadata: alias?.metadata ?? {},
      entity_alias_custom_metadata: alias?.customMetadata ?? {},
      entity_group_ids: entity?.groups.map(({ id }) => id).filter(isVisible) ?? [],
    };
  }
}
