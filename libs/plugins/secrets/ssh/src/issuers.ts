import { badRequest, collection, singleton } from '@coffer/sdk';
import type { ManagedKeyRef, OtherPath, ReadableView, StorageView } from '@coffer/sdk';

/** A key that certifies others. */
export interface Issuer {
  /** May be empty. */
  readonly name: string;
  /** A line of `authorized_keys`, as it was sent. */
  readonly publicKey: string;
  /** PKCS #8 in base64; empty for a managed key. */
  readonly secret: string;
  readonly managedKey?: ManagedKeyRef;
}

export interface FoundIssuer {
  readonly id: string;
  readonly issuer: Issuer;
}

/** By their ids. */
export const issuers = collection<Issuer>('issuer/');
export const defaultIssuer = singleton<{ readonly id: string }>('config/issuers');

export async function allIssuers(view: ReadableView): Promise<readonly FoundIssuer[]> {
  const found: FoundIssuer[] = [];
  for (const id of await issuers.list(view)) {
    const issuer = await issuers.get(view, id);
    if (issuer) found.push({ id, issuer });
  }
  return found;
}

/** @param reference an id, a name, or `default`. @returns undefined where there is none */
export async function lookUpIssuer(view: ReadableView, reference: string): Promise<FoundIssuer | undefined> {
  const wanted = reference === 'default' ? ((await defaultIssuer.get(view))?.id ?? '') : reference;
  if (wanted === '') return undefined;
  const issuer = await issuers.get(view, wanted);
  if (issuer) return { id: wanted, issuer };
  return (await allIssuers(view)).find(({ issuer: { name } }) => name === wanted);
}

/** An issuer is reached by ID and by name, and the default one also as `default` and at `config/ca`. */
export async function pathsOfIssuer(view: ReadableView, reference: string): Promise<readonly OtherPath[]> {
  const found = await lookUpIssuer(view, reference);
  if (!found) return [];
  const paths = [`issuer/${found.id}`];
  if (found.issuer.name) paths.push(`issuer/${found.issuer.name}`);
  if (found.id === (await defaultIssuer.get(view))?.id) paths.push('issuer/default', 'config/ca');
  return paths.map((path) => ({ path }));
}

/** The same. @throws RequestError where there is none */
export async function findIssuer(view: ReadableView, reference: string): Promise<FoundIssuer> {
  const found = await lookUpIssuer(view, reference);
  if (found) return found;
  if (reference === 'default') throw badRequest('no default issuer currently configured');
  throw badRequest(`unable to find issuer for reference: ${reference}`);
}

/** @throws RequestError for a name that cannot be one, or is another's */
export async function checkIssuerName(view: ReadableView, name: string, ownId?: string): Promise<void> {
  if (name.toLowerCase() === 'default') throw badRequest("reserved keyword 'default' can not be used as issuer name");
  if (!/^\w(([\w-.]+)?\w)?$/.test(name)) throw badRequest('issuer name contained invalid characters');
  const taken = await lookUpIssuer(view, name);
  if (taken && taken.id !== ownId) throw badRequest('issuer name already in use');
}

/** Roles that name it are left without. @returns whether it was the default */
export async function removeIssuer(view: StorageView, id: string): Promise<boolean> {
  issuers.delete(view, id);
  const wasDefault = (await defaultIssuer.get(view))?.id === id;
  if (wasDefault) defaultIssuer.delete(view);
  return wasDefault;
}
