/* Issuers and keys are reached by ID, by name and as `default`. A rule for one of these holds for the others. */
import type { OtherPath, PathLookup } from '@coffer/sdk';
import { issuersConfig, lookUpIssuer } from './issuers.ts';
import { defaultKey, lookUpKey } from './keys.ts';

function referencesOf(id: string, name: string, defaultId: string | undefined): readonly string[] {
  const references = [id];
  if (name !== '') references.push(name);
  if (id === defaultId) references.push('default');
  return references;
}

/**
 * Returns the path under each reference to an issuer.
 *
 * @param end what follows the reference, with its slash
 */
export async function pathsOfIssuer({ view }: PathLookup, reference: string, end = ''): Promise<readonly OtherPath[]> {
  const found = await lookUpIssuer(view, reference);
  if (!found) return [];
  const config = await issuersConfig.get(view);
  return referencesOf(found.id, found.issuer.name, config?.defaultId).map((one) => ({ path: `issuer/${one}${end}` }));
}

export async function pathsOfKey({ view }: PathLookup, reference: string): Promise<readonly OtherPath[]> {
  const found = await lookUpKey(view, reference);
  if (!found) return [];
  const config = await defaultKey.get(view);
  return referencesOf(found.id, found.key.name, config?.id).map((one) => ({ path: `key/${one}` }));
}
