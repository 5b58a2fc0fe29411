import { coreContext } from '@coffer/core-authorizer';
import type { CorePathLookup } from '@coffer/core-authorizer';
import { badRequest } from '@coffer/sdk';
import type { DataOf, OtherPath, PathLookup, RequestContext } from '@coffer/sdk';
import type { MfaService } from './mfa-service.ts';
import { passIfRequired } from './own-factor.ts';
import { describeProviderMethod } from './provider-method.ts';
import { allMethods, isTotp, readConfig, typeOf, withMethods, writeConfig } from './records.ts';
import type { Method, MfaConfig } from './records.ts';
import { describeMethod } from './totp-method.ts';
import type { methodResponse } from './responses.ts';
import { nearestMethod } from './step-up.ts';

export const configOf = async (context: PathLookup): Promise<MfaConfig> =>
  readConfig((context as CorePathLookup).transaction, context.request.namespace);

/** A method is reached by its ID in `identity/`, and by its name in `sys/`. */
export async function pathsOfMethod(
  key: 'id' | 'name',
  value: string,
  lookup: PathLookup,
): Promise<readonly OtherPath[]> {
  const method = allMethods(await configOf(lookup)).find((known) => known[key] === value);
  if (!method) return [];
  const paths = [`/identity/mfa/method/${typeOf(method)}/${method.id}`];
  if (method.name) paths.push(`/sys/mfa/method/${typeOf(method)}/${method.name}`);
  return paths.map((path) => ({ path }));
}

export const described = (method: Method, { request: { namespace } }: RequestContext): DataOf<typeof methodResponse> =>
  isTotp(method) ? describeMethod(method, namespace) : describeProviderMethod(method, namespace);

/** A policy for the paths of one type gives no access to methods of another. @throws RequestError `bad-request` */
export function requireType(method: Method | undefined, type: string): void {
  if (method && typeOf(method) !== type)
    throw badRequest(`the MFA method ${method.id} is of type ${typeOf(method)}, not ${type}`);
}

/** Stores a method of the request's namespace. @param before the one of `config` that it replaces */
export async function putMethod(
  service: MfaService,
  config: MfaConfig,
  before: Method | undefined,
  sent: Method,
  context: RequestContext,
): Promise<void> {
  if (before) await passIfRequired(service, before, context);
  const { transaction, request } = coreContext(context);
  // A new TOTP method has no secrets. Any other may take over a name that policies use.
  const isHarmless =
    !before && isTotp(sent) && !nearestMethod(await service.inForce(transaction, request.namespace), sent.name);
  const method = before?.isStepUp ? { ...sent, isStepUp: true } : sent;
  const all = allMethods(config);
  const methods = before ? all.map((known) => (known.id === before.id ? method : known)) : [...all, method];
  writeConfig(transaction, request.namespace, withMethods(config, methods));
  if (!isHarmless) await passIfRequired(service, method, context);
}

export async function removeMethod(
  service: MfaService,
  type: string,
  id: string,
  context: RequestContext,
): Promise<undefined> {
  const config = await configOf(context);
  const method = allMethods(config).find((known) => known.id === id);
  requireType(method, type);
  const rule = config.rules.find(({ methodIds }) => methodIds.includes(id));
  if (rule) throw badRequest(`methodID is still used by an enforcement configuration with ID: ${rule.id}`);
  if (!method) return;
  await passIfRequired(service, method, context);
  const { transaction } = coreContext(context);
  const methods = allMethods(config).filter((known) => known !== method);
  writeConfig(transaction, context.request.namespace, withMethods(config, methods));
  if (isTotp(method)) service.forgetKeys(transaction, id);
}
