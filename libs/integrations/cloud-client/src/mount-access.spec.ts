/* Which identity is chosen. No request is sent. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { MountContext } from '@coffer/sdk';
import { azureAccess, azureMountAccess } from './azure/azure-access.ts';
import type { CloudAccess } from './cloud-client.ts';
import { googleAccess } from './google/credential-chain.ts';
import { googleMountAccess } from './google/mount-access.ts';

const folder = mkdtempSync(join(tmpdir(), 'coffer-gcloud-'));
afterAll(() => rmSync(folder, { recursive: true }));
const USER = { type: 'authorized_user', client_id: 'c', client_secret: 's', refresh_token: 'r' } as const;
const FILE = join(folder, 'application_default_credentials.json');
writeFileSync(FILE, JSON.stringify(USER));

const TARGET = { service: 'Google', scope: 's' };
const GCLOUD = 'gcloud auth application-default login';
const LOGIN = { CLOUDSDK_CONFIG: folder };
const AZURE = { authority: 'https://login.example', resource: 'https://vault.example' };
const systemWith = (identity: string) => ({ nodeIdentity: () => identity }) as MountContext['system'];

function sourcesOf(choose: () => CloudAccess): string {
  try {
    const { isOfMachine, source, fallback } = choose();
    return [isOfMachine ? 'machine' : source, fallback?.access().source].filter(Boolean).join(', then ');
  } catch (error) {
    return /cannot use the server's identity/.test(String(error)) ? 'none' : String(error);
  }
}

it.each([
  [{ credentials: USER }, { GOOGLE_CREDENTIALS: FILE }, 'credentials file'],
  [{}, { GOOGLE_CREDENTIALS: FILE, GOOGLE_APPLICATION_CREDENTIALS: FILE }, 'GOOGLE_CREDENTIALS'],
  [{ gcloud: 'before-machine' }, { ...LOGIN, GOOGLE_APPLICATION_CREDENTIALS: FILE }, 'GOOGLE_APPLICATION_CREDENTIALS'],
  [{ gcloud: 'before-machine' }, LOGIN, GCLOUD],
  [{ gcloud: 'after-machine' }, LOGIN, `machine, then ${GCLOUD}`],
  [{ gcloud: 'before-machine' }, {}, 'machine'],
  [{}, LOGIN, 'machine'],
] as const)("Google's chain: %#", (settings, env, expected) => {
  expect(sourcesOf(() => googleAccess(TARGET, { ...settings, refuse: Error }, env))).toBe(expected);
});

it.each([
  ['anywhere', '', { iam: 'https://iam.example' }, 'machine'],
  ['own-places', '', {}, 'machine'],
  ['own-places', '', { iam: 'https://iam.example' }, 'none'],
  ['never', '', {}, 'none'],
  ['never', 'pool', {}, 'identity token'],
])(
  "a Google mount that may use the server's identity %s, with %j and %j, uses: %s",
  (use, audience, endpoints, expected) => {
    const settings = { identityToken: { audience, ttlSeconds: 60 }, serviceAccountEmail: 'a@p.test', endpoints };
    expect(sourcesOf(() => googleMountAccess(TARGET, settings, systemWith(use), LOGIN))).toBe(expected);
  },
);

it.each([
  ['anywhere', '', '', 'AZURE_CLIENT_SECRET'],
  ['never', '', '', 'none'],
  ['never', 'own', '', 'client secret'],
  ['never', '', 'api', 'identity token'],
])(
  "an Azure mount that may use the server's identity %s, with %j and %j, uses: %s",
  (use, clientSecret, audience, expected) => {
    const settings = {
      ...AZURE,
      tenantId: 't',
      clientId: 'c',
      clientSecret,
      identityToken: { audience, ttlSeconds: 60 },
    };
    const env = { AZURE_CLIENT_SECRET: 'of-server' };
    expect(sourcesOf(() => azureMountAccess('Azure', settings, systemWith(use), env))).toBe(expected);
  },
);

it.each([
  [{ clientSecret: 's', clientId: 'c' }, 'tenant_id is required'],
  [{ clientSecret: 's', clientId: 'c', tenantId: '../t' }, 'tenant_id: expected'],
])("Azure does not complete %j with the server's variables", (settings, message) => {
  expect(() => azureAccess('Azure', { ...AZURE, ...settings }, { AZURE_TENANT_ID: 't' })).toThrow(message);
});
