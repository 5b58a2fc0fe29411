import type { MountType } from '@coffer/core-api';
import { BACKEND, ERROR_TYPES } from '@coffer/plugin-protocol';
import type { Request, Response } from '@coffer/sdk';
import type { HostDeps } from './host-deps.ts';
import { pluginApi } from './plugin-api.ts';
import { replyOf } from './plugin-errors.ts';
import { loginRole, renewLogin } from './plugin-login.ts';
import { PluginMount } from './plugin-mount.ts';
import { pluginPath } from './plugin-path.ts';
import { bareRequest } from './plugin-request.ts';
import { issuing, pluginSecret } from './plugin-secret.ts';
import type { ProcessPool } from './process-pool.ts';
import { accessAt } from './special-paths.ts';

/** The one type of all mounts of external secrets engines, or of external auth methods. */
export function mountType(kind: 'secret' | 'auth', deps: HostDeps, processes: ProcessPool): MountType<PluginMount> {
  const paths = {
    unauthenticated: pluginPath(kind, 'unauthenticated'),
    token: pluginPath(kind, 'token'),
    sudo: pluginPath(kind, 'sudo'),
  };
  return {
    help: { synopsis: 'An external plugin.', description: 'The plugin provides its own help.' },
    // Routing asks `pathAt`. This one tells the listeners whether to ask for client certificates.
    paths: [paths.token],
    secretTypes: [pluginSecret],
    intentTypes: [issuing],
    create: (context) => new PluginMount(deps, processes, context),
    start: (mount, signal) => mount.lead(signal),
    cleanUp: (mount) => mount.close(),
    stop: (mount) => mount.close(),
    invalidateAll: (mount) => mount.restart(),
    periodic,
    ...(kind === 'auth' ? { renewLogin, loginRole } : {}),
    external: {
      pathAt: ({ external }, path) => paths[accessAt(external, path)],
      help,
      api: pluginApi,
      started: (mount) => mount.started(),
      hasFailed: (mount) => mount.hasFailed(),
      released: (mount) => mount.released(),
      reload: (mount) => mount.reload(),
    },
  };
}

/** Plugins do their periodic work in `rollback`. It also restarts a plugin that has crashed and gets no requests. */
async function periodic(mount: PluginMount, signal: AbortSignal): Promise<void> {
  if (mount.entry.tainted) return;
  const request = bareRequest(mount.context, 'rollback', '');
  const reply = await mount.use((backend) => backend.call(BACKEND.HandleRequest, { request }, signal));
  if (reply.error?.type !== ERROR_TYPES.unsupportedOperation) replyOf(reply);
}

async function help(mount: PluginMount, path: string, asked: Request): Promise<Response | undefined> {
  const request = { ...bareRequest(mount.context, 'help', path), id: asked.id };
  const reply = replyOf(
    await mount.useFor(asked, (backend, signal) => backend.call(BACKEND.HandleRequest, { request }, signal)),
  );
  return reply?.data && { bare: true, data: reply.data };
}
