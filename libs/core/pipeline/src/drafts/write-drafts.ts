import { MountView } from '@coffer/core-api';
import type { Acl } from '@coffer/core-api';
import type { MountEvent } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { refuseGone } from '../stages/namespace.stage.ts';
import type { Draft } from './drafter.ts';
import type { Licence } from './licence.ts';

/** A draft that is in a transaction. */
export interface WrittenDraft<D> {
  readonly draft: D;
  /** The keys that it has read, and writes. */
  readonly changed: readonly string[];
}

/** The keys of the whole store that a draft is made from. @param rest see `DraftOrder` */
export function keysReadFor({ reads, terms }: Licence, rest: string): string[] {
  return reads({ [terms.restName]: rest }).map((key) => terms.storagePrefix + key);
}

/**
 * Puts those drafts into a transaction that the handler would have made in it. The caller has to find afterwards that
 * the licence holds.
 *
 * @throws RequestError, StorageError: as on the whole way
 */
export async function writeDrafts<D extends Draft>(
  transaction: Transaction,
  licence: Licence,
  drafts: readonly D[],
): Promise<WrittenDraft<D>[]> {
  const { services, route, token, request } = licence;
  await refuseGone(licence, services, transaction);
  if (!(await services.tokens.stillGood(transaction, token)) || !serves(licence)) return [];
  const acl = await services.policies.aclFor(token, request.connection.remoteAddress);
  const isHeard = await services.events.isHeard(transaction);
  const written: WrittenDraft<D>[] = [];
  const touched = new Set<string>();
  for (const draft of drafts) {
    if (!isAllowed(licence, acl, draft)) continue;
    const read = keysReadFor(licence, draft.rest);
    const { ops, stamps } = draft;
    // One that would have to wait for other writers must not hold up the rest.
    const isCurrent = (key: string, at: number): boolean =>
      services.records.holds(key, stamps[at] ?? 0) && !touched.has(key) && !services.transactor.isContended(key);
    if (!read.every(isCurrent) || ops.some(({ key }) => touched.has(key))) continue;
    for (const key of read) transaction.dependOn(key);
    for (const op of ops) {
      touched.add(op.key);
      if (op.kind === 'put') transaction.putSealed(op.key, op.value);
      else transaction.delete(op.key);
    }
    written.push({ draft, changed: read.filter((key) => touched.has(key)) });
  }
  if (isHeard) {
    const view = new MountView(transaction, route.mount.storagePrefix);
    for (const { draft } of written)
      for (const event of JSON.parse(draft.events) as MountEvent[]) await route.mount.context.events.send(view, event);
  }
  return written;
}

/** Whether the licence's instance of the mount takes requests. */
function serves({ services, request, route: { mount } }: Licence): boolean {
  const { entry, unavailable, starting } = mount;
  if (entry.tainted || unavailable !== undefined || starting) return false;
  return services.router.mount(request.namespace, request.path) === mount;
}

/** The licence's folder is what allows it, whatever was sent. The rules are asked about the path all the same. */
function isAllowed(licence: Licence, acl: Acl, { rest, ops }: Draft): boolean {
  const { request, terms } = licence;
  const path = licence.base + rest;
  if (!path.startsWith(licence.folder) || path.endsWith('/')) return false;
  const { allowed, onlyAs, controlGroup } = acl.decide(request.namespace, path, 'update', request.data, undefined);
  return allowed && !onlyAs && !controlGroup && ops.every(({ key }) => key.startsWith(terms.storagePrefix));
}
