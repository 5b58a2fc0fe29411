import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { openEngine } from '@coffer/testing';
import { SLAPD_ADMIN, runSlapd } from '@coffer/testing/databases';
import { LdapEngine } from './ldap.engine.ts';

const BASE = 'dc=example,dc=com';

it('goes on to the next server where one takes connections and answers nothing, and tries that last then', async () => {
  let connections = 0;
  const silent = createServer((socket) => {
    connections++;
    socket.resume();
  }).listen(0, '127.0.0.1');
  await once(silent, 'listening');
  const slapd = await runSlapd({
    ldif: `dn: ${BASE}\nobjectClass: dcObject\nobjectClass: organization\ndc: example\no: Example\n`,
  });
  const engine = await openEngine(new LdapEngine());
  try {
    const ports = [(silent.address() as AddressInfo).port, slapd.port];
    await engine.update('config', {
      url: ports.map((port) => `ldap://127.0.0.1:${String(port)}`).join(','),
      binddn: SLAPD_ADMIN.dn,
      bindpass: SLAPD_ADMIN.password,
      userdn: BASE,
      connection_timeout: '3s',
      request_timeout: '10s',
    });
    await engine.update('check');
    await engine.update('check');
    expect(connections).toBe(1);
  } finally {
    await engine.close();
    silent.close();
    await slapd.program.remove();
  }
});
