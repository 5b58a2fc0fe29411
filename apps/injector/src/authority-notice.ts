import { X509Certificate } from 'node:crypto';
import { AdmissionregistrationV1Api, PatchStrategy, setHeaderOptions } from '@kubernetes/client-node';
import type { KubeConfig, V1MutatingWebhookConfiguration } from '@kubernetes/client-node';
import { endedBy, explainedFailure, refusalCode } from '@coffer/kubernetes-api/cluster-access';

const ASK_MS_MAX = 10_000;
/** Of as many injectors that start at once, each gets its turn. */
const ATTEMPTS = 10;
/** Of other injectors, and of former ones. More replicas than this would keep evicting each other's CAs. */
const AUTHORITIES_MAX = 32;
const PEM = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----\n?/g;

/**
 * Tells the API server whom to trust, beside other injectors: adds an authority to a MutatingWebhookConfiguration that
 * lacks it. It needs `get` and `patch` on it.
 *
 * @returns whether it was missing
 * @throws Error
 */
export async function tellAuthority(config: KubeConfig, name: string, authority: string): Promise<boolean> {
  const api = config.makeApiClient(AdmissionregistrationV1Api);
  for (let attempt = 1; ; attempt++) {
    const options = endedBy(() => AbortSignal.timeout(ASK_MS_MAX));
    try {
      const body = changeFor(await api.readMutatingWebhookConfiguration({ name }, options), authority);
      if (!body) return false;
      // Webhooks are merged by their names.
      const merged = setHeaderOptions('Content-Type', PatchStrategy.StrategicMergePatch, options);
      await api.patchMutatingWebhookConfiguration({ name, body }, merged);
      return true;
    } catch (error) {
      // Another injector was faster.
      if (refusalCode(error) !== 409 || attempt === ATTEMPTS) throw explainedFailure(error, config);
    }
  }
}

export const lacksAuthority = (configuration: V1MutatingWebhookConfiguration, authority: string): boolean =>
  changeFor(configuration, authority) !== undefined;

/** @returns undefined where every webhook has the authority */
function changeFor({ metadata, webhooks = [] }: V1MutatingWebhookConfiguration, authority: string): object | undefined {
  const changed = webhooks.flatMap(({ name, clientConfig }) => {
    const known = Buffer.from(clientConfig.caBundle ?? '', 'base64').toString('utf8');
    const bundle = bundleWith(known, authority);
    return bundle === known ? [] : [{ name, clientConfig: { caBundle: Buffer.from(bundle).toString('base64') } }];
  });
  // Refused with 409 where it has changed since it was read.
  const { resourceVersion } = metadata ?? {};
  return changed.length === 0 ? undefined : { metadata: { resourceVersion }, webhooks: changed };
}

/** The newest last; those that have ended are left out. */
export function bundleWith(known: string, authority: string): string {
  const others = known.match(PEM) ?? [];
  if (others.some((pem) => pem.trim() === authority.trim())) return known;
  const current = others.filter(
    (pem) => new X509Certificate(pem).validToDate > new X509Certificate(authority).validFromDate,
  );
  return [...current.slice(1 - AUTHORITIES_MAX), authority].map((pem) => `${pem.trim()}\n`).join('');
}
