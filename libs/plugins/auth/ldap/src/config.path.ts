import { changedPeople, describePeople, peopleFields, withDefaultTimeouts } from '@coffer/ldap-client';
import type { PeopleConfig } from '@coffer/ldap-client';
import { badRequest, definePath, describeUnscheduledRotation, field, unscheduledRotationFields } from '@coffer/sdk';
import type { FieldValues, Response } from '@coffer/sdk';
import { CONFIG, configOf, configs } from './config.ts';
import type { LdapConfig } from './config.ts';
import type { Ldap } from './ldap.ts';

/** Two people whom such a filter finds by one name may come to share an entity. */
function warningsOf({ search: { userfilter, userattr } }: PeopleConfig): readonly string[] {
  if (userfilter === '' || userfilter.includes('{{.UserAttr}}') || userfilter.includes(userattr)) return [];
  return ['userfilter configured does not consider userattr and may result in colliding entity aliases on logins'];
}

const fields = {
  ...peopleFields,
  rotation_url: field.string('URLs at which bindpass is rotated, if not those of url.', {
    display: { name: 'Rotation URL' },
  }),
  ...unscheduledRotationFields,
};

/** @throws RequestError `bad-request` */
function changedConfig(sent: FieldValues<typeof fields>, before: LdapConfig): LdapConfig {
  const people = changedPeople(sent, before);
  const rotationUrl = sent.rotation_url ?? before.rotationUrl ?? '';
  const isNew = !['', before.rotationUrl, before.directory.url].includes(rotationUrl);
  if (isNew && sent.bindpass === undefined && before.directory.bindPassword !== '')
    throw badRequest('bindpass: expected again with a new rotation_url: the stored one is not sent to another server');
  const disablesAutomatedRotation = sent.disable_automated_rotation ?? before.disablesAutomatedRotation ?? false;
  return { ...people, rotationUrl, disablesAutomatedRotation };
}

export const configPath = definePath('config', {
  fields,
  help: {
    synopsis: 'Says where the directory is, and how users and groups are found in it.',
    description:
      'Distinguished names have to be escaped by RFC 4514. Names that users type are escaped wherever they are used.',
  },
  read: {
    summary: 'The configuration, without its passwords',
    handler: async (_: Ldap, _fields, { view }): Promise<Response> => {
      const config = await configOf(view);
      const data = {
        ...describePeople(config),
        password_policy: config.search.password_policy,
        rotation_url: config.rotationUrl ?? '',
        ...describeUnscheduledRotation(config.disablesAutomatedRotation),
      };
      return { data, warnings: warningsOf(config) };
    },
  },
  update: {
    summary: 'Change the configuration',
    handler: async (_: Ldap, sent, { view, request }): Promise<Response | undefined> => {
      const config = changedConfig(withDefaultTimeouts(sent, request.data), await configOf(view));
      configs.put(view, CONFIG, config);
      const warnings = warningsOf(config);
      return warnings.length > 0 ? { warnings } : undefined;
    },
  },
});
