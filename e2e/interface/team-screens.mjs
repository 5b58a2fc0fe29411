/** The screens of daily work, as the users of `team.mjs` see them. */
import { must } from '../harness/cluster.mjs';
import { createTeam } from './team.mjs';

/** @type {Record<string, typeof import('./screens.mjs').SCREENS>} by user name */
export const TEAM_SCREENS = {
  developer: {
    start: { at: '', there: /Your secrets/ },
    keys: {
      at: 'secrets',
      there: /Deleted/,
      open: async (page) => {
        await page.getByRole('button', { name: 'Compare keys of api' }).click();
        await page.getByText('SENTRY_DSN').first().waitFor();
      },
    },
    secret: { at: 'secret/secret/staging/api', there: /SENTRY_DSN/ },
    approvals: { at: 'approvals', there: /new proxy/ },
  },
  reviewer: {
    start: { at: '', there: /Waiting for your review/ },
    review: {
      at: 'approvals',
      there: /new proxy/,
      open: async (page) => {
        await page.getByRole('row', { name: 'new proxy' }).getByRole('link').click();
        await page.getByRole('button', { name: 'Show values' }).waitFor();
      },
    },
  },
  operator: {
    policy: { at: 'policies/developer', there: /reviewers/ },
    certificates: { at: 'certificates', there: /shop\.example\.com/ },
  },
};

/** @param {{url: string, token: string}} server with a root token */
export async function fillTeamScreens(server) {
  const { developer } = await createTeam(server);
  /** @param {string} path @param {object} body */
  const write = (path, body, as = server) => must(as, 'POST', `shop/${path}`, body);
  for (const environment of ['dev', 'staging'])
    for (const name of ['api', 'mail', 'web', 'worker']) {
      const data = { DATABASE_URL: environment, LOG_LEVEL: 'info', PORT: '8080', SENTRY_DSN: 'dsn' };
      await write(`secret/data/${environment}/${name}`, { data }, developer);
    }
  for (const name of ['api', 'mail', 'worker'])
    await write(`secret/data/prod/${name}`, { data: { DATABASE_URL: 'prod', LOG_LEVEL: 'warn', PORT: '8080' } });
  await must(server, 'DELETE', 'shop/secret/data/prod/worker');
  await write('secret/metadata/dev/mail', { custom_metadata: { expires_at: '2026-06-25' } });
  await write('sys/mounts/pki', { type: 'pki', config: { max_lease_ttl: '8760h' } });
  await write('pki/root/generate/internal', { common_name: 'Shop CA', key_type: 'ec', ttl: '8760h' });
  await write('pki/roles/web', { allowed_domains: 'example.com', allow_subdomains: true, key_type: 'ec' });
  await write('pki/issue/web', { common_name: 'shop.example.com', ttl: '200h' });
  const data = { LOG_LEVEL: 'warn', PORT: '8443', PROXY_URL: 'https://proxy.example.com' };
  const headers = { 'x-coffer-reason': encodeURIComponent('Move the API behind the new proxy') };
  await must(developer, 'POST', 'shop/secret/data/prod/api', { data }, { headers });
}
