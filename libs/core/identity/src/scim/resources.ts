import { namespaceIdOf } from '@coffer/core-records';
import { mapInSlices } from '@coffer/kernel';
import type { Fields, FieldValues, OtherPath, PathLookup, RequestContext, Response } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { transactionOf } from '../identity-paths.ts';
import type { IdentityPathDeps } from '../identity-paths.ts';
import type { IndexReader } from '../reader.ts';
import { asOperation } from '../stored-paths.ts';
import { wantedBy } from './attributes.ts';
import type { Resource, Selection, Wanted } from './attributes.ts';
import { directoryOf, locationOf } from './directory.ts';
import { patchesOf, respelledIn } from './patches.ts';
import type { Patch } from './patches.ts';
import type { ScimClient } from './records.ts';
import { ScimFault, listAnswer, noContent, scimAnswer } from './scim-answer.ts';
import { search, withRoom } from './search.ts';
import type { Searchable, Searched, SearchValues } from './search.ts';

const everything: Wanted = () => true;

/** A kind of resource that directories keep here. `V`: what they say of one. */
export interface ResourceKind<T extends Searchable, V, F extends Fields> extends Searched<T> {
  readonly place: 'Users' | 'Groups';
  readonly fields: F;
  /** All of a resource as it was sent; what is left out has its default. @throws ScimFault */
  readonly sent: (fields: FieldValues<F>, before: V | undefined) => V;
  readonly valuesOf: (reader: IndexReader, clientId: string, one: T) => V | Promise<V>;
  /** @throws ScimFault */
  readonly patched: (values: V, patch: Patch) => V;
  /** Makes one, or changes `before`. @throws ScimFault; RequestError `bad-request` */
  readonly save: (
    deps: IdentityPathDeps,
    client: ScimClient,
    values: V,
    before: T | undefined,
    context: RequestContext,
  ) => Promise<T>;
  /**
   * Returns the identity paths that a request reaches.
   *
   * @param values what it writes; undefined for a read or a deletion
   */
  readonly pathsOf: (
    deps: IdentityPathDeps,
    before: T | undefined,
    values: V | undefined,
    lookup: PathLookup,
  ) => Promise<readonly OtherPath[]>;
  readonly remove: (deps: IdentityPathDeps, tx: Transaction, one: T) => Promise<void>;
  readonly describe: (
    deps: IdentityPathDeps,
    reader: IndexReader,
    one: T,
    context: RequestContext,
    isWanted: Wanted,
  ) => Promise<Resource>;
}

/** What directories do with their resources (RFC 7644, section 3). All of it throws `ScimFault`. */
export class Resources<T extends Searchable, V, F extends Fields> {
  readonly #deps: IdentityPathDeps;
  readonly #kind: ResourceKind<T, V, F>;

  constructor(deps: IdentityPathDeps, kind: ResourceKind<T, V, F>) {
    this.#deps = deps;
    this.#kind = kind;
  }

  async list(sent: SearchValues & Selection, context: RequestContext): Promise<Response> {
    const { reader } = this.#deps.service();
    const { id } = await directoryOf(context);
    const { total, startIndex, resources } = await search(this.#kind, reader, id, sent);
    const isWanted = wantedBy(this.#kind.schema, sent);
    const page = isWanted('members') ? withRoom(resources) : resources;
    const shown = await mapInSlices(page, (one) => this.#kind.describe(this.#deps, reader, one, context, isWanted));
    return listAnswer(shown, total, startIndex);
  }

  async create(sent: FieldValues<F>, context: RequestContext): Promise<Response> {
    const client = await directoryOf(context);
    const one = await this.#kind.save(this.#deps, client, this.#sent(sent, undefined, context), undefined, context);
    return this.#written(one, context, 201);
  }

  async read(id: string, selection: Selection, context: RequestContext): Promise<Response> {
    const one = await this.#find(await directoryOf(context), id, context);
    const isWanted = wantedBy(this.#kind.schema, selection);
    return scimAnswer(await this.#kind.describe(this.#deps, transactionOf(context), one, context, isWanted));
  }

  replace(id: string, sent: FieldValues<F>, context: RequestContext): Promise<Response> {
    return this.#change(id, context, (before) => this.#sent(sent, before, context));
  }

  patch(id: string, operations: readonly unknown[], context: RequestContext): Promise<Response> {
    return this.#change(id, context, (before) => this.#patched(operations, before));
  }

  /** See `PathSpec.storedPaths`. It throws no `ScimFault`: the handler reports invalid input. */
  async storedPaths(
    sent: FieldValues<F>,
    { id, operations = [] }: { readonly id?: string; readonly operations?: readonly unknown[] },
    lookup: PathLookup,
  ): Promise<readonly OtherPath[]> {
    const { operation } = lookup.request;
    const one = id === undefined ? undefined : await this.#kind.byId(transactionOf(lookup), id);
    const isOwnedHere = one?.scim && namespaceIdOf(one.id) === lookup.request.namespace.id;
    if (id !== undefined && !isOwnedHere) return [];
    if (operation === 'read' || operation === 'delete')
      return asOperation(operation, await this.#kind.pathsOf(this.#deps, one, undefined, lookup));
    const before = one?.scim && (await this.#kind.valuesOf(transactionOf(lookup), one.scim.clientId, one));
    let values: V | undefined;
    try {
      values = before && operation === 'patch' ? this.#patched(operations, before) : this.#sent(sent, before, lookup);
    } catch (error) {
      if (!(error instanceof ScimFault)) throw error;
    }
    return asOperation('update', await this.#kind.pathsOf(this.#deps, one, values, lookup));
  }

  async remove(id: string, context: RequestContext): Promise<Response> {
    const one = await this.#find(await directoryOf(context), id, context);
    await this.#kind.remove(this.#deps, transactionOf(context), one);
    this.#kind.index.strike(transactionOf(context), one);
    return noContent;
  }

  #patched(operations: readonly unknown[], before: V): V {
    return patchesOf(this.#kind.schema, operations).reduce<V>(this.#kind.patched, before);
  }

  #sent(sent: FieldValues<F>, before: V | undefined, { request }: PathLookup): V {
    const { schema, fields, patched } = this.#kind;
    return respelledIn(schema, Object.keys(fields), request.data).reduce<V>(patched, this.#kind.sent(sent, before));
  }

  async #change(id: string, context: RequestContext, valuesOf: (before: V) => V): Promise<Response> {
    const client = await directoryOf(context);
    const one = await this.#find(client, id, context);
    const values = valuesOf(await this.#kind.valuesOf(transactionOf(context), client.id, one));
    return this.#written(await this.#kind.save(this.#deps, client, values, one, context), context, 200);
  }

  /** @throws ScimFault 404 also for what another directory owns */
  async #find(client: ScimClient, id: string, context: RequestContext): Promise<T> {
    const one = await this.#kind.byId(transactionOf(context), id);
    if (one?.scim?.clientId !== client.id) throw new ScimFault(404, `resource "${id}" not found`);
    return one;
  }

  async #written(one: T, context: RequestContext, status: number): Promise<Response> {
    const body = await this.#kind.describe(this.#deps, transactionOf(context), one, context, everything);
    return scimAnswer(body, status, locationOf(this.#deps, context, `${this.#kind.place}/${one.id}`));
  }
}
