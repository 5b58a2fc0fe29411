import type { ApiDocument } from './api-document.ts';
import { firstSettings, isBuiltIn, mountBody, mountingPath } from './mounting.ts';

const content = { 'application/json': { schema: { $ref: '#/components/schemas/Tune' } } };
const text = { type: 'string' } as const;
const DOCUMENT: ApiDocument = {
  paths: {
    '/sys/mounts/{path}/tune': { post: { requestBody: { content } } },
    '/sys/auth/{path}/tune': { post: { requestBody: { content } } },
  },
  components: {
    schemas: {
      Tune: { properties: { token_type: text, max_lease_ttl: text, listing_visibility: text, description: text } },
    },
  },
};

const namesFor = (kind: 'secret' | 'auth', type: string): readonly string[] =>
  firstSettings(DOCUMENT, kind, type).map(({ name }) => name);

describe('a new mount', () => {
  it('is asked for the declared settings that people set first', () => {
    expect(namesFor('secret', 'pki')).toEqual(['description', 'max_lease_ttl']);
    expect(namesFor('secret', 'kv')).toEqual(['version', 'description', 'max_lease_ttl']);
    expect(namesFor('auth', 'userpass')).toEqual(['description', 'max_lease_ttl']);
  });

  it('is sent its settings where the API takes them', () => {
    const bodyFor = (type: string, ...typed: [string, string][]): unknown =>
      mountBody({ kind: 'secret', type, fields: firstSettings(DOCUMENT, 'secret', type), typed: new Map(typed) });
    expect(bodyFor('kv')).toEqual({ type: 'kv', options: { version: '2' }, config: {} });
    expect(bodyFor('kv', ['version', '1'])).toMatchObject({ options: { version: '1' } });
    // The version was typed while another type was chosen.
    expect(bodyFor('pki', ['version', '1'], ['description', 'ours'], ['max_lease_ttl', '9h'])).toEqual({
      type: 'pki',
      description: 'ours',
      config: { max_lease_ttl: '9h' },
    });
  });

  it('is ended where it was made', () => {
    expect(mountingPath('team/pki/')).toBe('sys/mounts/team/pki');
    expect(mountingPath('auth/userpass/')).toBe('sys/auth/userpass');
    expect(['ns_system', 'token', 'kv'].map(isBuiltIn)).toEqual([true, true, false]);
  });
});
