import { execFileSync } from 'node:child_process';
import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ApiClient } from '@coffer/api-client';
import type { CommandContext } from '../../command.ts';
import { parseFlags } from '../../flags.ts';
import { Printer } from '../../output/printer.ts';
import type { Finding } from './finding.ts';
import { runHealthCheck } from './run-health-check.ts';

const root = execFileSync(
  'openssl',
  ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', '/dev/null']
    .concat(['-subj', '/CN=root', '-days', '10'])
    .concat(['-addext', 'keyUsage=critical,keyCertSign,cRLSign']),
  { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] },
);

/** A mount whose root ends soon, of a server that is old and shows this token little. */
const ANSWERS: Readonly<Record<string, readonly [number, object]>> = {
  '/v1/sys/internal/ui/mounts/pki': [200, { data: { type: 'pki' } }],
  '/v1/pki/issuers?list=true': [200, { data: { keys: ['i1'] } }],
  '/v1/pki/issuer/i1/json': [200, { data: { certificate: root } }],
  '/v1/sys/mounts/pki/tune': [403, { errors: ['permission denied'] }],
  '/v1/pki/config/acme': [404, { errors: ['unsupported path'] }],
  '/v1/pki/roles?list=true': [200, { data: { keys: ['web'] } }],
  '/v1/pki/roles/web': [200, { data: { allow_localhost: true, allowed_domains: ['a.example'], no_store: true } }],
  '/v1/sys/internal/ui/mounts/broken': [200, { data: { type: 'pki' } }],
  '/v1/broken/issuers?list=true': [500, { errors: ['out of order'] }],
};

describe('pki health-check', () => {
  let server: Server;
  beforeAll(async () => {
    server = createServer((request, response) => {
      const [status, body] = ANSWERS[request.url ?? ''] ?? [404, { errors: [] }];
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    });
    // The client does not retry here, and a busy machine can keep it waiting past the idle timeout.
    server.keepAliveTimeout = 0;
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  });
  afterAll(() => void server.close().closeAllConnections());

  async function check(mount: string, ...words: readonly string[]) {
    let out = '';
    const streams = { out: (text: string) => void (out += text), exact: () => undefined, err: () => undefined };
    const address = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
    const settings = { address, token: 'root', skipVerify: false, timeoutMs: 10_000, retriesMax: 0 };
    const context = {
      args: [mount],
      client: new ApiClient(settings),
      flags: parseFlags(words, [{ name: 'return-indicator', kind: 'text', help: '' }]).flags,
      print: new Printer('json', undefined, streams, undefined),
    };
    const code = await runHealthCheck(context as unknown as CommandContext);
    const results = JSON.parse(out) as Readonly<Record<string, readonly Finding[]>>;
    const statuses = Object.entries(results).map(([name, found]) => [name, found.map(({ status }) => status)]);
    return { code, found: Object.fromEntries(statuses) as Readonly<Record<string, readonly string[]>> };
  }

  it('finds what ends soon and allows too much, and goes on where it may not look', async () => {
    const { code, found } = await check('pki');
    expect(found).toMatchObject({
      ca_validity_period: ['critical'],
      role_allows_localhost: ['warning'],
      role_no_store_false: ['ok'],
      audit_visibility: ['insufficient_permissions'],
      enable_acme_issuance: ['invalid_version'],
      tidy_last_run: ['critical'],
      too_many_certs: ['ok'],
    });
    expect(found).not.toHaveProperty('hardware_backed_root');
    expect(code).toBe(6);
  });

  it('refuses what is no PKI mount, and tells of a server that fails', async () => {
    await expect(check('none')).rejects.toMatchObject({ code: 1, message: expect.stringContaining('none') as unknown });
    const message = expect.stringMatching(/^Failed to run health check: [^]*out of order/) as unknown;
    await expect(check('broken')).rejects.toMatchObject({ code: 1, message });
    await expect(check('pki', '-return-indicator=soon')).rejects.toThrow('-return-indicator=soon');
  });
});
