import type { DefinedIntent, RequestContext } from '@coffer/sdk';
import type { Config } from '../config.ts';
import type { JwtMount } from '../jwt-mount.ts';
import { Provider } from './provider.ts';
import { toldToClient } from './refusals.ts';

/**
 * Has the provider do something for a client whom nobody knows yet, once for the request and in turn with others.
 *
 * @throws RequestError
 */
export function askProvider<T>(
  { engine, config, context }: { readonly engine: JwtMount; readonly config: Config; readonly context: RequestContext },
  intent: DefinedIntent<never, object>,
  work: (provider: Provider) => Promise<T>,
): Promise<T> {
  const { connection } = context.request;
  return context.outside(intent, (_, signal) =>
    engine.semaphore.run({ connection, signal }, () => toldToClient(() => work(new Provider(config, engine)))),
  );
}
