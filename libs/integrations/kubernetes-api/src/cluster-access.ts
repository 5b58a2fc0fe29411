import { ApiException, Observable } from '@kubernetes/client-node';
import type { ConfigurationOptions, KubeConfig, ObservableMiddleware } from '@kubernetes/client-node';
import { reasonOf } from '@coffer/kernel';
import { OutboundKubeConfig } from './outbound-kube-config.ts';

export { clientConfiguration } from './outbound-kube-config.ts';

const SAID_LENGTH_MAX = 300;
const FORBIDDEN =
  /User "system:serviceaccount:([\w:.-]+)" cannot (\w+) resource "(\w+)(\/\w+)?" in API group "([\w.-]*)"(?: in the namespace "([\w-]+)")?/;

/**
 * As kubectl: the file that is named, `KUBECONFIG`, `~/.kube/config`, or the account of the pod that this runs in.
 *
 * @throws Error without what a malformed file holds: keys, perhaps
 */
export function clusterAccess(kubeconfig?: string): KubeConfig {
  const config = new OutboundKubeConfig();
  try {
    if (kubeconfig === undefined) config.loadFromDefault();
    else config.loadFromFile(kubeconfig);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new Error(`the kubeconfig cannot be read (${code ?? 'it is malformed'})`);
  }
  // The library's name for what it does where it finds nothing: ask port 8080 of this machine.
  if (config.getCurrentContext() === 'loaded-context')
    throw new Error('not running in a pod, and no kubeconfig was found: set kubeconfig=…, or KUBECONFIG');
  if (!config.getCurrentCluster()) throw new Error('the kubeconfig has no current context');
  return config;
}

/** Options of requests that end when a signal says so. @param signal called for each request */
export const endedBy = (
  signal: () => AbortSignal,
): ConfigurationOptions & { readonly middleware: ObservableMiddleware[] } => ({
  middleware: [
    {
      pre: (request) => {
        request.setSignal(signal());
        return new Observable(Promise.resolve(request));
      },
      post: (response) => new Observable(Promise.resolve(response)),
    },
  ],
  middlewareMergeStrategy: 'append',
});

/** The status of a refusal by the API server; undefined for all else. */
export const refusalCode = (error: unknown): number | undefined =>
  error instanceof ApiException ? error.code : undefined;

/** Why the API server was not of use, in a line. The library's own messages hold whole answers and their headers. */
export function explainedFailure(error: unknown, config: KubeConfig): Error {
  const server = config.getCurrentCluster()?.server ?? '';
  if (!(error instanceof ApiException))
    return new Error(`the Kubernetes API at ${server} is unreachable: ${reasonOf(error)}`);
  const said = saidBy(error.body);
  const shown = said.slice(0, SAID_LENGTH_MAX);
  return new Error(`the Kubernetes API at ${server} responded with ${String(error.code)}${shown}${roleAgainst(said)}`);
}

/** The commands that give a service account the right that it was refused; '' for other refusals. */
function roleAgainst(said: string): string {
  const [, account, verb = '', resource = '', part = '', group = '', namespace] = FORBIDDEN.exec(said) ?? [];
  if (account === undefined) return '';
  const [kind, within] = namespace === undefined ? ['clusterrole', ''] : ['role', ` -n ${namespace}`];
  const name = `coffer-${verb}-${resource}${part.replace('/', '-')}`;
  return (
    `. The service account needs a Role: kubectl create ${kind} ${name}${within} --verb=${verb} ` +
    `--resource=${resource}${group && `.${group}`}${part} && ` +
    `kubectl create ${kind}binding ${name}${within} --${kind}=${name} --serviceaccount=${account}`
  );
}

/** What a `Status` of the API says: who may not do what. */
function saidBy(body: unknown): string {
  let status = body;
  if (typeof body === 'string') {
    try {
      status = JSON.parse(body);
    } catch {
      return '';
    }
  }
  if (typeof status !== 'object' || status === null) return '';
  const message = new Map<string, unknown>(Object.entries(status)).get('message');
  return typeof message === 'string' ? `: ${message}` : '';
}
