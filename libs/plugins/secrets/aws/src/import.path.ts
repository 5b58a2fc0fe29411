import { badRequest, definePath, field, invalidField, returns } from '@coffer/sdk';
import { storedKeys } from './access-key.ts';
import type { Aws } from './aws.ts';
import { staticRoles } from './static-role.ts';
import { checkPeriod } from './static-roles.path.ts';
import { rotatingKey } from './static-rotation.ts';

export const importStaticRolePath = definePath('import/static-roles/:name', {
  fields: {
    name: field.name('Name of the static role.', { word: true }),
    username: field.string('Name of the IAM user.', { default: '' }),
    rotation_period: field.duration('Time between rotations.', { default: 0 }),
    access_key: field.string('ID of the current access key.', { default: '', secret: false }),
    secret_key: field.string('Its secret access key.', { default: '', secret: true }),
    next_vault_rotation: field.time('Time of the next rotation; one period from now by default.'),
  },
  help: {
    synopsis: 'Imports a static role from another server, keeping its access key and its rotation schedule.',
    description: 'Used by `coffer operator import`. An existing role is never overwritten.',
  },
  sudo: true,
  actsAs: ({ name }) => [['create', `static-roles/${name}`]],
  update: {
    summary: 'Import a static role',
    response: returns.empty,
    handler: async (aws: Aws, sent, { view, nowMs }): Promise<undefined> => {
      const { name, username, rotation_period: periodSeconds, access_key: accessKey, secret_key: secretKey } = sent;
      for (const required of ['username', 'access_key', 'secret_key'] as const)
        if (sent[required] === '') throw invalidField(required, 'must not be empty');
      checkPeriod(periodSeconds);
      if (await staticRoles.has(view, name)) throw badRequest(`the static role "${name}" already exists`);
      if ((await storedKeys(aws)).includes(accessKey))
        throw invalidField('access_key', 'config/root or another static role uses this key');
      const nextMs = sent.next_vault_rotation ?? nowMs + periodSeconds * 1000;
      staticRoles.put(view, name, { username, periodSeconds, key: { accessKey, secretKey }, nextMs });
      await rotatingKey.at(aws.mount, view, name, nextMs);
    },
  },
});
