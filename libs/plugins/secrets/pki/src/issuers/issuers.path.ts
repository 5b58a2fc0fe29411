import { badRequest, definePath, field, invalidField, listResponse, returns, samePaths } from '@coffer/sdk';
import type { DataOf, ReadableView, RequestContext, ResponseOf } from '@coffer/sdk';
import { rawCertificate } from '../inventory/certs.path.ts';
import { CHAIN_LENGTH_MAX, chainOf } from './issuer-chain.ts';
import {
  USAGES,
  allIssuers,
  checkIssuerName,
  findIssuer,
  issuerPem,
  issuers,
  issuersConfig,
  lookUpIssuer,
  readIssuer,
  usagesOf,
} from './issuers.ts';
import type { FoundIssuer, Issuer } from './issuers.ts';
import { checkedListAlgorithm } from '../revocation/list-algorithm.ts';
import { revocationTimes, serialTextOf } from '../pki.ts';
import type { Pki } from '../pki.ts';
import { NO_URLS, URL_LISTS, checkLoggedUrls, checkUrls, hasUrls, unfilledTemplates } from './urls.ts';
import { urlFields } from './urls.path.ts';
import { removeIssuer } from './authority.ts';
import { rebuildLists } from '../revocation/crl.ts';
import {
  defaultIssuerResponse,
  issuerResponse,
  issuersResponse,
  publicIssuerResponse,
  rawCertificateResponse,
} from '../responses.ts';
import { pathsOfIssuer } from './stored-paths.ts';
import { rolesOf } from './used-issuers.ts';

const CHECKS = [
  'disable_critical_extension_checks',
  'disable_path_length_checks',
  'disable_name_checks',
  'disable_name_constraint_checks',
] as const;

const refField = { issuer_ref: field.name('Issuer ID, issuer name, or "default".') };

const issuersPath = definePath('issuers', {
  fields: {},
  help: { synopsis: 'Lists the issuers.' },
  unauthenticated: true,
  list: {
    summary: 'The issuers',
    response: issuersResponse,
    handler: async (_: Pki, _fields, { view }) => {
      const all = await allIssuers(view);
      const { defaultId } = (await issuersConfig.get(view)) ?? {};
      const info = all.map(
        (one) =>
          [
            one.id,
            {
              issuer_name: one.issuer.name,
              is_default: one.id === defaultId,
              serial_number: serialTextOf(one.certificate),
              key_id: one.issuer.keyId,
            },
          ] as const,
      );
      return listResponse(
        all.map(({ id }) => id),
        Object.fromEntries(info),
      );
    },
  },
});

/** As in Vault, the unused lists of an issuer that has URLs of its own are null. */
function describeUrls({ urls }: Issuer) {
  const own = urls && hasUrls(urls) ? urls : undefined;
  const lists = URL_LISTS.map((name) => [name, own ? (own[name].length > 0 ? own[name] : null) : []] as const);
  return { ...Object.fromEntries(lists), enable_aia_url_templating: own?.enable_templating ?? false };
}

export async function describeIssuer(
  { view }: RequestContext,
  found: FoundIssuer,
): Promise<{ readonly data: DataOf<typeof issuerResponse> }> {
  const { id, issuer } = found;
  const { disabledChecks = [] } = issuer;
  return {
    data: {
      issuer_id: id,
      issuer_name: issuer.name,
      key_id: issuer.keyId,
      certificate: `${issuerPem(issuer)}\n`,
      ca_chain: (await chainOf(view, found)).map((one) => `${issuerPem(one.issuer)}\n`),
      manual_chain: issuer.manualChain,
      leaf_not_after_behavior: issuer.leafNotAfterBehavior,
      usage: [...issuer.usages].sort().join(','),
      revocation_signature_algorithm: issuer.signatureAlgorithm,
      revoked: issuer.revokedMs > 0,
      ...(issuer.revokedMs > 0 ? revocationTimes(issuer.revokedMs) : {}),
      ...(issuer.revokedInChain && { revoked_in_chain: issuer.revokedInChain.serial }),
      ...describeUrls(issuer),
      ...Object.fromEntries(CHECKS.map((name) => [name, disabledChecks.includes(name)])),
    },
  };
}

const BEHAVIORS = ['err', 'always_enforce_err', 'truncate', 'permit'] as const;

const NO_CHECK = { noEffect: 'issued certificates are checked only for the name constraints of the chain' };

const settings = {
  issuer_name: field.string('Name of the issuer.'),
  leaf_not_after_behavior: field.string(
    `How to handle certificates that would outlive the issuer: ${BEHAVIORS.join(', ')}.`,
  ),
  usage: field.commaStrings(`Allowed usages of the issuer: ${USAGES.join(', ')}.`),
  manual_chain: field.commaStrings(
    'CA chain to use instead of the computed one, as issuer references starting with this issuer.',
  ),
  revocation_signature_algorithm: field.string('Signature algorithm of its CRLs. OCSP responses use its hash.'),
  enable_aia_url_templating: field.bool('Expand templates in the AIA URLs of the issuer.'),
  ...urlFields,
  disable_critical_extension_checks: field.bool('Skip the check of critical extensions on issuance.', NO_CHECK),
  disable_path_length_checks: field.bool('Skip the check of path lengths on issuance.', NO_CHECK),
  disable_name_checks: field.bool('Skip the check of issuer names on issuance.', NO_CHECK),
  disable_name_constraint_checks: field.bool('Skip the check of name constraints on issuance.'),
};

interface Sent extends Readonly<Partial<Record<(typeof CHECKS)[number], boolean | undefined>>> {
  readonly issuer_name?: string | undefined;
  readonly leaf_not_after_behavior?: string | undefined;
  readonly usage?: readonly string[] | undefined;
  readonly manual_chain?: readonly string[] | undefined;
  readonly revocation_signature_algorithm?: string | undefined;
  readonly enable_aia_url_templating?: boolean | undefined;
  readonly issuing_certificates?: readonly string[] | undefined;
  readonly crl_distribution_points?: readonly string[] | undefined;
  readonly delta_crl_distribution_points?: readonly string[] | undefined;
  readonly ocsp_servers?: readonly string[] | undefined;
}

/** @param start what is not sent stays as there. @throws RequestError */
async function changed(
  view: ReadableView,
  { id, certificate }: FoundIssuer,
  start: Issuer,
  sent: Sent,
): Promise<Issuer> {
  const name = sent.issuer_name ?? start.name;
  await checkIssuerName(view, name, id);
  const behavior = BEHAVIORS.find((one) => one === (sent.leaf_not_after_behavior ?? start.leafNotAfterBehavior));
  if (!behavior)
    throw badRequest(
      'Unknown value for field `leaf_not_after_behavior`. Possible values are `err`, `always_enforce_err`, `truncate`, and `permit`.',
    );
  const usages = sent.usage ?? start.usages;
  if (!usages.every((usage) => (USAGES as readonly string[]).includes(usage)))
    throw badRequest(`Unable to parse specified usages: [${usages.join(' ')}] - valid values are ${USAGES.join(',')}`);
  if (start.revokedMs > 0 && usages.includes('issuing-certificates'))
    throw badRequest('the issuer was revoked: issuing-certificates cannot be added back to its usage');
  const algorithm = sent.revocation_signature_algorithm;
  const chain = sent.manual_chain && (await chainIds(view, id, sent.manual_chain));
  return {
    ...start,
    name,
    leafNotAfterBehavior: behavior,
    usages: [...new Set([...usages, 'read-only'])].filter((usage) => usagesOf(certificate).includes(usage)),
    // an empty one: found by itself again
    manualChain: chain?.length === 0 ? null : (chain ?? start.manualChain),
    signatureAlgorithm:
      algorithm === undefined
        ? start.signatureAlgorithm
        : checkedListAlgorithm(algorithm, certificate.publicKey.asymmetricKeyType),
    urls: changedUrls(start, sent),
    ...(CHECKS.some((check) => sent[check] !== undefined) && {
      disabledChecks: CHECKS.filter((check) => sent[check] ?? start.disabledChecks?.includes(check)),
    }),
  };
}

/** Ids, since names may change. The first may be `self`. @throws RequestError */
async function chainIds(view: ReadableView, ownId: string, references: readonly string[]): Promise<readonly string[]> {
  if (references.length > CHAIN_LENGTH_MAX)
    throw invalidField('manual_chain', `expected at most ${String(CHAIN_LENGTH_MAX)} issuers`);
  const ids: string[] = [];
  for (const [at, reference] of references.entries()) {
    const id = at === 0 && reference === 'self' ? ownId : (await findIssuer(view, reference)).id;
    if (at === 0 && id !== ownId)
      throw badRequest(`expected first cert in chain to be a self-reference, but was: ${reference}/${id}`);
    ids.push(id);
  }
  return ids;
}

/** Keeps other settings. An issuer that may sign lists again has an old one, and nothing would renew it. */
async function keepChanged(
  pki: Pki,
  found: FoundIssuer,
  issuer: Issuer,
  context: RequestContext,
): Promise<ResponseOf<typeof issuerResponse>> {
  const { view, offLoop, nowMs } = context;
  if (!usagesOf(found.certificate).includes('crl-signing'))
    context.warn('The issuer cannot sign CRLs, regardless of usage: its certificate lacks the key usage CRLSign.');
  if (issuer.urls?.enable_templating && !hasUrls(issuer.urls))
    context.warn('enable_aia_url_templating has no effect: the issuer has no URLs of its own');
  (await unfilledTemplates(view, issuer.urls ?? NO_URLS)).forEach(context.warn);
  issuers.put(view, found.id, issuer);
  if (issuer.usages.includes('crl-signing') && !found.issuer.usages.includes('crl-signing'))
    await rebuildLists(pki, view, offLoop, nowMs, found.id);
  return describeIssuer(context, { ...found, issuer });
}

function changedUrls({ urls }: Issuer, sent: Sent): Issuer['urls'] {
  const given = Object.fromEntries(URL_LISTS.flatMap((name) => (sent[name] ? [[name, sent[name]]] : [])));
  if (Object.keys(given).length === 0 && sent.enable_aia_url_templating === undefined) return urls;
  const after = {
    ...(urls ?? NO_URLS),
    ...given,
    enable_templating: sent.enable_aia_url_templating ?? urls?.enable_templating ?? false,
  };
  checkUrls(after);
  return after;
}

const issuerPath = definePath('issuer/:issuer_ref', {
  fields: { ...refField, ...settings },
  help: { synopsis: 'Reads, updates and deletes an issuer.' },
  storedPaths: ({ issuer_ref: reference }, lookup) => pathsOfIssuer(lookup, reference),
  read: {
    summary: 'An issuer',
    response: issuerResponse,
    handler: async (_: Pki, { issuer_ref: reference }, context) =>
      describeIssuer(context, await readIssuer(context, reference)),
  },
  update: {
    summary: 'Replace the settings of an issuer',
    resetsLimits: ['usage'],
    checkLogged: checkLoggedUrls,
    response: issuerResponse,
    handler: async (pki: Pki, { issuer_ref: reference, ...sent }, context) => {
      const { view } = context;
      const found = await findIssuer(view, reference);
      const { certificate, keyId, revokedMs, revokedInChain } = found.issuer;
      const plain: Issuer = {
        name: '',
        certificate,
        keyId,
        revokedMs,
        revokedInChain,
        leafNotAfterBehavior: 'err',
        usages: usagesOf(found.certificate),
        manualChain: null,
        signatureAlgorithm: '',
        urls: null,
      };
      const issuer = await changed(view, found, plain, sent);
      return keepChanged(pki, found, issuer, context);
    },
  },
  patch: {
    summary: 'Patch the settings of an issuer',
    checkLogged: checkLoggedUrls,
    response: issuerResponse,
    handler: async (pki: Pki, { issuer_ref: reference, ...sent }, context) => {
      const { view } = context;
      const found = await findIssuer(view, reference);
      const issuer = await changed(view, found, found.issuer, sent);
      return keepChanged(pki, found, issuer, context);
    },
  },
  delete: {
    summary: 'Delete an issuer; its key is kept',
    removes: async (_: Pki, { issuer_ref: reference }, { view }) => {
      const found = await lookUpIssuer(view, reference);
      return found && { roles: await rolesOf(view, found) };
    },
    response: returns.empty,
    handler: async (_: Pki, { issuer_ref: reference }, { view, warn }) => {
      const found = await lookUpIssuer(view, reference);
      if (!found) return { status: 200 };
      await removeIssuer(view, found.id);
      const config = await issuersConfig.get(view);
      const isDefault = config?.defaultId === found.id;
      if (isDefault) {
        issuersConfig.put(view, { ...config, defaultId: '' });
        warn(
          `Deleted issuer ${found.id}, which was the default: there is none now. Write config/issuers to choose another.`,
        );
      }
      return { status: 200 };
    },
  },
});

const openForms = (['json', 'pem', 'der'] as const).map((form) =>
  definePath(`issuer/:issuer_ref/${form}`, {
    fields: refField,
    help: { synopsis: 'Returns the certificate of an issuer. No token is required.' },
    unauthenticated: true,
    read: {
      summary: 'The certificate',
      response: form === 'json' ? publicIssuerResponse : rawCertificateResponse,
      handler: async (_: Pki, { issuer_ref: reference }, context) => {
        const found = await readIssuer(context, reference);
        if (form !== 'json') return rawCertificate(issuerPem(found.issuer), form);
        const { certificate, ca_chain, issuer_id, issuer_name } = (await describeIssuer(context, found)).data;
        return { data: { certificate, ca_chain, issuer_id, issuer_name } };
      },
    },
  }),
);

interface SentDefault {
  readonly default?: string | undefined;
  readonly default_follows_latest_issuer?: boolean | undefined;
}

/** @throws RequestError where the default names no issuer */
async function chooseDefault(
  _: Pki,
  sent: SentDefault,
  { view }: RequestContext,
): Promise<ResponseOf<typeof defaultIssuerResponse>> {
  if (!sent.default || sent.default === 'default')
    throw badRequest("Invalid issuer specification; must be non-empty and can't be 'default'.");
  const found = await lookUpIssuer(view, sent.default);
  if (!found)
    throw badRequest(`Error resolving issuer reference: unable to find PKI issuer for reference: ${sent.default}`);
  const before = await issuersConfig.get(view);
  const followsLatest = sent.default_follows_latest_issuer ?? before?.followsLatest ?? false;
  issuersConfig.put(view, { defaultId: found.id, followsLatest });
  return { data: { default: found.id, default_follows_latest_issuer: followsLatest } };
}

const configPath = definePath('config/issuers', {
  fields: {
    default: field.string('Issuer to use when a request or role specifies none.'),
    default_follows_latest_issuer: field.bool('Make each newly created or imported issuer the default.'),
  },
  help: { synopsis: 'Configures the default issuer.' },
  read: {
    summary: 'The default',
    response: defaultIssuerResponse,
    handler: async (_: Pki, _fields, { view }) => {
      const { defaultId = '', followsLatest = false } = (await issuersConfig.get(view)) ?? {};
      return { data: { default: defaultId, default_follows_latest_issuer: followsLatest } };
    },
  },
  update: { summary: 'Set the default', response: defaultIssuerResponse, handler: chooseDefault },
});

/** The second step of a change of roots, whose first is `root/rotate`. */
const replacePath = definePath('root/replace', {
  fields: { default: field.string('Issuer to make the default.', { default: 'next' }) },
  help: { synopsis: 'Makes the next root the default.' },
  otherPaths: samePaths('config/issuers'),
  target: (_: Pki, _fields, { view }) => issuersConfig.get(view),
  update: { summary: 'Replace the default issuer', response: defaultIssuerResponse, handler: chooseDefault },
});

export const issuerPaths = [issuersPath, issuerPath, ...openForms, configPath, replacePath];
