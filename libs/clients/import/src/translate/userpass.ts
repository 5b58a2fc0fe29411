import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';
import { tokenFields } from './token-parameters.ts';
import type { OldTokenParameters } from './token-parameters.ts';

interface OldUser extends OldTokenParameters {
  /** A hash by bcrypt, in base64. */
  readonly PasswordHash: string;
}

export const userpass: MountTranslator = {
  table: 'auth',
  types: ['userpass'],
  async *translate(entries, mount) {
    for await (const [name, user] of entries.each<OldUser>('user/')) {
      yield {
        what: 'users',
        path: `${apiPath(mount)}users/${name}`,
        // Unlike the user's own path, this one shows a change of the password.
        seen: { path: `${apiPath(mount)}import/users/${name}` },
        id: `${apiPath(mount)}users/${name}`,
        remove: [{ method: 'DELETE', path: `${apiPath(mount)}users/${name}` }],
        body: { ...tokenFields(user), password_hash: Buffer.from(user.PasswordHash, 'base64').toString('utf8') },
      };
    }
  },
};
