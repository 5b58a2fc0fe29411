import { guideSetting } from '../guide-setting.ts';

export const KEY_TYPE = guideSetting('Key type', {
  enum: ['ec', 'rsa', 'ed25519'],
  description: 'ec is P-256, and rsa has 2048 bits. The private key never leaves Coffer.',
});

export const DOMAINS = guideSetting(
  'Permitted DNS domains',
  { type: 'array', items: { type: 'string' }, description: 'Optional name constraints of the intermediate CA.' },
  false,
);

/** The default lifetime of an intermediate CA: five years. */
export const INTERMEDIATE_TTL = '43800h';
