import { parseUrl } from '@coffer/kernel';

/**
 * Takes the namespace out of a redirect URI: the provider knows one URI for all of them.
 *
 * @returns an empty namespace where there is none
 */
export function withoutNamespace(uri: string): { readonly uri: string; readonly namespace: string } {
  const url = parseUrl(uri);
  const namespace = url?.searchParams.get('namespace') ?? '';
  if (!url || namespace === '') return { uri, namespace: '' };
  url.searchParams.delete('namespace');
  return { uri: url.href, namespace };
}
