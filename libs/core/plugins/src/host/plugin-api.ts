import type { PluginApi } from '@coffer/core-api';
import { BACKEND } from '@coffer/plugin-protocol';
import { RequestError } from '@coffer/sdk';
import type { JsonObject, Request } from '@coffer/sdk';
import type { Backend } from './backend.ts';
import { replyOf } from './plugin-errors.ts';
import type { PluginMount } from './plugin-mount.ts';
import { bareRequest } from './plugin-request.ts';

const API_MS_MAX = 10_000;

const known = new WeakMap<Backend, PluginApi>();

/** The members that are objects. */
function objectsIn(value: unknown): Readonly<Record<string, JsonObject>> {
  const members = Object.entries(value ?? {}) as [string, unknown][];
  const objects = members.filter(([, member]) => typeof member === 'object' && member !== null);
  return Object.fromEntries(objects) as Record<string, JsonObject>;
}

/** See `ExternalHooks.api`. A plugin describes its API in the help on its root. */
export async function pluginApi(mount: PluginMount, asked: Request): Promise<PluginApi | undefined> {
  const { clock, log } = mount.context;
  const ask = async (backend: Backend, signal: AbortSignal): Promise<PluginApi> => {
    const request = bareRequest(mount.context, 'help', '');
    const reply = replyOf(await backend.call(BACKEND.HandleRequest, { request }, signal));
    const { paths, components } = objectsIn(reply?.data?.openapi);
    const api = { paths: objectsIn(paths), schemas: objectsIn(components?.schemas) };
    known.set(backend, api);
    return api;
  };
  const limits = { signal: asked.signal, deadlineMs: Math.min(asked.deadlineMs, clock.monotonicMs() + API_MS_MAX) };
  try {
    return await mount.useFor(limits, async (backend, signal) => known.get(backend) ?? ask(backend, signal));
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    log.debug('the OpenAPI document leaves out the paths of a plugin', { reason: error.message });
    return undefined;
  }
}
