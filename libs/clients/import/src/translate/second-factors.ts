import type { ProtobufMessage } from '@coffer/protobuf';
import { readMessage } from '../source/message.ts';
import type { CoreTranslator } from './core.ts';
import { NAMESPACES } from './entries.ts';
import type { Entries } from './entries.ts';
import type { Found, Left } from './found.ts';
import { ALGORITHMS } from './totp.ts';

/** Of a method, and of the key that a user got by it, in the same fields. */
const settingsOf = (totp: ProtobufMessage): Readonly<Record<string, unknown>> => ({
  issuer: totp.text(1),
  period: totp.number(2),
  algorithm: ALGORITHMS[totp.number(3)],
  digits: totp.number(4),
  skew: totp.number(5),
  key_size: totp.number(6),
});

const leftOf = (type: string): Left => ({
  left: `second factors of type ${type}`,
  why: 'there are codes of authenticators here, and passkeys: users enrol again',
});

/** Before the entities, whose keys name them. */
export const factorMethods: CoreTranslator = {
  name: 'methods of second factors',
  prefix: 'sys/login-mfa/method/',
  rootOnly: true,
  async *translate(entries) {
    for (const key of entries.keys()) {
      const method = readMessage((await entries.bytes(key)) ?? new Uint8Array());
      const totp = method.message(6);
      if (!totp) yield leftOf(method.text(1));
      else
        yield {
          what: 'methods',
          path: `identity/mfa/import/totp/${key}`,
          body: {
            ...settingsOf(totp),
            method_name: method.text(2),
            qr_size: totp.number(7),
            max_validation_attempts: totp.number(8),
          },
          seen: { path: `identity/mfa/method/totp/${key}` },
        };
    }
  },
};

/** Those of the methods that come along. One method of a rule is enough, so the others go on asking for theirs. */
async function codesAmong(ids: readonly string[], all: Entries): Promise<readonly string[]> {
  const codes: string[] = [];
  for (const id of ids) {
    const method = await all.bytes(`sys/login-mfa/method/${id}`);
    if (method && readMessage(method).message(6)) codes.push(id);
  }
  return codes;
}

/** After the entities, groups and mounts that they name. */
export const factorRules: CoreTranslator = {
  name: 'logins that need a second factor',
  prefix: 'sys/login-mfa/enforcement/',
  rootOnly: true,
  async *translate(entries, accessors, all) {
    for (const key of entries.keys()) {
      const rule = readMessage((await entries.bytes(key)) ?? new Uint8Array());
      const methods = await codesAmong(rule.texts(3), all);
      if (methods.length === 0) {
        yield {
          left: `the rule ${rule.text(1)}`,
          why: 'it has no method of codes: its logins need NO second factor here',
        };
        continue;
      }
      const [below] = all.keys(NAMESPACES);
      if (below !== undefined && rule.texts(5).length > 0)
        yield {
          left: `keys for the rule ${rule.text(1)} in namespaces below the root`,
          why: 'the rule holds there, but their entities stay behind: these users get no token until they have new keys',
        };
      yield {
        what: 'rules',
        path: `identity/mfa/login-enforcement/${rule.text(1)}`,
        body: () => ({
          mfa_method_ids: methods,
          auth_method_accessors: rule.texts(4).map((accessor) => accessors.idOf(accessor)),
          auth_method_types: rule.texts(5),
          identity_group_ids: rule.texts(6),
          identity_entity_ids: rule.texts(7),
        }),
      };
    }
  },
};

/** Keys of a user. @param secrets what the entity says of them @param all entries of the whole namespace */
export async function* factorKeys(
  entityId: string,
  secrets: readonly ProtobufMessage[],
  all: Entries,
): AsyncGenerator<Found> {
  for (const secret of secrets) {
    const methodId = secret.text(1);
    const totp = secret.message(2)?.message(2);
    const stored = await all.json<{ readonly key: string }>(`sys/mfa/totpkeys/${methodId}/${entityId}`);
    if (!totp || !stored) continue;
    yield {
      what: 'second factors of users',
      path: 'identity/mfa/import/totp-key',
      body: { ...settingsOf(totp), method_id: methodId, entity_id: entityId, key: stored.key },
      // A key that is there stays.
      seen: 'twice',
    };
  }
}
