import type { CredentialSource, IssuedCredential } from '@coffer/sdk';
import { roleKey, roles, secretIdAccessors, secretIds } from './role.ts';

const PAGE = 1000;

async function folderOf({ view, captures }: CredentialSource): Promise<string | undefined> {
  const role = await roles.get(view, roleKey(captures.role_name ?? ''));
  return role && `${role.secretIdSalt}/`;
}

/** How incident response finds and destroys a secret ID. */
export const issuedSecretId: IssuedCredential = {
  type: 'secret-id',
  idField: 'secret_id_accessor',
  loginField: 'secret_id',
  async ids(source, after = '') {
    const folder = await folderOf(source);
    return folder === undefined ? [] : secretIdAccessors.list(source.view, folder, { after, limit: PAGE });
  },
  unlisted: { status: 'inactive' },
  async state(source, accessor) {
    const { view, nowMs } = source;
    const folder = await folderOf(source);
    const hash = folder && (await secretIdAccessors.get(view, folder + accessor));
    const secretId = folder && hash ? await secretIds.get(view, folder + hash) : undefined;
    return { status: secretId && (secretId.expiresMs === 0 || secretId.expiresMs > nowMs) ? 'active' : 'inactive' };
  },
  revocation: ({ captures }, accessor) => ({
    path: `role/${captures.role_name ?? ''}/secret-id-accessor/destroy`,
    data: { secret_id_accessor: accessor },
  }),
};
