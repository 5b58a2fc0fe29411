import type { MountContext } from '@coffer/sdk';
import { openEngine } from '@coffer/testing';
import { PkiEngine } from '../pki.engine.ts';
import type { Pki } from '../pki.ts';
import { configInEffect } from './acme-config.ts';

class Watched extends PkiEngine {
  mount: MountContext | undefined;

  override create(mount: MountContext): Pki {
    this.mount = mount;
    return super.create(mount);
  }
}

it('calls no address that the root namespace has closed since the mount allowed it', async () => {
  let opened = ['10.0.0.0/8', 'fd00::/8'];
  const type = new Watched();
  const engine = await openEngine(type, { system: { openedAddresses: () => opened } });
  const written = { allowed_internal_addresses: ['10.1.0.0/16', '10.2.0.0/16'], dns_resolver: '[fd00::53]:53' };
  await engine.update('config/acme', written);
  const inEffect = () => type.mount && configInEffect(type.mount);
  expect(await inEffect()).toMatchObject(written);
  opened = ['10.2.0.0/15'];
  expect(await inEffect()).toMatchObject({ allowed_internal_addresses: ['10.2.0.0/16'], dns_resolver: '' });
});

it('opens a permitted challenge range only as far as the root namespace has opened it', async () => {
  const type = new Watched();
  const engine = await openEngine(type, { system: { openedAddresses: () => ['10.0.0.0/8'] } });
  const permitted = ['10.1.0.0/16', '192.168.0.0/16'];
  await engine.update('config/acme', { challenge_permitted_ip_ranges: permitted });
  expect(await (type.mount && configInEffect(type.mount))).toMatchObject({
    allowed_internal_addresses: ['10.1.0.0/16'],
    challenge_permitted_ip_ranges: permitted,
  });
  for (const name of ['challenge_permitted_ip_ranges', 'challenge_excluded_ip_ranges'])
    await expect(engine.update('config/acme', { [name]: '10.0.0.0/33' })).rejects.toThrow(name);
});

it.each([
  [['0.0.0.0/0', '::/0', '::ffff:0:0/96', '10.0.0.0/7', '8.8.8.0/24'], []],
  [
    ['0.0.0.0/0', '10.1.0.0/16', 'fd00::/8'],
    ['10.1.0.0/16', 'fd00::/8'],
  ],
])('opens of the permitted ranges %j only the wholly private %j, with a warning', async (permitted, opened) => {
  const type = new Watched();
  const engine = await openEngine(type, { system: { openedAddresses: () => ['0.0.0.0/0', '::/0'] } });
  const response = await engine.update('config/acme', { challenge_permitted_ip_ranges: permitted });
  expect(await (type.mount && configInEffect(type.mount))).toMatchObject({ allowed_internal_addresses: opened });
  expect(response?.warnings ?? []).toEqual(opened.length > 0 ? [expect.stringContaining(opened.join(', '))] : []);
});
