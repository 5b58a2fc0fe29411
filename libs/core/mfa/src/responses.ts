import { returns, schema } from '@coffer/sdk';

const namedShape = {
  id: schema.string('Its ID.'),
  name: schema.string('Its name.'),
  namespace_id: schema.string('ID of its namespace.'),
  namespace_path: schema.string('Path of its namespace.'),
};

export const enforcementShape = {
  ...namedShape,
  mfa_method_ids: schema.strings('Methods of which a login needs one.'),
  auth_method_accessors: schema.strings('Auth mounts to which it applies.'),
  auth_method_types: schema.strings('Types of auth methods to which it applies.'),
  identity_entity_ids: schema.strings('Entities to which it applies.'),
  identity_group_ids: schema.strings('Groups to which it applies.'),
};

const method = schema
  .object('The method, with the settings of its type but no credentials.', {
    ...namedShape,
    type: schema.string('Type of the method.'),
  })
  .open();

export const methodResponse = returns.data(method);

export const methodsResponse = returns.keyInfo(method);

export const namedMethodsResponse = returns.keyInfo({
  id: schema.string('ID of the method.'),
  type: schema.string('Its type.'),
});

export const savedMethodResponse = returns.data(
  {
    method_id: schema.string('ID of the method.'),
  },
  { optional: true },
);

export const enrollmentResponse = returns.data(
  {
    url: schema.string('The `otpauth` URL of the new secret.'),
    barcode: schema.string('The URL as a QR code: a PNG in base64.'),
  },
  { optional: true },
);
