import { TemplateError, fromBytesText } from '@coffer/go-template';
import type { TemplateFunction, Value } from '@coffer/go-template';
import type { Query } from '../../secrets/query.ts';
import { listQuery, readQuery, writeQuery } from '../../secrets/query.ts';
import { PkiQuery } from '../../secrets/pki-query.ts';
import type { CertificateUse } from '../../secrets/pki-query.ts';
import type { AgentWorld } from '../../world.ts';
import { fileQuery } from './machine.ts';
import type { Functions } from './define.ts';

/** Looks for the value of a query; undefined where it is not there yet. */
export type Look = (query: Query) => { readonly value: Value } | undefined;

/** What certificates depend on beside the template itself. */
export interface Place extends CertificateUse {
  readonly sandboxPath: string | undefined;
}

/** `k=v` of a write. @throws TemplateError */
function pairsOf(texts: readonly string[]): Readonly<Record<string, string>> {
  const pairs = texts
    .filter((text) => text !== '')
    .map((text) => {
      const at = text.indexOf('=');
      if (at === -1) throw new TemplateError('not k=v pair: expected "=" in each argument after the path');
      return [text.slice(0, at).trim(), text.slice(at + 1).trim()] as const;
    });
  return Object.fromEntries(pairs);
}

/** @param missing the value while there is none */
const asking = (
  look: Look,
  missing: Value,
  queryOf: (path: string, ...more: readonly string[]) => Query,
): TemplateFunction => ({
  parameters: [],
  rest: 'string',
  run: (...given) => {
    const [path = '', ...more] = given.map((text) => fromBytesText(String(text)));
    // Lists and files without a name are empty; a secret has to have one.
    if (given.length === 0 || (path === '' && missing !== null)) return missing;
    return (look(queryOf(path, ...more)) ?? { value: missing }).value;
  },
});

/** Functions that ask the server, or the disk. */
export const secretFunctions = (look: Look, place: Place, world: AgentWorld): Functions => ({
  file: asking(look, '', (path) => fileQuery(path, place.sandboxPath)),
  pkiCert: asking(look, null, (path, ...pairs) => {
    const parameters = pairsOf(pairs);
    // Each retry would issue another certificate that cannot be read.
    if (parameters.format === 'pkcs12_bundle')
      throw new TemplateError('pkiCert reads only PEM: use the secret function for format=pkcs12_bundle');
    return new PkiQuery(path, parameters, place, world);
  }),
  secret: asking(look, null, (path, ...pairs) =>
    pairs.length === 0 ? readQuery(path) : writeQuery(path, pairsOf(pairs)),
  ),
  secrets: asking(look, [], listQuery),
});
