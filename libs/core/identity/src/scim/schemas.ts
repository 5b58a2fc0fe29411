/** What SCIM clients ask for to know what is here (RFC 7643, sections 5 to 7). */
import { GROUP, METADATA, USER } from './attributes.ts';
import { COUNT_MAX } from './search.ts';

interface Attribute {
  readonly name: string;
  readonly type: 'string' | 'boolean' | 'reference' | 'complex';
  readonly description: string;
  readonly multiValued: boolean;
  readonly required: boolean;
  readonly caseExact: boolean;
  readonly mutability: 'readWrite' | 'readOnly' | 'immutable';
  readonly returned: 'default';
  readonly uniqueness: 'none' | 'server';
  readonly subAttributes?: readonly Attribute[];
  readonly referenceTypes?: readonly string[];
  readonly canonicalValues?: readonly string[];
}

const attribute = (name: string, description: string, more: Partial<Attribute> = {}): Attribute => ({
  name,
  type: 'string',
  description,
  multiValued: false,
  required: false,
  caseExact: false,
  mutability: 'readWrite',
  returned: 'default',
  uniqueness: 'none',
  ...more,
});

const list = (name: string, description: string, subAttributes: readonly Attribute[], more: Partial<Attribute> = {}) =>
  attribute(name, description, { type: 'complex', multiValued: true, subAttributes, ...more });

const reference = (type: string, more: Partial<Attribute>) => [
  attribute('value', `ID of the ${type.toLowerCase()}.`, { caseExact: true, ...more }),
  attribute('$ref', `URL of the ${type.toLowerCase()}.`, {
    type: 'reference',
    referenceTypes: [type],
    caseExact: true,
    ...more,
  }),
];

const readOnly = { mutability: 'readOnly' } as const;

export const SCHEMAS = [
  {
    id: USER,
    name: 'User',
    description: 'An entity',
    attributes: [
      attribute('userName', 'Name of the entity.', { required: true, uniqueness: 'server' }),
      attribute('active', "Whether the entity's tokens are accepted. Default: true.", { type: 'boolean' }),
      list(
        'groups',
        "The user's groups that the same SCIM client manages.",
        [...reference('Group', readOnly), attribute('display', 'Name of the group.', readOnly)],
        readOnly,
      ),
    ],
  },
  {
    id: GROUP,
    name: 'Group',
    description: 'A group',
    attributes: [
      attribute('displayName', 'Name of the group.', { required: true, uniqueness: 'server' }),
      list('members', 'Users in the group.', [
        ...reference('User', { mutability: 'immutable' }),
        attribute('type', 'Always User.', { mutability: 'immutable', canonicalValues: ['User'] }),
      ]),
    ],
  },
  {
    id: METADATA,
    name: 'Metadata',
    description: 'Metadata of the entity, for templates in policies',
    attributes: [
      list('items', 'Pairs.', [
        attribute('key', 'Metadata key.', { required: true, caseExact: true }),
        attribute('value', 'Metadata value.', { required: true, caseExact: true }),
      ]),
    ],
  },
] as const;

export const RESOURCE_TYPES = [
  {
    id: 'User',
    name: 'User',
    endpoint: '/Users',
    description: 'An entity',
    schema: USER,
    schemaExtensions: [{ schema: METADATA, required: false }],
  },
  { id: 'Group', name: 'Group', endpoint: '/Groups', description: 'A group', schema: GROUP },
] as const;

const unsupported = { supported: false };

export const SERVICE = {
  schemas: ['urn:ietf:params:scim:schemas:core:2.0:ServiceProviderConfig'],
  patch: { supported: true },
  bulk: { ...unsupported, maxOperations: 0, maxPayloadSize: 0 },
  filter: { supported: true, maxResults: COUNT_MAX },
  changePassword: unsupported,
  sort: unsupported,
  etag: unsupported,
  authenticationSchemes: [
    {
      type: 'oauthbearertoken',
      name: 'Token',
      description: "A token of the client's entity, as a bearer token",
      specUri: 'https://www.rfc-editor.org/info/rfc6750',
      primary: true,
    },
  ],
};
