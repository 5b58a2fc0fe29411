import { grantOfPluginLogin } from './plugin-grant.ts';

const role = (name: string) => ({ type: 'role', name });
const user = (name: string) => ({ type: 'user', name });

it.each([
  ['{"role":"ci"}', {}, role('ci')],
  ['{"role":"ci"}', { role: 'other', username: 'ann' }, role('ci')],
  ['{"user":"ann"}', { name: 'ann' }, user('ann')],
  ['{"user":"ann"}', { role_name: 'ci' }, role('ci')],
  ['{"user":"id-7"}', { username: 'ann' }, user('ann')],
  ['{"user":{"name":"ann"},"role":7}', {}, undefined],
  ['null', { role: 'ci' }, role('ci')],
  ['"role"', {}, undefined],
  ['{', { role: 'ci' }, role('ci')],
  ['', {}, undefined],
])(
  'a plugin’s login with the internal data %s and the metadata %j has the grant %j',
  (internalData, metadata, grant) => {
    expect(grantOfPluginLogin({ internal: { auth: { internalData } }, metadata })).toEqual(grant);
  },
);

it('the login of a built-in method has no such grant', () => {
  expect(grantOfPluginLogin({ internal: { role: 'ci' }, metadata: { role: 'ci' } })).toBeUndefined();
});
