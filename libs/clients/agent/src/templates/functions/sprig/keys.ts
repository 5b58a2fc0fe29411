import { generateKeyPairSync } from 'node:crypto';
import { TemplateError } from '@coffer/go-template';
import type { GoList, TemplateFunction, Value } from '@coffer/go-template';
import type { Query } from '../../../secrets/query.ts';
import type { AgentWorld } from '../../../world.ts';
import { of } from '../define.ts';
import type { Functions } from '../define.ts';
import type { Look } from '../secrets.ts';
import type * as Certificates from './certificates.ts';

function privateKeyOf(type: string): Value {
  const format = 'pem';
  if (type === 'rsa' || type === '')
    return String(generateKeyPairSync('rsa', { modulusLength: 4096 }).privateKey.export({ type: 'pkcs1', format }));
  if (type === 'ecdsa')
    return String(generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'sec1', format }));
  if (type === 'ed25519') return String(generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format }));
  throw new TemplateError('expected the type rsa, ecdsa or ed25519');
}

let certificates: typeof Certificates | undefined;

/** The code for certificates is large and rarely needed. A template waits for it as for a secret. */
const LOADING: Query = {
  key: 'code for certificates',
  needsNoToken: true,
  ask: async () => {
    certificates = await import('./certificates.ts');
    return { value: true, answer: {} };
  },
};

const LIST = '[]interface {}';

/** The functions of sprig that make keys and certificates. */
export function sprigKeys(look: Look, world: AgentWorld): Functions {
  const made = (wanted: Certificates.Wanted): Value => look(LOADING) && certificates?.certificateOf(wanted, world);
  /** @param more what follows the days: the issuer, the key, or both */
  const leaf = (...more: readonly ('issuer' | 'key')[]): TemplateFunction => ({
    parameters: ['string', LIST, LIST, 'int', ...more.map((what) => (what === 'key' ? 'string' : 'any'))],
    run: (name, addresses, hosts, days, ...given) =>
      made({
        name: String(name),
        addresses: (addresses ?? []) as GoList,
        hosts: (hosts ?? []) as GoList,
        days: days as bigint,
        signer: more.includes('issuer') ? { issuer: given[0] } : 'self',
        key: more.includes('key') ? String(given.at(-1)) : undefined,
      }),
  });
  const authority = (name: string, days: bigint, key?: string): Value =>
    made({ name, days, key, addresses: [], hosts: [], signer: 'authority' });
  return {
    sprig_buildCustomCert: of(
      ['string', 'string'],
      (cert, key) => look(LOADING) && certificates?.customCertificate(cert, key),
    ),
    sprig_genCA: of(['string', 'int'], authority),
    sprig_genCAWithKey: of(['string', 'int', 'string'], authority),
    sprig_genPrivateKey: of(['string'], privateKeyOf),
    sprig_genSelfSignedCert: leaf(),
    sprig_genSelfSignedCertWithKey: leaf('key'),
    sprig_genSignedCert: leaf('issuer'),
    sprig_genSignedCertWithKey: leaf('issuer', 'key'),
  };
}
