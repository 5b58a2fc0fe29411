/** A CRL whose URL serves no current one. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { certify, revocationList } from '../../libs/testing/dist/certificates/index.js';
import { Cluster } from '../harness/cluster.mjs';
import { conditionTest } from './condition-test.mjs';

const HOUR_MS = 3_600_000;

conditionTest('crl-overdue', 'the URL serves an expired CRL', async (t) => {
  const authority = await certify('CN=root', { authority: true });
  let crl = await revocationList(authority, [], Date.now() - 2 * HOUR_MS);
  const server = createServer((_, response) => response.end(crl)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close());
  const cluster = await Cluster.start({ nodes: 2 });
  t.after(() => cluster.stop());
  const fetchCrl = () =>
    cluster.must('POST', 'team/auth/cert/crls/root', { url: `http://127.0.0.1:${server.address().port}/` });
  await cluster.must('POST', 'sys/namespaces/team');
  await cluster.must('POST', 'team/sys/auth/cert', { type: 'cert' });
  await fetchCrl();
  const repair = async ({ message }) => {
    assert.match(message, /auth\/cert\/crls\/root is overdue, and the logins that it covers fail from \d{4}/);
    crl = await revocationList(authority, []);
    await fetchCrl();
  };
  return { cluster, repair };
});
