import { badRequest, definePath, field, returns } from '@coffer/sdk';
import type { AwsMount } from './aws-mount.ts';
import { DEFAULT_IDENTITY, DEFAULT_METADATA, EC2_METADATA, IAM_METADATA, identityConfig } from './identity-config.ts';

const IAM_ALIASES = ['role_id', 'unique_id', 'canonical_arn', 'full_arn'] as const;
const EC2_ALIASES = ['role_id', 'instance_id', 'image_id'] as const;

const settingFields = {
  iam_alias: field.string("Source of the entity alias name for IAM logins. Defaults to 'role_id'.", {
    allowedValues: IAM_ALIASES,
  }),
  ec2_alias: field.string("Source of the entity alias name for EC2 logins. Defaults to 'role_id'.", {
    allowedValues: EC2_ALIASES,
  }),
  iam_metadata: field.commaStrings(
    `Metadata to record for IAM logins: 'default', or any of ${IAM_METADATA.join(', ')}.`,
  ),
  ec2_metadata: field.commaStrings(
    `Metadata to record for EC2 logins: 'default', or any of ${EC2_METADATA.join(', ')}.`,
  ),
};

const settingsResponse = returns.settings(settingFields);

export const identityConfigPath = definePath('config/identity', {
  fields: settingFields,
  help: { synopsis: 'Configures the entity alias name and metadata of logins.' },
  read: {
    summary: 'Read the configuration',
    response: settingsResponse,
    handler: async (_: AwsMount, _fields, { view }) => {
      const found = (await identityConfig.get(view)) ?? DEFAULT_IDENTITY;
      return {
        data: {
          iam_alias: found.iamAlias,
          ec2_alias: found.ec2Alias,
          iam_metadata: found.iamMetadata ?? DEFAULT_METADATA,
          ec2_metadata: found.ec2Metadata ?? DEFAULT_METADATA,
        },
      };
    },
  },
  update: {
    summary: 'Update the configuration; omitted fields keep their values',
    response: returns.empty,
    handler: async (_: AwsMount, sent, { view }): Promise<undefined> => {
      const before = (await identityConfig.get(view)) ?? DEFAULT_IDENTITY;
      identityConfig.put(view, {
        iamAlias: wordOf('iam_alias', sent.iam_alias, IAM_ALIASES) ?? before.iamAlias,
        ec2Alias: wordOf('ec2_alias', sent.ec2_alias, EC2_ALIASES) ?? before.ec2Alias,
        iamMetadata: sent.iam_metadata ? namesIn(sent.iam_metadata, IAM_METADATA) : before.iamMetadata,
        ec2Metadata: sent.ec2_metadata ? namesIn(sent.ec2_metadata, EC2_METADATA) : before.ec2Metadata,
      });
    },
  },
});

/** @throws RequestError */
function wordOf<T extends string>(name: string, sent: string | undefined, words: readonly T[]): T | undefined {
  if (sent === undefined) return undefined;
  const word = words.find((each) => each === sent);
  if (word === undefined) throw badRequest(`${name} of "${sent}" not in set of allowed values: [${words.join(' ')}]`);
  return word;
}

/** @returns null for the default names. @throws RequestError */
function namesIn(sent: readonly string[], available: readonly string[]): readonly string[] | null {
  const names = [...new Set(sent.filter((name) => name !== ''))];
  if (names.length === 1 && names[0] === 'default') return null;
  if (names.includes('default'))
    throw badRequest(`"${names.join(' ')}" contains default - default can't be used in combination with other fields`);
  if (!names.every((name) => available.includes(name)))
    throw badRequest(
      `"${names.join(', ')}" contains an unavailable field, please select from "${available.join(', ')}"`,
    );
  return names.sort();
}
