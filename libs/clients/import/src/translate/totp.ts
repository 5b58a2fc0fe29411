import { numberOf } from '../go-values.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';

interface OldKey {
  readonly key: string;
  readonly issuer: string;
  readonly account_name: string;
  readonly period: unknown;
  readonly algorithm: unknown;
  readonly digits: unknown;
  readonly skew: unknown;
}

/** Hashes of codes, by the numbers that are stored. */
export const ALGORITHMS = ['SHA1', 'SHA256', 'SHA512'];

export const totp: MountTranslator = {
  table: 'mounts',
  types: ['totp'],
  async *translate(entries, mount) {
    for await (const [name, old] of entries.each<OldKey>('key/')) {
      yield {
        what: 'keys',
        path: `${apiPath(mount)}keys/${name}`,
        body: {
          key: old.key,
          issuer: old.issuer,
          account_name: old.account_name,
          period: numberOf(old.period),
          algorithm: ALGORITHMS[numberOf(old.algorithm)],
          digits: numberOf(old.digits),
          skew: numberOf(old.skew),
        },
      };
    }
  },
};
