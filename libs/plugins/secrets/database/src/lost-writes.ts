import { describeUsers, lostRotationRemedy } from '@coffer/schedule';
import { lostAccessRecord, lostAccountRecord, lostRootCredential, lostVersions } from '@coffer/sdk';
import type { LostObject, LostRecord, LostWritesDeclaration } from '@coffer/sdk';
import type { Connection } from './connection.ts';
import type { StaticRole } from './static-role.ts';

/** The hidden copies of one connection: see `FormerConfigs`. */
type Copies = readonly { readonly config: Connection; readonly keptMs: number }[];

/** A hidden copy gets the new password when another connection rotates the same account. */
async function lostCopyPassword(record: LostRecord): Promise<LostObject | undefined> {
  const [replaced = [], surviving = []] = await lostVersions<Copies>(record);
  const outdated = surviving.find(({ config, keptMs }) => {
    const versions = replaced.filter((copy) => copy.keptMs === keptMs);
    return versions.length > 0 && versions.every((copy) => copy.config.details.password !== config.details.password);
  });
  if (!outdated) return undefined;
  const name = decodeURIComponent(record.name);
  return {
    type: 'former-connection',
    name,
    change: 'rotated',
    impact: 'external',
    details: { username: outdated.config.details.username },
    remedy:
      `The password that revokes the earlier leases of config/${name} is outdated. Reset it in the database, and ` +
      'write it to any connection of this mount with the same server and user.',
  };
}

/** See `EngineType.lostWrites`. */
export const lostWrites: LostWritesDeclaration = {
  leaseDetails: ['username'],
  records: {
    'config/': lostRootCredential<Connection>(({ details, nextPassword }) => ({
      username: details.username,
      secret: [details.password, nextPassword],
    })),
    'static-role/': lostAccountRecord<StaticRole>(
      'static-role',
      (role) => {
        const { username, alternate_username: alternateUsername } = describeUsers(role);
        const { password, nextPassword, privateKey, alternation } = role;
        return {
          username,
          alternateUsername,
          secret: [password, nextPassword, privateKey, alternation?.idle.password ?? ''],
        };
      },
      lostRotationRemedy,
    ),
    'role/': lostAccessRecord('role', 'roles/'),
    'named-user/': null,
    'former-config/': lostCopyPassword,
    'former-role/': null,
    'delayed-sessions/': null,
    'reported-rights/': null,
    'shared-secret/': null,
    'retired-credentials/': null,
    'fallback-credentials/': null,
  },
};
