import { generateKeyPairSync } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { HttpAnswer, HttpClient, HttpRequest } from '@coffer/http-client';
import type { MountContext } from '@coffer/sdk';
import { openEngine } from '@coffer/testing';
import type { EngineOptions, OpenEngine } from '@coffer/testing';
import { jwtVerify } from 'jose';
import { JwtMount } from '../jwt-mount.ts';
import { loginWith, pem } from '../jwt-world.fixture.ts';
import { JwtMethod } from '../jwt.engine.ts';

type Data = Readonly<Record<string, unknown>>;

const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
const ACCOUNT = JSON.stringify({
  type: 'service_account',
  client_email: 'robot@acme.example',
  private_key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
});
/** One group a page; `all` and `eng` contain each other. */
const GROUPS: Readonly<Record<string, readonly string[]>> = {
  ann: ['dev@acme.example', 'club@other.example'],
  'dev@acme.example': ['eng@acme.example'],
  'eng@acme.example': ['all@acme.example'],
  'all@acme.example': ['eng@acme.example'],
};

/** A mock of Google's token endpoint and directory. */
class Google implements HttpClient {
  tokensIssued = 0;

  async send(request: HttpRequest): Promise<HttpAnswer> {
    const body = await this.#respond(request);
    return { status: body ? 200 : 403, headers: {}, body: Buffer.from(JSON.stringify(body ?? {})) };
  }

  close(): void {
    // It has no connections.
  }

  async #respond({ url, headers, body }: HttpRequest): Promise<Data | undefined> {
    const { pathname, searchParams: query } = new URL(url);
    if (url === 'https://oauth2.googleapis.com/token') {
      const assertion = new URLSearchParams(String(body)).get('assertion') ?? '';
      const { payload } = await jwtVerify(assertion, publicKey, {
        audience: url,
        issuer: 'robot@acme.example',
        currentDate: new Date(0),
      });
      this.tokensIssued++;
      return payload.sub === 'admin@acme.example' ? { access_token: 'granted', expires_in: 3600 } : undefined;
    }
    if (headers?.authorization !== 'Bearer granted') return undefined;
    if (pathname === '/admin/directory/v1/users/ann' && query.get('customFieldMask') === 'Job')
      return { customSchemas: { Job: { level: 3 } } };
    if (pathname !== '/admin/directory/v1/groups') return undefined;
    const emails = (GROUPS[query.get('userKey') ?? ''] ?? []).filter((email) =>
      email.endsWith(query.get('domain') ?? ''),
    );
    const at = Number(query.get('pageToken'));
    if (emails.length === 0) return {};
    return { groups: [{ email: emails[at] }], ...(at + 1 < emails.length && { nextPageToken: String(at + 1) }) };
  }
}

async function mounted(
  provider: Data,
  role: Data = {},
  google = new Google(),
  options: EngineOptions = {},
): Promise<OpenEngine> {
  class Tested extends JwtMethod {
    override create(mount: MountContext): JwtMount {
      return new JwtMount(mount, google);
    }
  }
  const engine = await openEngine(new Tested(), { kind: 'auth', ...options });
  const usual = { gsuite_service_account: ACCOUNT, gsuite_admin_impersonate: 'admin@acme.example', fetch_groups: true };
  await engine.update('config', {
    jwt_validation_pubkeys: [pem],
    provider_config: { provider: 'gsuite', ...usual, ...provider },
  });
  await engine.update('role/app', {
    role_type: 'jwt',
    user_claim: 'sub',
    bound_audiences: 'vault',
    groups_claim: 'groups',
    ...role,
  });
  return engine;
}

describe('the provider gsuite', () => {
  it.each<[Data, readonly string[]]>([
    [{}, ['dev@acme.example', 'club@other.example']],
    [{ domain: 'acme.example', groups_recurse_max_depth: 1 }, ['dev@acme.example', 'eng@acme.example']],
    [
      { domain: 'acme.example', groups_recurse_max_depth: 9 },
      ['dev@acme.example', 'eng@acme.example', 'all@acme.example'],
    ],
    [{ fetch_groups: false }, ['claimed']],
  ])('finds the groups with %j', async (provider, groups) => {
    expect((await loginWith(await mounted(provider), { groups: ['claimed'] }))?.groupAliases).toEqual(groups);
  });

  it('makes claims of custom schemas, and keeps its access token until it expires', async () => {
    const google = new Google();
    const role = { claim_mappings: { '/Job/level': 'level' }, groups_claim: '/of/groups' };
    const engine = await mounted({ fetch_user_info: true, user_custom_schemas: 'Job' }, role, google);
    expect(await loginWith(engine)).toMatchObject({ metadata: { level: '3' }, groupAliases: GROUPS.ann });
    expect(google.tokensIssued).toBe(1);
    await engine.clock.advance(3_600_000);
    await loginWith(engine);
    expect(google.tokensIssued).toBe(2);
  });

  it('fails the login where Google rejects the account, and never returns the key', async () => {
    const engine = await mounted({ gsuite_admin_impersonate: 'guest@acme.example' });
    await expect(loginWith(engine)).rejects.toMatchObject({ code: 'outside-failed' });
    expect(JSON.stringify(await engine.read('config'))).not.toContain('PRIVATE KEY');
  });

  it('reads the key from a file, but not in a namespace', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'gsuite-'));
    try {
      const provider = { gsuite_service_account: join(directory, 'key.json') };
      await expect(mounted(provider)).rejects.toThrow('the path of a readable file');
      await writeFile(provider.gsuite_service_account, ACCOUNT);
      expect((await loginWith(await mounted(provider)))?.groupAliases).toEqual(GROUPS.ann);
      await expect(mounted(provider, {}, new Google(), { system: { nodeIdentity: () => 'never' } })).rejects.toThrow(
        'in a namespace',
      );
    } finally {
      await rm(directory, { recursive: true });
    }
  });

  it.each<[string, unknown]>([
    ['gsuite_service_account', ''],
    ['gsuite_service_account', '{"type":"service_account"}'],
    ['fetch_groups', 'often'],
    ['groups_recurse_max_depth', -1],
    ['impersonate_principal', 'other@acme.example'],
  ])('rejects %s=%j', async (name, value) => {
    await expect(mounted({ [name]: value })).rejects.toThrow(name);
  });
});
