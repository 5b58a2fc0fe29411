import { within } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { BACKEND, BACKEND_TYPES, RpcError, RpcServer, VERSION } from '@coffer/plugin-protocol';
import { DATABASE_KIND } from '../catalog.ts';
import type { PluginKind } from '../catalog.ts';
import type { Session } from './process-pool.ts';

const PROBE_MS_MAX = 10_000;

/** The plugin started, and rejected a setup without options or storage. A real mount may still work. */
export class SetupError extends Error {}

/** What a plugin says of itself. */
export interface Reported {
  readonly kind: PluginKind;
  /** Empty where it has none. */
  readonly version: string;
}

/** Asks a plugin that is being registered. It gets no storage, and is not initialized. @throws Error */
export async function probe(session: Session, clock: Clock): Promise<Reported> {
  const server = new RpcServer();
  try {
    const late = new Error(`it did not respond within ${String(PROBE_MS_MAX / 1000)} s`);
    return await within(clock, PROBE_MS_MAX, late, async (signal) => {
      const kind = session.plugin.kind === DATABASE_KIND ? DATABASE_KIND : await backendKind(session, server, signal);
      return { kind, version: await versionOf(session, signal) };
    });
  } finally {
    server.close();
    await session.release();
  }
}

async function backendKind(session: Session, server: RpcServer, signal: AbortSignal): Promise<PluginKind> {
  const { brokerId } = await session.process.offer(server);
  const { error } = await session.call(BACKEND.Setup, { brokerId }, signal);
  if (error !== '') throw new SetupError(error);
  return (await session.call(BACKEND.Type, {}, signal)).type === BACKEND_TYPES.auth ? 'auth' : 'secret';
}

async function versionOf(session: Session, signal: AbortSignal): Promise<string> {
  try {
    return (await session.call(VERSION.Version, {}, signal)).version;
  } catch (error) {
    if (error instanceof RpcError && error.isUnimplemented) return '';
    throw error;
  }
}
