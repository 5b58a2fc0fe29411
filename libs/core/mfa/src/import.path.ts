import { coreContext, needRootToken } from '@coffer/core-api';
import { UUID } from '@coffer/kernel';
import { badRequest, definePath, field } from '@coffer/sdk';
import type { PathDeclaration } from '@coffer/sdk';
import { decodeBase32 } from '@coffer/totp';
import type { MfaService } from './mfa-service.ts';
import { keyBy } from './enrolment.ts';
import { readConfig, writeConfig } from './records.ts';
import { methodOf } from './totp-key.path.ts';
import { totpFields, totpMethodOf } from './totp-method.ts';

/** Codes of a key that somebody else knows let him log in. */
const DEED = 'bring ids and keys';

/** Takes over second factors of another server: clients name the ids of methods, and authenticators have the keys. */
export const importPaths: readonly PathDeclaration<MfaService>[] = [
  definePath('mfa/import/totp/:method_id', {
    fields: { ...totpFields, method_id: field.name('Id of the method.') },
    help: { synopsis: 'Takes over a method of another server.', description: 'One that is there is never changed.' },
    sudo: true,
    rootNamespaceOnly: true,
    update: {
      summary: 'Take over a method of second factors',
      handler: async (_: MfaService, { method_id: id, ...sent }, context): Promise<undefined> => {
        needRootToken(context, DEED);
        if (!UUID.test(id)) throw badRequest(`method_id: expected a UUID, got "${id}"`);
        const { transaction } = coreContext(context);
        const config = await readConfig(transaction, context.request.namespace);
        if (config.methods.some((known) => known.id === id)) return;
        const name = sent.method_name ?? '';
        if (name !== '' && config.methods.some((known) => known.name === name))
          throw badRequest(`method_name: another method has the name "${name}"`);
        const methods = [...config.methods, totpMethodOf(sent, id, name)];
        writeConfig(transaction, context.request.namespace, { ...config, methods });
      },
    },
  }),
  definePath('mfa/import/totp-key', {
    fields: {
      ...totpFields,
      method_id: field.string('Id of the method.', { default: '' }),
      entity_id: field.string('Id of the entity.', { default: '' }),
      key: field.string('The key in base32, as the authenticator has it.', { secret: true, default: '' }),
    },
    help: {
      synopsis: 'Takes over the key of a user, with the settings that the authenticator was given.',
      description: 'One that is there is never changed.',
    },
    sudo: true,
    rootNamespaceOnly: true,
    update: {
      summary: 'Take over the key of an entity',
      handler: async (service: MfaService, sent, context): Promise<undefined> => {
        needRootToken(context, DEED);
        if (!decodeBase32(sent.key)?.length) throw badRequest('key: expected a key in base32');
        const method = await methodOf(service, sent.method_id, context);
        const key = keyBy(totpMethodOf(sent, method.id, method.name), sent.key);
        await service.enrol(coreContext(context).transaction, context.request.namespace, method, sent.entity_id, key);
      },
    },
  }),
];
