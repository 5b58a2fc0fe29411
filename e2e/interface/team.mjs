/** A team in the namespace `shop`, with the policies that it would have in Vault: no `scan`, no `subkeys`, no root. */
import { must } from '../harness/cluster.mjs';

export const PASSWORD = 'correct horse';

const BROWSE = 'path "secret/metadata/*" { capabilities = ["list", "read"] }';
const READ_PRODUCTION = 'path "secret/data/prod/*" { capabilities = ["read"] }';
const POLICIES = {
  developer: `${BROWSE}
path "secret/data/*" { capabilities = ["create", "read", "update"] }
path "pki/issue/web" { capabilities = ["update"] }
path "secret/data/prod/*" {
  capabilities = ["create", "read", "update"]
  control_group = {
    factor "review" {
      controlled_capabilities = ["create", "update"]
      identity { group_names = ["reviewers"] }
    }
  }
}`,
  reviewer: `${READ_PRODUCTION}
path "sys/control-group/authorize" { capabilities = ["update"] }`,
  operator: `${BROWSE}
${READ_PRODUCTION}
path "sys/policies/acl/*" { capabilities = ["list", "read", "update"] }
path "pki/certs" { capabilities = ["list"] }
path "pki/revoke" { capabilities = ["update"] }`,
};

/**
 * @param {{url: string, token: string}} server with a root token
 * @returns {Promise<Record<string, {url: string, token: string}>>} the same with each user's token, by user name
 */
export async function createTeam(server) {
  /** @param {string} path @param {object} body */
  const write = (path, body) => must(server, 'POST', `shop/${path}`, body);
  await must(server, 'POST', 'sys/namespaces/shop', {});
  await write('sys/mounts/secret', { type: 'kv-v2' });
  await write('sys/auth/userpass', { type: 'userpass' });
  const users = {};
  for (const [name, policy] of Object.entries(POLICIES)) {
    await write(`sys/policies/acl/${name}`, { policy });
    await write(`auth/userpass/users/${name}`, { password: PASSWORD, token_policies: name });
    const { auth } = await write(`auth/userpass/login/${name}`, { password: PASSWORD });
    users[name] = { url: server.url, token: auth.client_token };
    if (name === 'reviewer') await write('identity/group', { name: 'reviewers', member_entity_ids: [auth.entity_id] });
  }
  return users;
}
