import { parseUrl } from '@coffer/kernel';
import { badRequest, requestBudget, singleton } from '@coffer/sdk';
import type { LoggedRequest, ReadableView } from '@coffer/sdk';
import { extensions } from '@coffer/x509';
import type { FoundIssuer } from './issuers.ts';

/** Addresses that certificates name. */
export interface Urls {
  readonly issuing_certificates: readonly string[];
  readonly crl_distribution_points: readonly string[];
  readonly delta_crl_distribution_points: readonly string[];
  readonly ocsp_servers: readonly string[];
  readonly enable_templating: boolean;
}

export const NO_URLS: Urls = {
  issuing_certificates: [],
  crl_distribution_points: [],
  delta_crl_distribution_points: [],
  ocsp_servers: [],
  enable_templating: false,
};

export const urlsConfig = singleton<Urls>('config/urls');
/** Where this mount is found from outside. */
export const clusterConfig = singleton<{ readonly path: string; readonly aia_path: string }>('config/cluster');

export const URL_LISTS = [
  'issuing_certificates',
  'crl_distribution_points',
  'delta_crl_distribution_points',
  'ocsp_servers',
] as const;

/** Certificates hold addresses in ASCII alone. Spaces in a path are usual with CAs on Windows. */
export const isUrl = (text: string): boolean =>
  /^[a-z]+:\/\/[^\s/]/i.test(text) && parseUrl(text) !== undefined && !/[^ -~]|[{}]| $/.test(text);

/** What is wrong with a text that is no URL, and how to correct it. */
export function urlFault(text: string): string {
  if (/[{}]/.test(text)) return 'it has a template that is unknown, or not enabled';
  if (!/^[a-z]+:\/\//i.test(text)) return 'the scheme is missing: begin it with http:// or https://';
  return /[^ -~]| $/.test(text) ? 'it has a character that must be percent-encoded' : 'expected a valid host and port';
}

/** @throws RequestError that names each text that is no address */
export function checkUrls(urls: Urls): void {
  const problems: string[] = [];
  for (const name of URL_LISTS)
    for (const url of urls[name]) {
      const filled = urls.enable_templating
        ? url.replace(/\{\{(cluster_path|cluster_aia_path|issuer_id)\}\}/g, 'http://a')
        : url;
      const text = filled.replace(/(.)http:\/\/a/g, '$1a');
      const problem = `invalid URL found in Authority Information Access (AIA) parameter ${name}: ${url}`;
      if (!isUrl(text)) problems.push(`${problem}: ${urlFault(text)}`);
    }
  if (problems.length > 0) throw badRequest(problems.join('; '));
}

/**
 * `checkUrls` for a logged write. See `OperationDeclaration.checkLogged`.
 *
 * @param sent its lists that are not hidden
 */
export function checkLoggedUrls(
  sent: Readonly<Record<(typeof URL_LISTS)[number], readonly string[] | undefined>>,
  { hidden }: LoggedRequest,
): string | undefined {
  const lists = Object.fromEntries(URL_LISTS.map((name) => [name, sent[name] ?? []]));
  // Vault, too, rejects a template that is not enabled.
  checkUrls({ ...NO_URLS, ...lists, enable_templating: true });
  const missing = URL_LISTS.filter((name) => hidden.has(name));
  if (missing.length === 0) return undefined;
  return `each URL needs a scheme, such as http://, and only ASCII: the log hides ${missing.join(', ')}`;
}

/** As they were written: templates are not filled. */
export const urlsOfMount = async (view: ReadableView): Promise<Urls> => (await urlsConfig.get(view)) ?? NO_URLS;

/** @returns a warning for each template whose value `config/cluster` lacks: issuance fails until it is there */
export async function unfilledTemplates(view: ReadableView, urls: Urls): Promise<readonly string[]> {
  const { path = '', aia_path: aiaPath = '' } = (await clusterConfig.get(view)) ?? {};
  const all = urls.enable_templating ? URL_LISTS.flatMap((name) => urls[name]) : [];
  return Object.entries({ '{{cluster_path}}': path, '{{cluster_aia_path}}': aiaPath })
    .filter(([template, value]) => value === '' && all.some((url) => url.includes(template)))
    .map(([template]) => `issuance fails until config/cluster has a value for ${template}`);
}

/** The addresses for a root, which has no id before it is there. @throws RequestError as `urlsFor` */
export async function urlsForRoot(view: ReadableView, warn: (text: string) => void): Promise<Urls> {
  const urls = await urlsOfMount(view);
  if (!URL_LISTS.some((name) => urls[name].some((url) => url.includes('{{issuer_id}}'))))
    return urlsFor(view, undefined);
  warn(
    'the URLs in config/urls have an issuer_id template unsuitable for root generation: the root certificate omits them',
  );
  return NO_URLS;
}

/**
 * The addresses for a certificate by this issuer, with templates filled.
 *
 * @throws RequestError where the cluster's own are not set
 */
export async function urlsFor(view: ReadableView, by: FoundIssuer | undefined): Promise<Urls> {
  const urls = await configuredUrls(view, by);
  if (!urls.enable_templating) return urls;
  const { path = '', aia_path: aiaPath = '' } = (await clusterConfig.get(view)) ?? {};
  const values: Readonly<Record<string, string>> = {
    cluster_path: path,
    cluster_aia_path: aiaPath,
    issuer_id: by?.id ?? '',
  };
  const budget = requestBudget();
  const fill = (text: string): string =>
    text.replace(/\{\{(\w+)\}\}/g, (_, name: string) => {
      const value = values[name] ?? '';
      if (value === '') throw badRequest(`error building AIA URLs: {{${name}}} has no value: set it in config/cluster`);
      budget.spend(value.length);
      return value;
    });
  const filled = Object.fromEntries(URL_LISTS.map((name) => [name, urls[name].map(fill)]));
  return { ...urls, ...filled };
}

async function configuredUrls(view: ReadableView, by: FoundIssuer | undefined): Promise<Urls> {
  // Clients write an issuer back with its empty lists: certificates must still say where to learn of a revocation.
  const own = by?.issuer.urls;
  return own && hasUrls(own) ? own : urlsOfMount(view);
}

/** For a CRL. None while a template lacks its value, which stops issuance but must not stop revocation. */
export async function deltaUrlsFor(view: ReadableView, by: FoundIssuer): Promise<readonly string[]> {
  const unfilled = await unfilledTemplates(view, await configuredUrls(view, by));
  return unfilled.length > 0 ? [] : (await urlsFor(view, by)).delta_crl_distribution_points;
}

export const hasUrls = (urls: Urls): boolean => URL_LISTS.some((name) => urls[name].length > 0);

/** What certificates say of the addresses. */
export function urlExtensions(urls: Urls): readonly Uint8Array[] {
  const { ocsp_servers: ocsp, issuing_certificates: issuing, crl_distribution_points: lists } = urls;
  return [
    ...(ocsp.length + issuing.length > 0 ? [extensions.infoAccess(ocsp, issuing)] : []),
    ...(lists.length > 0 ? [extensions.crlDistributionPoints(lists)] : []),
    ...(urls.delta_crl_distribution_points.length > 0
      ? [extensions.crlDistributionPoints(urls.delta_crl_distribution_points, true)]
      : []),
  ];
}
