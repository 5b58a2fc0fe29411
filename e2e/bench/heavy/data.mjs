import { roleWithTokens } from './deleted-role.mjs';

/** What operations need. It is created once, before the first that needs it. */
export const DATA = {
  entities: (site) =>
    site.create(10_000, 25, 64, async (name) => (await site.json('POST', 'identity/entity', { name })).data.id),
  keys: (site) =>
    site.create(100_000, 45, 128, async (name) => void (await site.send('PUT', `flat/customer-${name}`, { v: '1' }))),
  mounts: (site) => site.create(2000, 15, 4, (name) => site.send('POST', `sys/mounts/team-${name}`, { type: 'kv-v2' })),
  role: roleWithTokens,
  async revoked(site) {
    await site.send('POST', 'pki/config/crl', { auto_rebuild: true });
    await site.send('POST', 'pki/roles/any', { allow_any_name: true, key_type: 'ec', ttl: '4h' });
    return site.create(17_800, 45, 16, async (name) => {
      const { serial_number } = (await site.json('POST', 'pki/issue/any', { common_name: name })).data;
      await site.send('POST', 'pki/revoke', { serial_number });
    });
  },
  async namespaces(site) {
    const one = (name) => site.send('POST', `sys/namespaces/tenant-${name}`, {});
    const isOffered = await one('first').then(Boolean, (error) => !error.message.startsWith('404'));
    return isOffered ? site.create(2000, 10, 4, one) : [];
  },
};
