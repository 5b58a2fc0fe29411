import { agentName, clientName, loginName } from './client-name.ts';

it.each([
  [loginName('ann', 'ldap', 'partners/'), 'ann (LDAP at partners/)'],
  [loginName('', 'my-plugin'), 'unnamed (my-plugin)'],
  [loginName('ann (userpass)', 'jwt'), '"ann (userpass)" (JWT)'],
  [loginName('token from ann', 'jwt'), '"token from ann" (JWT)'],
  [loginName('a\n\u001b[2J\u202eb', 'cert'), String.raw`a\n\u001b[2J\u202eb (cert)`],
  [loginName('a'.repeat(5000), 'jwt'), `${'a'.repeat(200)}… (JWT)`],
  [agentName('bot', 'ann'), 'bot (agent) for ann'],
])('names a login: %#', (name, expected) => {
  expect(name).toBe(expected);
});

it('marks a login of another namespace', () => {
  const client = { displayName: 'userpass-ann', loginName: 'ann (userpass)', namespace: { path: '' } };
  expect(clientName(client, { path: '' })).toBe('ann (userpass)');
  expect(clientName(client, { path: 'team/' })).toBe('ann (userpass) in the root namespace');
});

it.each([
  ['team-a-auth-approle', { role_name: 'worker' }, 'worker (AppRole)'],
  ['team-a-auth-apps-ann', { role_name: 'worker', username: 'ann' }, 'worker (apps-ann)'],
  ['team-a-auth-userpass-ann-lee', null, 'ann-lee (userpass)'],
  ['team-a-auth-ldap-eu-ann', { username: 'ann' }, 'ann (ldap-eu)'],
  ['team-a-auth-k8s-a-b-c', { service_account_namespace: 'a-b', service_account_name: 'c' }, 'a-b/c (k8s)'],
  ['team-a-auth-approle-ci', null, 'team-a-auth-approle-ci'],
  ['userpass-ann', { username: 'ann' }, 'userpass-ann'],
])('names %s of an older release in a namespace', (displayName, metadata, expected) => {
  expect(clientName({ displayName, metadata, namespace: { path: 'team-a/' } })).toBe(expected);
});

it.each(['token', 'token-ann'])('ignores the metadata of the created token %s', (displayName) => {
  expect(clientName({ displayName, metadata: { role_name: 'worker', username: 'ann' } })).toBe(displayName);
});
