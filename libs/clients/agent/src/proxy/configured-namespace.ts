import { toBytesText } from '@coffer/go-template';
import { pathOf } from './forward.ts';
import type { Forwarded } from './forward.ts';
import { Refusal } from './refusal.ts';

/** The names in the path of a namespace. */
export const segmentsOf = (path: string): readonly string[] => path.split('/').filter((name) => name !== '');

/** The namespace header of a request; '' without one. */
export const namespaceOf = ({ headers }: Forwarded): string => String(headers['x-vault-namespace'] ?? '');

/** `prepend_configured_namespace`: the namespace that a client names is one below ours. @throws Refusal */
export function belowNamespace(request: Forwarded, configured: string): Forwarded {
  const own = segmentsOf(toBytesText(configured));
  if (own.length === 0) return request;
  const asked = segmentsOf(namespaceOf(request));
  if ([...asked, ...segmentsOf(pathOf(request.url))].includes('..'))
    throw new Refusal(
      400,
      'expected a namespace and a path without "..": requests stay below the configured namespace',
    );
  return { ...request, headers: { ...request.headers, 'x-vault-namespace': `${[...own, ...asked].join('/')}/` } };
}
