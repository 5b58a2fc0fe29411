import { badRequest, definePath, field, listResponse, pageFields, pageOf } from '@coffer/sdk';
import type { ReadableView, RequestContext, Response } from '@coffer/sdk';
import {
  allIssuers,
  checkIssuerName,
  defaultIssuer,
  findIssuer,
  issuers,
  lookUpIssuer,
  removeIssuer,
} from './issuers.ts';
import type { FoundIssuer } from './issuers.ts';
import { newIssuer } from './new-issuer.ts';
import type { KeySource } from './new-issuer.ts';
import { readPublicKey } from './public-key.ts';
import { roles } from './role.ts';
import type { Ssh } from './ssh.ts';

/** Managed keys are rejected: a key in our storage must not pass for one in an HSM. */
const NO_MANAGED_KEYS = { rejected: 'there are no managed keys' };

const keyFields = {
  private_key: field.string('The private half of a key that is there already, as PEM.', { default: '', secret: true }),
  public_key: field.string('The public half, as a line of authorized_keys.', { default: '' }),
  generate_signing_key: field.bool('Make a key. So it is if none is sent.'),
  key_type: field.string('Of a key that is made: rsa, ec, ed25519, or the name that SSH gives it.', {
    default: 'ssh-rsa',
  }),
  key_bits: field.int('Its bits; 0 for the usual ones.', { default: 0 }),
  managed_key_name: field.string('Name of a managed key.', NO_MANAGED_KEYS),
  managed_key_id: field.string('ID of a managed key.', NO_MANAGED_KEYS),
};

const reference = field.name('An id, a name, or `default`.', { word: true });

const shown = ({ id, issuer }: FoundIssuer): Response => ({
  data: { issuer_id: id, issuer_name: issuer.name, public_key: issuer.publicKey },
});

async function addIssuer(
  ssh: Ssh,
  sent: KeySource,
  context: RequestContext,
  { name, isDefault }: { readonly name: string; readonly isDefault: boolean },
): Promise<Response> {
  const { view, warn } = context;
  if (name !== '') await checkIssuerName(view, name);
  const issuer = { name, ...(await newIssuer(ssh, sent, context)) };
  const all = await allIssuers(view);
  const { blob } = readPublicKey(issuer.publicKey);
  const same = all.find((each) => readPublicKey(each.issuer.publicKey).blob.equals(blob));
  const id = same?.id ?? ssh.mount.random.uuid();
  if (same) warn('An issuer with the provided public key already exists, returning the existing issuer');
  else issuers.put(view, id, issuer);
  if (isDefault || all.length === 0) defaultIssuer.put(view, { id });
  return shown(same ?? { id, issuer });
}

export const caPath = definePath('config/ca', {
  fields: keyFields,
  help: {
    synopsis: 'Makes, shows and removes the key that certifies others.',
    description: 'A new one takes the place of the default issuer; the former stays, under its id.',
  },
  read: {
    summary: 'The public half of the default issuer',
    handler: async (_: Ssh, _fields, { view }): Promise<Response> => {
      const found = await lookUpIssuer(view, 'default');
      // Terraform plans a new CA on exactly these words.
      if (!found) throw badRequest("keys haven't been configured yet");
      return shown(found);
    },
  },
  update: {
    summary: 'Make a key, or bring one along',
    handler: async (ssh: Ssh, sent, context): Promise<Response> => {
      const before = await lookUpIssuer(context.view, 'default');
      const response = await addIssuer(ssh, sent, context, { name: '', isDefault: true });
      if (before && before.id !== response.data?.issuer_id)
        context.warn(`The new key replaces issuer ${before.id} as the default. To go back, write config/issuers.`);
      return response;
    },
  },
  delete: {
    summary: 'Remove all issuers',
    handler: async (_: Ssh, _fields, { view }): Promise<Response | undefined> => {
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
    issuer_name: field.string('A name for it.', { default: '' }),
    ...keyFields,
    set_default: field.bool('It becomes the default.', { default: false }),
  },
  help: { synopsis: 'Adds an issuer, whose key is made or brought along.' },
  update: {
    summary: 'Add an issuer',
    handler: (ssh: Ssh, { issuer_name: name, set_default: isDefault, ...sent }, context) =>
      addIssuer(ssh, sent, context, { name: name, isDefault }),
  },
});

export const issuersPath = definePath('issuers', {
  fields: pageFields,
  help: { synopsis: 'Lists the issuers.' },
  list: {
    summary: 'The issuers by their ids',
    handler: async (_: Ssh, page, { view }): Promise<Response | undefined> => {
      const defaultId = (await defaultIssuer.get(view))?.id;
      const info: Record<string, unknown> = {};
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
  fields: { issuer_ref: reference, issuer_name: field.string('Its new name.', { default: '' }) },
  help: { synopsis: 'Shows, renames and removes an issuer.' },
  read: {
    summary: 'An issuer',
    handler: async (_: Ssh, { issuer_ref: wanted }, { view }) => shown(await findIssuer(view, wanted)),
  },
  update: {
    summary: 'Give it another name',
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
    summary: 'Remove it: it certifies nothing any more',
    handler: async (_: Ssh, { issuer_ref: wanted }, { view }): Promise<Response | undefined> => {
      const found = await lookUpIssuer(view, wanted);
      if (!found) return undefined;
      const warnings = [...(await rolesNaming(view, [found.id, ...(found.issuer.name ? [found.issuer.name] : [])]))];
      if (await removeIssuer(view, found.id))
        warnings.push(
          `Deleted issuer ${found.id}, which was the default: roles without an issuer of their own sign nothing until there is a new one.`,
        );
      return warnings.length === 0 ? undefined : { warnings };
    },
  },
});

export const defaultIssuerPath = definePath('config/issuers', {
  fields: { default: field.string('An id or a name.', { default: '' }) },
  help: { synopsis: 'Says which issuer certifies where a role names none.' },
  read: {
    summary: 'The id of the default issuer',
    handler: async (_: Ssh, _fields, { view }) => ({
      data: { default: (await findIssuer(view, 'default')).id },
    }),
  },
  update: {
    summary: 'Choose it',
    handler: async (_: Ssh, sent, { view }): Promise<Response> => {
      const wanted = sent.default;
      if (wanted === '' || wanted.toLowerCase() === 'default')
        throw badRequest("invalid issuer specification; must be non-empty and can't be 'default'.");
      const { id } = await findIssuer(view, wanted);
      defaultIssuer.put(view, { id });
      return { data: { default: id } };
    },
  },
});

const plainKey = ({ issuer }: FoundIssuer): Response => ({
  raw: { status: 200, contentType: 'text/plain', body: issuer.publicKey },
});

export const publicKeyPath = definePath('public_key', {
  fields: {},
  help: { synopsis: 'Tells hosts which key to trust: the default issuer, without a token.' },
  unauthenticated: true,
  read: {
    summary: 'The key as a line for TrustedUserCAKeys',
    handler: async (_: Ssh, _fields, { view }): Promise<Response | undefined> => {
      const found = await lookUpIssuer(view, 'default');
      return found && plainKey(found);
    },
  },
});

export const issuerKeyPath = definePath('issuer/:issuer_ref/public_key', {
  fields: { issuer_ref: reference },
  help: { synopsis: 'Tells hosts the key of an issuer, without a token.' },
  unauthenticated: true,
  read: {
    summary: 'The key as a line for TrustedUserCAKeys',
    handler: async (_: Ssh, { issuer_ref: wanted }, { view }) => plainKey(await findIssuer(view, wanted)),
  },
});
