import { readFileSync } from 'node:fs';
import { systemClock, systemRandom } from '@coffer/kernel';
import { TestAuthority, runPostgresql } from '@coffer/testing/databases';
import type { CertificateFiles, RunningPostgresql } from '@coffer/testing/databases';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import { closeClient, openClient } from './open-client.ts';
import { PostgresqlDriver } from './postgresql.driver.ts';
import { settingsFor } from './postgresql.fixture.ts';

const UNKNOWN_AUTHORITY = 'configure the certificate of the CA that issued it';

describe('connections to PostgreSQL by TLS', () => {
  let authority: TestAuthority;
  let other: TestAuthority;
  let files: CertificateFiles;
  let server: RunningPostgresql;

  beforeAll(async () => {
    authority = await TestAuthority.create();
    other = await TestAuthority.create();
    // The server lets in a client with a certificate for the name of a user.
    files = await authority.issue('coffer');
    server = await runPostgresql(undefined, await authority.issue('server'));
  });
  afterAll(async () => {
    await server.program.remove();
    authority.remove();
    other.remove();
  });

  const verify = async (
    parameters: string,
    settings: Partial<ConnectionSettings> = {},
    host = '127.0.0.1',
  ): Promise<void> => {
    const url = `postgresql://coffer@${host}:${String(server.port)}/postgres${parameters}`;
    const shown = {
      tlsCertificate: readFileSync(files.certFile, 'utf8'),
      privateKey: readFileSync(files.keyFile, 'utf8'),
    };
    const all = { ...settingsFor(server.port), connectionUrl: url, ...shown, ...settings };
    const driver = new PostgresqlDriver(all, { clock: systemClock, random: systemRandom });
    try {
      await driver.verify(new AbortController().signal);
    } finally {
      driver.close();
    }
  };

  it('judges the server by the authority, and by its name where that is asked for', async () => {
    const tlsCa = readFileSync(authority.caFile, 'utf8');
    const otherCa = readFileSync(other.caFile, 'utf8');
    await verify('?sslmode=verify-full', { tlsCa });
    await verify('', { tlsCa });
    await verify('?sslmode=verify-ca', { tlsCa }, 'localhost');
    await expect(verify('?sslmode=verify-full', { tlsCa }, 'localhost')).rejects.toThrow(
      "does not match certificate's altnames",
    );
    for (const mode of ['', '?sslmode=verify-full', '?sslmode=verify-ca', '?sslmode=require'])
      await expect(verify(mode, { tlsCa: otherCa })).rejects.toThrow(UNKNOWN_AUTHORITY);
  });

  it('takes any server for good where nobody named an authority', async () => {
    await verify('?sslmode=require');
    await verify('');
  });

  it('shows the certificate that it was given', async () => {
    await expect(verify('?sslmode=require', { tlsCertificate: '', privateKey: '' })).rejects.toThrow(
      'valid client certificate',
    );
  });

  it('reads the CA, certificate and key from the files that the URL names', async () => {
    const client = `sslcert=${files.certFile}&sslkey=${files.keyFile}`;
    const none = { tlsCertificate: '', privateKey: '' };
    await verify(`?sslmode=verify-full&sslrootcert=${authority.caFile}&${client}`, none);
    await expect(verify(`?sslmode=require&sslrootcert=${other.caFile}`)).rejects.toThrow(UNKNOWN_AUTHORITY);
    await expect(verify('?sslrootcert=system')).rejects.toThrow(/certificate/);
  });

  it('gives one error for every file that holds no certificate', async () => {
    for (const path of ['/dev/zero', '/missing', '/', files.keyFile])
      await expect(verify(`?sslrootcert=${path}`)).rejects.toThrow(
        /^connection_url: sslrootcert: expected a readable PEM file of at most 1 MiB with a certificate$/,
      );
  });

  it.each(['-c%20statement_timeout%3D5000', '-c+statement_timeout%3D5000'])('passes options=%s on', async (options) => {
    const connectionUrl = `postgresql://coffer@127.0.0.1:${String(server.port)}/postgres?search_path=a&options=${options}&sslcert=${files.certFile}&sslkey=${files.keyFile}`;
    const client = await openClient({ ...settingsFor(server.port), connectionUrl }, new AbortController().signal);
    const { rows } = await client.query(
      "SELECT current_setting('statement_timeout') t, current_setting('search_path') p",
    );
    closeClient(client);
    expect(rows).toEqual([{ t: '5s', p: 'a' }]);
  });

  it('does not tell which files there are', async () => {
    const answerOf = (folder: string) =>
      verify(`?host=${folder}`).then(
        () => 'let in',
        (error: unknown) => String(error).replace(folder, ''),
      );
    expect(await answerOf('/etc/passwd')).toBe(await answerOf('/etc/missing'));
  });
});
