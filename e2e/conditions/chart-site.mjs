/** A cluster as the Helm chart sets it up: auto-unseal, an administrator, no root token and no recovery keys. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { eventually } from '../harness/program.mjs';
import { Site, staticSeal } from '../harness/sites.mjs';

const template = readFileSync(new URL('../../helm/templates/_set-up.tpl', import.meta.url), 'utf8');
/** The chart's own block, without the requests that need Kubernetes. */
const INITIALIZE = /^initialize "chart" \{$.*?^\}\n/ms
  .exec(template)[0]
  .replace(/^ {2}request "(?:pods|cluster)" \{$.*?^ {2}\}\n/gms, '')
  .replace(/\{ eval_source = .*\}/, '"password"');

export const LOGIN = ['POST', 'auth/userpass/login/admin', { password: 'password' }];

export async function logIn(site) {
  site.cluster.token = (await eventually('a login', () => site.must(...LOGIN, { token: '' }))).auth.client_token;
}

/** Revokes every token. */
export async function logOut(site) {
  const own = (await site.must('GET', 'auth/token/lookup-self')).data.accessor;
  const others = (await site.must('GET', 'auth/token/accessors?list=true')).data.keys.filter((one) => one !== own);
  for (const accessor of [...others, own]) await site.must('POST', 'auth/token/revoke-accessor', { accessor });
  assert.equal((await site.request('GET', 'auth/token/lookup-self')).status, 403);
}

/** The administrator is logged in. @param options as `Site.start` */
export async function startChartSite(t, { settings = '', ...options } = {}) {
  const all = staticSeal('a'.repeat(64)) + INITIALIZE + settings;
  const site = await Site.start({ ...options, settings: all, initialise: false });
  t.after(() => site.stop());
  await logIn(site);
  await site.cluster.ready();
  return site;
}
