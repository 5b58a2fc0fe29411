/** Runs first in a bundled plugin, before any other module. It adds to Node 20 what the SDK needs of later versions. */
import { Console } from 'node:console';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

// The first line of standard output must be the handshake, and servers log only standard error.
globalThis.console = new Console(process.stderr);

if (!('rawJSON' in JSON)) {
  // Node 20 has it behind a flag, which applies to contexts that are created afterwards.
  setFlagsFromString('--harmony-json-parse-with-source');
  const { rawJSON, isRawJSON } = runInNewContext('JSON') as Readonly<Record<string, unknown>>;
  Object.assign(JSON, { rawJSON, isRawJSON });
}

if (!Object.hasOwn(Promise, 'withResolvers')) {
  Promise.withResolvers = <T>(): PromiseWithResolvers<T> => {
    let resolvers: Omit<PromiseWithResolvers<T>, 'promise'> | undefined;
    const promise = new Promise<T>((resolve, reject) => (resolvers = { resolve, reject }));
    return { promise, ...resolvers } as PromiseWithResolvers<T>;
  };
}
