import { field } from '@coffer/sdk';
import type { DataOf, FieldValues, Fields, NamespaceRef } from '@coffer/sdk';
import type { Provider } from './providers/provider.ts';
import { providerOf } from './providers/providers.ts';
import { isUsableFormat, usernameFormatOf } from './providers/username.ts';
import type { ProviderMethod } from './records.ts';
import { totpFields } from './totp-method.ts';
import type { methodResponse } from './responses.ts';

const commonFields = {
  method_name: totpFields.method_name,
  username_format: field.string(
    "Template for the user's name at the provider, such as {{identity.entity.metadata.email}}. Default: the entity's name.",
  ),
};

/** What is sent to write a method of any provider. */
export type ProviderFields = typeof commonFields;

export const fieldsOf = ({ fields }: Provider): ProviderFields => ({ ...fields, ...commonFields });

/**
 * A method as it was sent. Only `username_format` stays where it is left out.
 *
 * @throws RequestError `bad-request` that names the field
 */
export function providerMethodOf(
  provider: Provider,
  sent: FieldValues<ProviderFields>,
  {
    id,
    name,
    usernameFormat: before = '',
    mountAccessor,
  }: Pick<ProviderMethod, 'id' | 'name'> & Partial<ProviderMethod>,
  warn: (text: string) => void,
): ProviderMethod {
  const settings = provider.settingsOf(sent as FieldValues<Fields>);
  const usernameFormat = sent.username_format ?? before;
  const method = {
    type: provider.type,
    id,
    name,
    usernameFormat,
    settings,
    ...(mountAccessor ? { mountAccessor } : {}),
  };
  if (!isUsableFormat(usernameFormatOf(method)))
    warn(
      'username_format has an unknown or unclosed placeholder, so this method rejects every login: use one such as {{identity.entity.name}}',
    );
  return method;
}

export function describeProviderMethod(method: ProviderMethod, namespace: NamespaceRef): DataOf<typeof methodResponse> {
  const { id, name, type, settings, usernameFormat, mountAccessor } = method;
  const own = providerOf(method).describe(settings, usernameFormat);
  const named = mountAccessor
    ? {
        ...providerOf(method).describeNamed?.(settings),
        mount_accessor: mountAccessor,
        username_format: usernameFormat,
      }
    : {};
  return { ...own, ...named, id, name, namespace_id: namespace.id, namespace_path: namespace.path, type };
}
