import { silentLog, systemClock } from '@coffer/kernel';
import { postgresqlStore } from '@coffer/storage-remote';
import { TestAuthority, runNewestPostgresql } from '../../databases/index.ts';
import type { CertificateFiles, RunningPostgresql } from '../../databases/index.ts';
import { openRemoteNode } from './remote-node.fixture.ts';

describe('connection parameters of the PostgreSQL storage', () => {
  let ca: TestAuthority;
  let files: CertificateFiles;
  let server: RunningPostgresql;

  beforeAll(async () => {
    ca = await TestAuthority.intermediate();
    const issued = await ca.issue('server');
    files = issued;
    server = await runNewestPostgresql(issued);
    server.run(`CREATE ROLE node LOGIN PASSWORD 'node-pw'; ALTER DATABASE postgres OWNER TO node`);
  });
  afterAll(async () => {
    await server.program.remove();
    ca.remove();
  });

  async function open(parameters: string): Promise<string> {
    const connectionUrl = `postgres://node:node-pw@127.0.0.1:${String(server.port)}/postgres?${parameters}`;
    const limits = { parallelMax: 2, idleMax: 1, connectRetries: 0 };
    const settings = { connectionUrl, ...limits, table: 'store', lockTable: 'store_lock', createsTables: true };
    const store = postgresqlStore(settings, systemClock, silentLog);
    try {
      await (await openRemoteNode(store, undefined)).close();
      return 'opened';
    } finally {
      await store.close();
    }
  }

  it("trust an intermediate CA or the server's own certificate", async () => {
    for (const file of [ca.caFile, files.certFile])
      expect(await open(`sslmode=verify-full&sslrootcert=${file}`)).toBe('opened');
  });

  it.each([
    'sslmode=no-verify&channel_binding=require',
    'sslmode=no-verify&sslnegotiation=direct',
    'require_auth=scram-sha-256&target_session_attrs=read-write&connect_timeout=20',
  ])('accept %s', async (parameters) => {
    expect(await open(parameters)).toBe('opened');
  });

  it.each([
    ['sslmode=disable&channel_binding=require', 'channel_binding: needs TLS'],
    ['sslmode=no-verify&channel_binding=require&user=coffer', 'channel_binding: the server'],
    ['require_auth=md5', 'require_auth: the server uses scram-sha-256'],
    ['requiressl=1', 'unable to get local issuer certificate'],
    ['sslrootcert=system', 'unable to get local issuer certificate'],
    ['gssencmode=require', 'gssencmode: not supported'],
    ['host=a,b', 'host: expected a single host'],
    ['sslcrldir=/etc', 'sslcrldir: not supported'],
    ['target_session_attrs=standby', 'target_session_attrs: '],
  ])('reject %s', async (parameters, message) => {
    await expect(open(parameters)).rejects.toThrow(message);
  });

  it('apply ssl_max_protocol_version', async () => {
    server.run(`ALTER SYSTEM SET ssl_min_protocol_version = 'TLSv1.3'`);
    await server.program.end('SIGINT');
    await server.program.start();
    await expect(open('sslmode=no-verify&ssl_max_protocol_version=TLSv1.2')).rejects.toThrow('protocol version');
  });
});
