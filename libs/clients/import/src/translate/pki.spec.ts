import { Entries } from './entries.ts';
import type { Step } from './found.ts';
import type { OldMount } from './mount.ts';
import { Moved } from './moved.ts';
import { pki } from './pki.ts';

const STORED: Readonly<Record<string, unknown>> = {
  'config/issuer/a': { id: 'a', certificate: '', usage: 15, not_after_behavior: 0, revoked: false },
  'config/issuer/b': { id: 'b', certificate: '', usage: 13, not_after_behavior: 0, revoked: true },
};

it('revokes an issuer that the other server had revoked, so that the list of its signer goes on naming it', async () => {
  const get = (key: string) => Promise.resolve(key in STORED ? Buffer.from(JSON.stringify(STORED[key])) : undefined);
  const entries = new Entries({ keys: Object.keys(STORED), get, close: () => Promise.resolve() });
  const paths: string[] = [];
  for await (const found of pki.translate(
    entries,
    { table: 'mounts', path: 'pki/' } as OldMount,
    new Moved(),
    entries,
  )) {
    const { path, ifMade } = found as Step;
    ifMade?.({ imported_issuers: [`new-${String(paths.length)}`] });
    paths.push(typeof path === 'string' ? path : path());
  }
  expect(paths.slice(2)).toEqual(['pki/issuer/new-0', 'pki/issuer/new-1', 'pki/issuer/new-1/revoke']);
});
