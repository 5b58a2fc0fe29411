import { Entries } from './entries.ts';
import type { Step } from './found.ts';
import type { OldMount } from './mount.ts';
import { Moved } from './moved.ts';
import { ssh } from './ssh.ts';

it("keeps a role's limits on key types and lengths, which Vault stores under another name than its API has", async () => {
  const role = { key_type: 'ca', allowed_user_key_types_lengths: { rsa: [3072, 4096] } };
  const get = (key: string) => Promise.resolve(key === 'roles/ops' ? Buffer.from(JSON.stringify(role)) : undefined);
  const entries = new Entries({ keys: ['roles/ops'], get, close: () => Promise.resolve() });
  const mount = { table: 'mounts', path: 'ssh/' } as OldMount;
  const bodies: unknown[] = [];
  for await (const found of ssh.translate(entries, mount, new Moved(), entries)) {
    const { body } = found as Step;
    bodies.push(typeof body === 'function' ? body() : body);
  }
  expect(bodies).toEqual([expect.objectContaining({ allowed_user_key_lengths: { rsa: [3072, 4096] } })]);
});
