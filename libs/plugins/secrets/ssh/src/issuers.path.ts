import {
  badRequest,
  definePath,
  field,
  listResponse,
  managedKeyFields,
  pageFields,
  pageOf,
  returns,
  rolePaths,
} from '@coffer/sdk';
import type { Infer, ReadableView, RequestContext, ResponseOf, ResponseWith } from '@coffer/sdk';
import {
  allIssuers,
  checkIssuerName,
  defaultIssuer,
  findIssuer,
  issuers,
  lookUpIssuer,
  pathsOfIssuer,
  removeIssuer,
} from './issuers.ts';
import type { FoundIssuer } from './issuers.ts';
import { newIssuer } from './new-issuer.ts';
import type { KeySource } from './new-issuer.ts';
import { readPublicKey } from './public-key.ts';
import { roles } from './role.ts';
import type { Ssh } from './ssh.ts';
import { defaultResponse, issuerInfoShape, issuerResponse } from './responses.ts';

export const keyFields = {
  private_key: field.string('Private key of an existing CA key pair, in PEM format.', { default: '', secret: true }),
  public_key: field.string('Public key of that pair, in authorized_keys format.', { default: '' }),
  generate_signing_key: field.bool('Generate the CA key. This is the default if no key is sent.'),
  key_type: field.string('Type of the generated key: rsa, ec, ed25519, or an SSH algorithm name.', {
    default: 'ssh-rsa',
  }),
  key_bits: field.int('Key size in bits; 0 for the default of the key type.', { default: 0 }),
  ...managedKeyFields,
};

const reference = field.name('Issuer ID, issuer name, or `default`.', { word: true });

const shown = ({ id, issuer }: FoundIssuer): ResponseOf<typeof issuerResponse> => ({
  data: {
    issuer_id: id,
    issuer_name: issuer.name,
    public_key: issuer.publicKey,
    ...(issuer.managedKey && { managed_key_id: issuer.managedKey.id, managed_key_name: issuer.managedKey.name }),
  },
});

export async function addIssuer(
  ssh: Ssh,
  sent: KeySource,
  context: RequestContext,
  { id: wantedId, name, isDefault }: { readonly id?: string; readonly name: string; readonly isDefault: boolean },
): Promise<ResponseOf<typeof issuerResponse>> {
  const { view, warn } = context;
  if (name !== '') await checkIssuerName(view, name);
  const newId = wantedId ?? ssh.mount.random.uuid();
  const issuer = { name, ...(await newIssuer(ssh, newId, sent, context)) };
  const all = await allIssuers(view);
  const { blob } = readPublicKey(issuer.publicKey);
  const same = all.find((each) => readPublicKey(each.issuer.publicKey).blob.equals(blob));
  if (same && issuer.managedKey && same.issuer.managedKey?.id !== issuer.managedKey.id)
    throw badRequest(`issuer ${same.id} has the same public key as the managed key: delete it first`);
  const id = same?.id ?? newId;
  if (same) warn('An issuer with the provided public key already exists, returning the existing issuer');
  else issuers.put(view, id, issuer);
  if (isDefault || all.length === 0) defaultIssuer.put(view, { id });
  return shown(same ?? { id, issuer });
}

export const caPath = definePath('config/ca', {
  fields: keyFields,
  help: {
    synopsis: 'Creates, reads and deletes the SSH CA key.',
    description: 'An existing key is not replaced. To rotate it, write issuers/import with set_default.',
  },
  storedPaths: (_sent, { view }) => pathsOfIssuer(view, 'default'),
  read: {
    summary: 'The public key of the default issuer',
    response: issuerResponse,
    handler: async (_: Ssh, _fields, { view }) => {
      const found = await lookUpIssuer(view, 'default');
      // Terraform plans a new CA on exactly these words.
      if (!found) throw badRequest("keys haven't been configured yet");
      return shown(found);
    },
  },
  update: {
    summary: 'Generate or import a CA key',
    response: issuerResponse,
    handler: async (ssh: Ssh, sent, context) => {
      // Setup scripts that run again rely on this error, and match its text.
      if (await lookUpIssuer(context.view, 'default'))
        throw badRequest('keys are already configured; delete them before reconfiguring');
      return addIssuer(ssh, sent, context, { name: '', isDefault: true });
    },
  },
  delete: {
    summary: 'Delete all issuers',
    removes: async (_: Ssh, _fields, { view }) => ({
      roles: await rolePaths(view, roles, 'roles/', (role) => role.key_type === 'ca'),
    }),
    response: returns.empty,
    handler: async (_: Ssh, _fields, { view }) => {
      const ids = await issuers.list(view);
      for (const id of ids) await removeIssuer(view, id);
      // Vault has one CA at most, and its clients expect 204.
      if (ids.length <= 1) return undefined;
      return { warnings: [`Deleted ${String(ids.length)} issuers, including default issuer if configured.`] };
    },
  },
});

export const importPath = definePath('issuers/import/:issuer_name?', {
  fields: {
    issuer_name: field.string('Name of the issuer.', { default: '' }),
    ...keyFields,
    set_default: field.bool('Make this issuer the default.', { default: false }),
  },
  help: { synopsis: 'Adds an issuer with a generated or imported key.' },
  update: {
    summary: 'Add an issuer',
    response: issuerResponse,
    handler: (ssh: Ssh, { issuer_name: name, set_default: isDefault, ...sent }, context) =>
      addIssuer(ssh, sent, context, { name: name, isDefault }),
  },
});

export const issuersPath = definePath('issuers', {
  fields: pageFields,
  help: { synopsis: 'Lists the issuers.' },
  list: {
    summary: 'The issuers by ID',
    response: returns.keyInfo(issuerInfoShape),
    handler: async (_: Ssh, page, { view }) => {
      const defaultId = (await defaultIssuer.get(view))?.id;
      const info: Record<string, Infer<typeof issuerInfoShape>> = {};
      for (const id of await issuers.list(view, '', pageOf(page))) {
        const issuer = await issuers.get(view, id);
        info[id] = { issuer_name: issuer?.name, is_default: id === defaultId, public_key: issuer?.publicKey };
      }
      return listResponse(Object.keys(info), info);
    },
  },
});

/** Roles that are looked at for a warning. */
const ROLES_MAX = 100;

/** @returns a warning, or nothing, where no role names it so */
async function rolesNaming(view: ReadableView, names: readonly string[]): Promise<readonly string[]> {
  let count = 0;
  for (const name of await roles.list(view, '', { limit: ROLES_MAX })) {
    const role = await roles.get(view, name);
    if (role?.key_type === 'ca' && names.includes(role.issuer_ref)) count++;
  }
  return count === 0 ? [] : [`${String(count)} roles reference '${names.join("' or '")}'`];
}

export const issuerPath = definePath('issuer/:issuer_ref', {
  fields: { issuer_ref: reference, issuer_name: field.string('New name of the issuer.', { default: '' }) },
  help: { synopsis: 'Reads, renames and deletes an issuer.' },
  storedPaths: ({ issuer_ref: reference }, { view }) => pathsOfIssuer(view, reference),
  read: {
    summary: 'An issuer',
    response: issuerResponse,
    handler: async (_: Ssh, { issuer_ref: wanted }, { view }) => shown(await findIssuer(view, wanted)),
  },
  update: {
    summary: 'Rename an issuer',
    response: issuerResponse,
    handler: async (_: Ssh, { issuer_ref: wanted, issuer_name: sent }, { view, warn }) => {
      const { id, issuer } = await findIssuer(view, wanted);
      const name = sent;
      if (name === '') throw badRequest('expected non-empty issuer name');
      await checkIssuerName(view, name, id);
      if (issuer.name !== '' && issuer.name !== name) (await rolesNaming(view, [issuer.name])).forEach(warn);
      const renamed = { ...issuer, name };
      issuers.put(view, id, renamed);
      return shown({ id, issuer: renamed });
    },
  },
  delete: {
    summary: 'Delete an issuer',
    removes: async (_: Ssh, { issuer_ref: wanted }, { view }) => {
      const found = await lookUpIssuer(view, wanted);
      if (!found) return undefined;
      const names = [found.id, found.issuer.name, (await defaultIssuer.get(view))?.id === found.id && 'default'];
      return {
        roles: await rolePaths(
          view,
          roles,
          'roles/',
          (role) => role.key_type === 'ca' && names.includes(role.issuer_ref),
        ),
      };
    },
    response: returns.empty,
    handler: async (_: Ssh, { issuer_ref: wanted }, { view }) => {
      const found = await lookUpIssuer(view, wanted);
      if (!found) return undefined;
      const warnings = [...(await rolesNaming(view, [found.id, ...(found.issuer.name ? [found.issuer.name] : [])]))];
      if (await removeIssuer(view, found.id))
        warnings.push(
          `Deleted issuer ${found.id}, which was the default: roles without their own issuer cannot sign until a new default is set.`,
        );
      return warnings.length === 0 ? undefined : { warnings };
    },
  },
});

export const defaultIssuerPath = definePath('config/issuers', {
  fields: { default: field.string('Issuer ID or name.', { default: '' }) },
  help: { synopsis: 'Configures the default issuer.' },
  read: {
    summary: 'The ID of the default issuer',
    response: defaultResponse,
    handler: async (_: Ssh, _fields, { view }) => ({
      data: { default: (await findIssuer(view, 'default')).id },
    }),
  },
  update: {
    summary: 'Set the default issuer',
    response: defaultResponse,
    handler: async (_: Ssh, sent, { view }) => {
      const wanted = sent.default;
      if (wanted === '' || wanted.toLowerCase() === 'default')
        throw badRequest("invalid issuer specification; must be non-empty and can't be 'default'.");
      const { id } = await findIssuer(view, wanted);
      defaultIssuer.put(view, { id });
      return { data: { default: id } };
    },
  },
});

const plainKey = ({ issuer }: FoundIssuer): ResponseWith => ({
  raw: { status: 200, contentType: 'text/plain', body: issuer.publicKey },
});

export const publicKeyPath = definePath('public_key', {
  fields: {},
  help: { synopsis: 'Returns the public key of the default issuer. No token is required.' },
  unauthenticated: true,
  read: {
    summary: 'The key as a line for TrustedUserCAKeys',
    response: returns.raw('text/plain'),
    handler: async (_: Ssh, _fields, { view }) => {
      const found = await lookUpIssuer(view, 'default');
      return found && plainKey(found);
    },
  },
});

export const issuerKeyPath = definePath('issuer/:issuer_ref/public_key', {
  fields: { issuer_ref: reference },
  help: { synopsis: 'Returns the public key of an issuer. No token is required.' },
  unauthenticated: true,
  read: {
    summary: 'The key as a line for TrustedUserCAKeys',
    response: returns.raw('text/plain'),
    handler: async (_: Ssh, { issuer_ref: wanted }, { view }) => plainKey(await findIssuer(view, wanted)),
  },
});
