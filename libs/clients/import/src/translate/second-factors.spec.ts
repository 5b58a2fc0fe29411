import { message } from '../source/old-server.fixture.ts';
import { Entries } from './entries.ts';
import type { Found } from './found.ts';
import { Moved } from './moved.ts';
import { factorRules } from './second-factors.ts';

const METHODS = 'sys/login-mfa/method/';
const RULES = 'sys/login-mfa/enforcement/';

describe('rules of second factors', () => {
  const stored = new Map([
    [`${RULES}1`, message({ 1: 'both', 3: ['codes', 'calls'], 5: 'userpass' })],
    [`${RULES}2`, message({ 1: 'calls', 3: 'calls', 5: 'ldap' })],
    [`${METHODS}calls`, message({ 1: 'duo', 3: 'calls', 8: message({ 1: 'a' }) })],
    [`${METHODS}codes`, message({ 1: 'totp', 3: 'codes', 6: message({ 2: 30 }) })],
  ]);

  async function translated(entries: ReadonlyMap<string, Uint8Array>): Promise<readonly Found[]> {
    const get = (key: string) => Promise.resolve(entries.get(key));
    const all = new Entries({ keys: [...entries.keys()].sort(), get, close: () => Promise.resolve() });
    const found: Found[] = [];
    for await (const one of factorRules.translate(all.within(RULES), new Moved(), all))
      found.push('left' in one || typeof one.body !== 'function' ? one : { ...one, body: one.body() });
    return found;
  }

  it('keep all their methods', async () => {
    expect(await translated(stored)).toMatchObject([
      { path: 'identity/mfa/login-enforcement/both', body: { mfa_method_ids: ['codes', 'calls'] } },
      { path: 'identity/mfa/login-enforcement/calls', body: { mfa_method_ids: ['calls'] } },
    ]);
  });
});
