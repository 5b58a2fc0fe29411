import { RequestError, badRequest, definePath, field, returns } from '@coffer/sdk';
import type { Fields, PathDeclaration, RawResponse, RequestContext, ResponseWith } from '@coffer/sdk';
import { certsOnly } from '../est/certs-only.ts';
import { roleIn } from '../est/est-config.ts';
import { oneChainOf } from '../issuers/issuer-chain.ts';
import { signingIssuer } from '../issuers/issuers.ts';
import { roles } from '../issuing/role.ts';
import type { Pki } from '../pki.ts';
import { enroll } from './enroll.ts';
import { loggingRejection, loginOf } from './login.ts';
import { raOf } from './registration-authority.ts';
import { rejectScepInFipsMode, scepConfigOf } from './scep-config.ts';
import type { ScepConfig } from './scep-config.ts';

interface Query {
  readonly role?: string | undefined;
  readonly operation?: string | undefined;
}

/** The keywords of GetCACaps, and the algorithms that each promises (RFC 8894, section 3.5.2). */
const CAPABILITIES: Readonly<Record<string, readonly string[]>> = {
  AES: ['aes128-cbc'],
  DES3: ['3des-cbc'],
  POSTPKIOperation: [],
  SCEPStandard: ['aes128-cbc', 'sha-256'],
  'SHA-1': ['sha-1'],
  'SHA-256': ['sha-256'],
  'SHA-384': ['sha-384'],
  'SHA-512': ['sha-512'],
};

function capabilitiesOf(config: ScepConfig): RawResponse {
  const allowed = [...config.allowed_encryption_algorithms, ...config.allowed_digest_algorithms];
  const keywords = Object.keys(CAPABILITIES).filter((key) => CAPABILITIES[key]?.every((one) => allowed.includes(one)));
  if (config.authenticators.cert) keywords.push('Renewal');
  return { status: 200, contentType: 'text/plain', body: `${keywords.join('\n')}\n` };
}

async function handler(pki: Pki, query: Query, context: RequestContext): Promise<ResponseWith> {
  const { view } = context;
  const config = await scepConfigOf(view);
  if (!config.enabled || !(query.role ?? config.default_path_policy))
    throw new RequestError('not-found', 'SCEP is not enabled, or config/scep has no default_path_policy');
  rejectScepInFipsMode();
  const name = query.role ?? roleIn(config.default_path_policy);
  const role = name === undefined ? undefined : await roles.get(view, name);
  if (name !== undefined && !role) throw badRequest(`unknown role: ${name}`);
  if (query.operation === 'GetCACaps') return { raw: capabilitiesOf(config) };
  if (query.operation !== 'GetCACert')
    return { raw: await enroll(pki, role, context).catch(loggingRejection(pki.mount.log, context.request)) };
  const issuer = await signingIssuer(view, role?.issuer_ref ?? 'default');
  const chain = config.restrict_ca_chain_to_issuer ? [issuer] : await oneChainOf(view, issuer);
  const ra = await raOf(pki, issuer, context);
  // Some clients encrypt for the first certificate.
  const body = certsOnly([ra.certificate, ...chain.map((ca) => ca.issuer.certificate)], { keepsOrder: true });
  return { raw: { status: 200, contentType: 'application/x-x509-ca-ra-cert', body } };
}

const scepPath = (pattern: string, fields: Fields): PathDeclaration<Pki> =>
  definePath(pattern, {
    fields: {
      ...fields,
      operation: field.string('GetCACaps, GetCACert or PKIOperation. A POST is always a PKIOperation.', {
        usedBy: ['read', 'update'],
      }),
      message: field.string('The base64-encoded message of a PKIOperation that is sent with GET.', {
        usedBy: ['read'],
      }),
    },
    protocolParameters: /^(operation|message)$/,
    help: { synopsis: 'Serves SCEP clients (RFC 8894). They send no token.' },
    rawBody: true,
    neverWrapped: true,
    effect: 'ordinary',
    publicOperations: ['GetCACaps', 'GetCACert'],
    auditPublicFields: ['operation'],
    async delegatedLogin(view, _captures, request, context) {
      const config = await scepConfigOf(view);
      return config.enabled
        ? loginOf(view, config, request, context).catch(loggingRejection(context.log, request))
        : undefined;
    },
    read: {
      summary: 'Get the capabilities or the CA certificates, enroll or renew',
      response: returns.raw('text/plain', 'application/x-x509-ca-ra-cert', 'application/x-pki-message'),
      runs: 'active',
      handler,
    },
    update: { summary: 'Enroll or renew', response: returns.raw('application/x-pki-message'), handler },
  });

export const scepPaths = ['scep', 'scep/pkiclient.exe'].flatMap((end) => [
  scepPath(end, {}),
  scepPath(`roles/:role/${end}`, { role: field.name('Name of the role.', { word: true }) }),
]);
